using Dcp.Server.Pools;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Diagnostics;

/// <summary>The totals and the queue of a pool at one moment. Times are ticks of the clock.</summary>
/// <param name="MaxWait">The wait of the first client in the queue.</param>
/// <param name="MaxRequestAge">The age of the oldest request that a server has not answered.</param>
/// <param name="MaxIdleInTransaction">The longest time since the last request of any idle transaction.</param>
internal readonly record struct PoolLoad(
    long Timestamp,
    int WaitingCount,
    long MaxWait,
    long MaxRequestAge,
    long MaxIdleInTransaction,
    AbandonedRequests Abandoned
)
{
    internal long TransactionCount { get; private init; }

    internal long ErrorCount { get; private init; }

    /// <summary>A follower has no round trip of its own.</summary>
    internal long RoundTripCount { get; private init; }

    /// <summary>The time in the queue, which a larger pool could save.</summary>
    internal long WaitTime { get; private init; }

    /// <inheritdoc cref="Counters.FollowerTime"/>
    internal long FollowerTime { get; private init; }

    internal long TransactionTime { get; private init; }

    internal long QueryTime { get; private init; }

    /// <summary>
    /// Reads a pool without visiting its reactors, so the servers' stats may be slightly out of date. Any thread.
    /// </summary>
    internal static PoolLoad From(Pool pool)
    {
        var now = pool.Reactors[0].Clock.GetTimestamp();
        var load = FromQueueAndServers(pool, now);
        foreach (var counters in pool.CountersByReactor)
        {
            var (followerCount, followerTime) = (
                Volatile.Read(ref counters.FollowersServed),
                Volatile.Read(ref counters.FollowerTime)
            );
            load = load with
            {
                TransactionCount = load.TransactionCount + Volatile.Read(ref counters.Transactions),
                ErrorCount = load.ErrorCount + Volatile.Read(ref counters.Errors),
                RoundTripCount = load.RoundTripCount + Volatile.Read(ref counters.RoundTrips) - followerCount,
                WaitTime = load.WaitTime + Volatile.Read(ref counters.WaitTime) - followerTime,
                FollowerTime = load.FollowerTime + followerTime,
                TransactionTime = load.TransactionTime + Volatile.Read(ref counters.TransactionTime),
                QueryTime = load.QueryTime + Volatile.Read(ref counters.QueryTime),
            };
        }

        return load;
    }

    private static PoolLoad FromQueueAndServers(Pool pool, long now)
    {
        var (requestAge, idleAge) = (0L, 0L);
        var activity = pool.GetActivity();
        foreach (var server in activity.ActiveServers)
        {
            if (server is not { DedicatedStartupParameters: null, LinkedClientId: not 0 })
                continue;
            var age = now - Math.Max(server.QuietSince, server.RequestedAt);
            if (OpenBatches.GetIdleSince(server, now) is { } idleSince)
                idleAge = Math.Max(idleAge, now - idleSince);
            else if (server.Replies.IsBusy)
                requestAge = Math.Max(requestAge, age);
            else if (server.Replies.Status != TransactionStatus.Idle)
                idleAge = Math.Max(idleAge, age);
        }

        return new PoolLoad(
            now,
            activity.WaitingCount,
            now - (activity.OldestWaitSince ?? now),
            requestAge,
            idleAge,
            activity.Abandoned
        );
    }
}
