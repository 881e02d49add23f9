using Dcp.Server.Targets;

namespace Dcp.Server.Pools;

/// <summary>Finds the servers of a pool that are connected to one target. Under the pool's lock.</summary>
internal static class ServersOnTarget
{
    /// <summary>Servers on a target that are in use.</summary>
    internal static IEnumerable<PooledServer> BusyOn(this PoolState state, Member member) =>
        state
            .Servers.Concat(state.Listening)
            .Where(server => server.State != ServerState.Idle && ReferenceEquals(server.Member, member));

    /// <summary>The number of servers on a target that are to be moved and still exist.</summary>
    internal static int CountMoving(this PoolState state, Member from) =>
        state.Servers.Count(server => ReferenceEquals(server.Member, from) && server.CloseNeeded == PoolReason.Moved);
}
