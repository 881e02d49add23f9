namespace Dcp.Server.Pools;

/// <summary>
/// The idle servers that other pools can close for a pool at a shared limit. Each result is the pool whose server has
/// been idle longest, or null. Any thread, without a pool's lock.
/// </summary>
internal sealed class EvictionCandidates
{
    /// <summary>A pool is not busy once its server has been idle for a time slice divided by this.</summary>
    private const int TimeSliceIdleDivisor = 10;

    private long _anyIdleSince = long.MaxValue;
    private long _spareIdleSince = long.MaxValue;

    /// <param name="requester">The pool that needs a slot. It is never evicted from.</param>
    internal EvictionCandidates(IEnumerable<Pool> pools, Pool requester)
    {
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
    internal Pool? PoolWithSpare { get; private set; }

    /// <summary>A pool whose server has been idle for several seconds.</summary>
    internal Pool? PoolWithUnused { get; private set; }

    /// <summary>A pool has several servers, so it will close one for a claim at the end of a transaction.</summary>
    internal bool HasMultiServerPool { get; private set; }

    private void Consider(Pool pool, long now)
    {
        var queue = pool.Set.LimitQueue;
        var (count, idle) = pool.WithLock(static scheduler => scheduler.EvictionInfo);
        HasMultiServerPool |= count > 1;
        if (idle is not var (connectedAt, idleSince))
            return;
        var isUnused = now - idleSince >= queue.UnusedAfter;
        if ((count > 1 || isUnused) && idleSince < _spareIdleSince)
            (PoolWithSpare, _spareIdleSince) = (pool, idleSince);
        var isInTimeSlice =
            count == 1
            && pool.DemandHistory.IsBusy
            && now - connectedAt < queue.TimeSlice
            && now - idleSince < queue.TimeSlice / TimeSliceIdleDivisor;
        if (!isInTimeSlice && idleSince < _anyIdleSince)
            (AnyIdlePool, PoolWithUnused, _anyIdleSince) = (pool, isUnused ? pool : null, idleSince);
    }
}
