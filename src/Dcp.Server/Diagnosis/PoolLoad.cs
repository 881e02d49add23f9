using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Diagnosis;

/// <summary>The totals and the queue of a pool at one moment. Times are ticks of the clock.</summary>
/// <param name="LongestWait">The wait of the first client in the queue.</param>
/// <param name="LongestRequest">The age of the oldest request that a server has not answered.</param>
/// <param name="LongestPause">The age of the oldest last request in a transaction that runs nothing.</param>
internal readonly record struct PoolLoad(
    long At,
    int Waiting,
    long LongestWait,
    long LongestRequest,
    long LongestPause,
    GivenUp GivenUp
)
{
    internal long Transactions { get; private init; }

    internal long WaitTime { get; private init; }

    internal long TransactionTime { get; private init; }

    internal long QueryTime { get; private init; }

    /// <summary>
    /// Reads a pool without visiting its reactors, so the servers' figures may be slightly out of date. Any thread.
    /// </summary>
    internal static PoolLoad Of(Pool pool)
    {
        var now = pool.Reactors[0].Clock.GetTimestamp();
        var load = pool.UnderLock(state => Of(state, now));
        foreach (var counters in pool.CountersByReactor)
            load = load with
            {
                Transactions = load.Transactions + Volatile.Read(ref counters.Transactions),
                WaitTime = load.WaitTime + Volatile.Read(ref counters.WaitTime),
                TransactionTime = load.TransactionTime + Volatile.Read(ref counters.TransactionTime),
                QueryTime = load.QueryTime + Volatile.Read(ref counters.QueryTime),
            };
        return load;
    }

    private static PoolLoad Of(PoolState state, long now)
    {
        var (request, pause) = (0L, 0L);
        foreach (var pooled in state.CountOf(ServerState.Active) == 0 ? [] : state.Servers)
        {
            if (pooled is not ServerConnection { State: ServerState.Active, Startup: null, LinkedTo: not 0 } server)
                continue;
            var age = now - Math.Max(server.QuietSince, server.RequestedAt);
            if (server.Replies.IsBusy)
                request = Math.Max(request, age);
            else if (server.Replies.Status != TransactionStatus.Idle)
                pause = Math.Max(pause, age);
        }

        return new PoolLoad(
            now,
            state.Waiting,
            now - (state.OldestWait ?? now),
            request,
            pause,
            state.Overload.GivenUp
        );
    }
}
