using Dcp.Server.Targets;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Pools;

/// <summary>Finds the servers of a pool that are connected to one target. Under the pool's lock.</summary>
internal static class ServersOnTarget
{
    /// <summary>Marks all servers, or those of one target, to be closed. Returns the idle ones.</summary>
    internal static IReadOnlyList<PooledServer> MarkForClose(
        this PoolScheduler scheduler,
        TargetState? target,
        CloseReason reason
    ) =>
        scheduler.MarkMatchingForClose(server => target is null || ReferenceEquals(server.TargetState, target), reason);

    /// <summary>Servers on a target that are in use.</summary>
    internal static IEnumerable<PooledServer> GetBusyServers(this PoolScheduler scheduler, TargetState target) =>
        scheduler
            .Servers.Concat(scheduler.ListeningServers)
            .Where(server => server.State != ServerState.Idle && ReferenceEquals(server.TargetState, target));

    /// <summary>The number of servers on a target that are to be moved and still exist.</summary>
    internal static int CountRebalancing(this PoolScheduler scheduler, TargetState target) =>
        scheduler.Servers.Count(server =>
            ReferenceEquals(server.TargetState, target) && server.CloseReason == CloseReason.Rebalanced
        );
}
