namespace Dcp.Server.Pools;

/// <summary>The state of a pool at one moment, for the console and maintenance.</summary>
/// <param name="Used">Idle servers that have to be checked before a client gets them.</param>
/// <param name="Listening">Connections that listen to notifications for all clients of the database. They do not count
/// as servers.</param>
/// <param name="OldestWaitSince">The time since which the first client in the queue is waiting (timestamp), or
/// null.</param>
internal sealed record PoolSnapshot(
    Pool Pool,
    int Waiting,
    long? OldestWaitSince,
    int Login,
    int Idle,
    int Used,
    int Active,
    int Tested,
    int BeingCanceled,
    IReadOnlyList<ServerConnection> Servers,
    IReadOnlyList<ServerConnection> Listening
)
{
    /// <summary>Servers that work for a client, or are being reset after one.</summary>
    internal int InUse => Active + Tested + BeingCanceled;

    /// <summary>Under the pool's lock.</summary>
    internal static PoolSnapshot Create(Pool pool, PoolScheduler scheduler, long now)
    {
        var needsCheckCount = scheduler.CountNeedingCheck(now);
        return new PoolSnapshot(
            pool,
            scheduler.WaitingCount + pool.WaitingReads.Count,
            scheduler.OldestWaitSince,
            scheduler.CountInState(ServerState.New),
            scheduler.CountInState(ServerState.Idle) - needsCheckCount,
            needsCheckCount,
            scheduler.CountInState(ServerState.Active),
            scheduler.CountInState(ServerState.Tested),
            scheduler.CountInState(ServerState.BeingCanceled),
            [.. scheduler.Servers.Cast<ServerConnection>()],
            [.. scheduler.ListeningServers.Cast<ServerConnection>()]
        );
    }
}
