using Dcp.Server.Config;
using Dcp.Server.Targets;

namespace Dcp.Server.Pools;

/// <summary>
/// Asks a CockroachDB node for its locality, with the first server that logs in to it, if nearer nodes are preferred.
/// </summary>
internal static class LocalityProbe
{
    /// <summary>Needs no privilege.</summary>
    private const string Question = "SHOW LOCALITY";

    internal static async Task LearnAsync(ServerConnection server, Member member, TimeSpan limit)
    {
        var targets = server.Pool.Set.TargetsOf(server.Pool.Database);
        if (
            targets.Home is null
            || member.Locality is not null
            || server.Startup is not null
            || !server.Dialect.HasLocalities
        )
            return;
        var answer = await ServerQuery.AskAsync(server, Question, limit);
        // Without an answer, the next server asks again.
        if (server.IsUsable)
            targets.Learn(member, Locality.Parse(answer.Value ?? "") ?? Locality.Unknown);
    }
}
