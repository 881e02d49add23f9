using Dcp.Server.Config;

namespace Dcp.Server.Hosting;

/// <summary>Advice about <c>server_lifetime = 0</c>, because 0 turns off most other timeouts.</summary>
internal static class ServerLifetimeCheck
{
    internal static IEnumerable<ConfigProblem> Check(DcpConfig config)
    {
        if (
            config.Pooler.ServerLifetime == TimeSpan.Zero
            && config.SettingPositions.TryGetValue("server_lifetime", out var at)
        )
            yield return new ConfigProblem(
                ProblemSeverity.Note,
                at.File,
                at.Line,
                "server_lifetime = 0 closes a server connection after one use, so transaction pooling logs in for each "
                    + "transaction; to keep connections, set a long time such as 86400"
            );
    }
}
