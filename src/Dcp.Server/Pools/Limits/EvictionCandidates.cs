namespace Dcp.Server.Pools;

/// <summary>
/// The idle servers that other pools can close for a pool at a shared limit. Each result is the pool whose server has
/// been idle longest, or null. Any thread, without a pool's lock.
/// </summary>
internal sealed class EvictionCandidates
{
    /// <summary>A pool stops counting as busy once its server has been idle for 1/N of a time slice.</summary>
    private const int TimeSliceIdleDivisor = 10;

    /// <summary>Age up to which a busy pool keeps its only server between two requests.</summary>
    private readonly long _protectedAge;
    private readonly bool _requesterHasServer;

    private long _anyIdleSince = long.MaxValue;
    private long _spareIdleSince = long.MaxValue;

    /// <param name="requester">The pool that needs a slot. It is never evicted from.</param>
    /// <param name="hasServer">The requester wants a further server. A pool that loses its only one takes that slot
    /// back at once, which costs two logins.</param>
    internal EvictionCandidates(IEnumerable<Pool> pools, Pool requester, bool hasServer = false)
    {
        var limitQueue = requester.PoolSet.LimitQueue;
        _protectedAge = hasServer ? limitQueue.UnusedThreshold : limitQueue.TimeSlice;
        _requesterHasServer = hasServer;
        var now = requester.Reactors[0].Clock.GetTimestamp();
        // Hot path: this runs for every client that has to wait at a shared limit.
        foreach (var pool in pools)
        {
            if (pool != requester)
                Consider(pool, now);
        }
    }

    /// <summary>
    /// A pool with any idle server, except a busy pool that is between two requests in its time slice.
    /// </summary>
    internal Pool? AnyIdlePool { get; private set; }

    /// <summary>A pool whose idle server is unused, or is not its only server.</summary>
    internal Pool? PoolWithSpareServer { get; private set; }

    /// <summary>A pool whose server has been idle for several seconds.</summary>
    internal Pool? PoolWithUnusedServer { get; private set; }

    /// <summary>A pool has several servers, so it will close one for a claim at the end of a transaction.</summary>
    internal bool HasMultiServerPool { get; private set; }

    private void Consider(Pool pool, long now)
    {
        var limitQueue = pool.PoolSet.LimitQueue;
        var (serverCount, oldestIdle) = pool.WithLock(static scheduler => scheduler.EvictionInfo);
        HasMultiServerPool |= serverCount > 1;
        if (oldestIdle is not var (connectedAt, idleSince))
            return;
        var isBetweenRequests = now - idleSince < limitQueue.TimeSlice / TimeSliceIdleDivisor;
        // Two busy pools would otherwise take a further server from each other at every pause.
        if (_requesterHasServer && isBetweenRequests && now - connectedAt < limitQueue.TimeSlice)
            return;
        var isUnused = now - idleSince >= limitQueue.UnusedThreshold;
        if ((serverCount > 1 || isUnused) && idleSince < _spareIdleSince)
            (PoolWithSpareServer, _spareIdleSince) = (pool, idleSince);
        var isInTimeSlice =
            serverCount == 1 && pool.DemandHistory.IsBusy && now - connectedAt < _protectedAge && isBetweenRequests;
        if (!isInTimeSlice && idleSince < _anyIdleSince)
            (AnyIdlePool, PoolWithUnusedServer, _anyIdleSince) = (pool, isUnused ? pool : null, idleSince);
    }
}
