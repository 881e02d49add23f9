namespace Dcp.Server.Pools;

/// <summary>The state of a pool at one moment, for the console and maintenance.</summary>
/// <param name="NeedsCheckCount">Idle servers that have to be checked before a client gets them.</param>
/// <param name="ListeningServers">Connections that listen to notifications for all clients of the database. They do not
/// count as servers.</param>
/// <param name="OldestWaitSince">The time since which the first client in the queue is waiting (timestamp), or
/// null.</param>
internal sealed record PoolSnapshot(
    Pool Pool,
    int WaitingCount,
    long? OldestWaitSince,
    int LoginCount,
    int IdleCount,
    int NeedsCheckCount,
    int ActiveCount,
    int TestedCount,
    int BeingCanceledCount,
    IReadOnlyList<ServerConnection> Servers,
    IReadOnlyList<ServerConnection> ListeningServers
)
{
    /// <summary>Servers that work for a client, or are being reset after one.</summary>
    internal int InUseCount => ActiveCount + TestedCount + BeingCanceledCount;

    /// <summary>Connections that finish abandoned statements outside the pool. They do not count as servers.</summary>
    internal IReadOnlyList<ServerConnection> DetachedServers { get; private init; } = [];

    /// <summary>The servers beyond the pool's size that replace those of pinned clients (pinned_overflow).</summary>
    internal int OverflowCount => Math.Clamp(Servers.Count - Pool.Size, 0, Pool.Constraints.OverflowCount);

    internal int PinnedCount => Servers.Count(server => server.IsPinned);

    internal bool IsShedding { get; private init; }

    /// <summary>Under the pool's lock.</summary>
    internal static PoolSnapshot Create(Pool pool, PoolScheduler scheduler, long now)
    {
        var servers = Copy(scheduler.Servers);
        var needsCheckCount = 0;
        foreach (var server in servers)
            needsCheckCount += server.State == ServerState.Idle && scheduler.Idle.NeedsCheck(server, now) ? 1 : 0;
        return new PoolSnapshot(
            pool,
            scheduler.WaitingCount + pool.WaitingReadSlots.Count + pool.CountFollowers(),
            scheduler.OldestWaitSince,
            scheduler.CountInState(ServerState.New),
            scheduler.CountInState(ServerState.Idle) - needsCheckCount,
            needsCheckCount,
            scheduler.CountInState(ServerState.Active),
            scheduler.CountInState(ServerState.Tested),
            scheduler.CountInState(ServerState.BeingCanceled),
            servers,
            Copy(scheduler.ListeningServers)
        )
        {
            DetachedServers = Copy(scheduler.DetachedServers),
            IsShedding = scheduler.Overload.IsShedding,
        };
    }

    private static ServerConnection[] Copy(IEnumerable<PooledServer> servers) =>
        servers.Any() ? [.. servers.Cast<ServerConnection>()] : [];
}
