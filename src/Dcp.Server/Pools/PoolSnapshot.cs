namespace Dcp.Server.Pools;

/// <summary>The state of a pool at one moment, for the console and regular work.</summary>
/// <param name="Used">Idle servers that have to be checked before a client gets them.</param>
/// <param name="Listening">Connections that listen to notifications for all clients of the database. They do not count
/// as servers.</param>
/// <param name="OldestWait">The time since which the first client in the queue is waiting (timestamp), or null.</param>
internal sealed record PoolSnapshot(
    Pool Pool,
    int Waiting,
    long? OldestWait,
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
    /// <summary>Servers that work for a client, or are being cleaned after one.</summary>
    internal int InUse => Active + Tested + BeingCanceled;

    /// <summary>Under the pool's lock.</summary>
    internal static PoolSnapshot Of(Pool pool, PoolState state, long now)
    {
        var unsure = state.CountUnsure(now);
        return new PoolSnapshot(
            pool,
            state.Waiting + pool.Held.Taken,
            state.OldestWait,
            state.CountOf(ServerState.New),
            state.CountOf(ServerState.Idle) - unsure,
            unsure,
            state.CountOf(ServerState.Active),
            state.CountOf(ServerState.Tested),
            state.CountOf(ServerState.BeingCanceled),
            [.. state.Servers.Cast<ServerConnection>()],
            [.. state.Listening.Cast<ServerConnection>()]
        );
    }
}
