using Dcp.Server.Telemetry;

namespace Dcp.Server.Pools;

/// <summary>An administrator may terminate a role without clients, which must not cut other roles' listeners.</summary>
internal static class UnusedRole
{
    /// <summary>Has the shared LISTEN connections of a pool without clients move to another role. Any thread.</summary>
    internal static void GiveListenersAway(Pool pool)
    {
        if (
            !pool.HasForcedUser
            && pool.Snapshot()
                .ListeningServers.Any(server => server is { CloseReason: null, State: ServerState.Active })
            && pool.Database.Pools.All.Any(other => other.ClientCount > 0)
        )
            pool.CloseListeners(CloseReason.RoleUnused);
    }
}
