using Dcp.Server.Config;
using Dcp.Server.Targets;

namespace Dcp.Server.Pools;

/// <summary>
/// Asks a CockroachDB node for its locality, with the first server that logs in to it, if nearer nodes are preferred.
/// </summary>
internal static class LocalityProbe
{
    /// <summary>Needs no privilege.</summary>
    private const string Sql = "SHOW LOCALITY";

    internal static async Task RunAsync(ServerConnection server, TargetState target, TimeSpan timeout)
    {
        var targets = server.Pool.PoolSet.GetTargets(server.Pool.Database);
        if (
            targets.PreferredLocality is null
            || target.Locality is not null
            || server.DedicatedStartupParameters is not null
            || !server.Dialect.HasLocalities
        )
            return;
        var result = await ServerQuery.QueryAsync(server, Sql, timeout);
        // Without a response, the next server asks again.
        if (server.IsUsable)
            targets.UpdateLocality(target, Locality.Parse(result.FirstValue ?? "") ?? Locality.Unknown);
    }
}
