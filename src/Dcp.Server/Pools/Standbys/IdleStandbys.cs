using Dcp.Server.Config;
using Dcp.Server.Targets;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Pools;

/// <summary>
/// Keeps the servers of an entry without target_session_attrs off its standbys while it has a primary. A session whose
/// transactions alternate between both would miss its own writes. Any thread.
/// </summary>
internal static class IdleStandbys
{
    /// <summary>The entry names several hosts, and does not say how to use them.</summary>
    internal static bool AppliesTo(DatabaseConfig entry, PoolerSettings settings) =>
        entry is { ExplicitSessionAttrs: null, SessionAttrs: SessionAttrs.Any, HasExplicitBalancing: false }
        && entry is { Dialect.HasStandbys: true, Reads: { Mode: ReadsMode.Off, LagMonitoring: null } }
        && settings is { RestoresLikePgBouncer: false, PoolMode: not PoolMode.Session };

    internal static bool AppliesTo(Pool pool) =>
        pool.Database is { Parent: null, Targets.States.Count: > 1 } && AppliesTo(pool.Database.Config, pool.Settings);

    /// <summary>Another host is a primary, or may be one and has not been tried for this server yet.</summary>
    internal static bool HasBetterHost(ServerConnection server, TargetSet targets, List<TargetState> triedHosts) =>
        server.Kind == ServerKind.Shared
        && AppliesTo(server.Pool)
        && targets.States.Any(host =>
            IsPrimary(host) || (IsReachable(host) && host.Role is null && !triedHosts.Contains(host))
        );

    internal static bool HasPrimary(Database database) =>
        database.Targets?.States.Any(IsPrimary) == true && database.Pools.All.Any(AppliesTo);

    /// <summary>Closes the servers on standbys once a primary is known. Pinned clients keep theirs.</summary>
    internal static void OnHostChanged(PoolSet pools, Database database)
    {
        if (
            database.Targets is not { States.Count: > 1 } targets
            || !targets.States.Any(IsStandby)
            || !HasPrimary(database)
        )
            return;

        foreach (var pool in database.Pools.All.Where(AppliesTo))
        {
            foreach (var host in targets.States.Where(host => IsStandby(host) && host.ConnectionCount > 0))
                pool.Drain(
                    server => server.TargetState == host && server.Kind == ServerKind.Shared,
                    CloseReason.StandbyNotNeeded
                );
        }

        if (database.HasLoggedIdleStandbys)
            return;
        database.HasLoggedIdleStandbys = true;
        pools.Log.Note(
            $"database {database.Name}: its standbys get no connections while it has a primary; "
                + "to use them, set reads=statement or target_session_attrs=any"
        );
    }

    internal static bool IsStandby(TargetState host) => host.Role is { InRecovery: true };

    private static bool IsPrimary(TargetState host) => host.IsKnownPrimary && IsReachable(host);

    private static bool IsReachable(TargetState host) => host is { IsAvailable: true, UnreachableReason: null };
}
