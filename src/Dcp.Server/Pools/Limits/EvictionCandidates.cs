namespace Dcp.Server.Pools;

/// <summary>
/// The idle servers that other pools can close for a pool at a shared limit. Each result is the pool whose server has
/// been idle longest, or null. Any thread, without a pool's lock.
/// </summary>
internal sealed class EvictionCandidates
{
    /// <summary>A pool with a server that is idle for this part of a turn is not busy.</summary>
    private const int IdleDivisor = 10;

    private long _anySince = long.MaxValue;
    private long _spareSince = long.MaxValue;

    /// <param name="requester">The pool that needs a slot. It is never evicted from.</param>
    internal EvictionCandidates(IEnumerable<Pool> pools, Pool requester)
    {
        var now = requester.Reactors[0].Clock.GetTimestamp();
        // At a shared limit, each client that has to wait comes here.
        foreach (var pool in pools)
        {
            if (pool != requester)
                Consider(pool, now);
        }
    }

    /// <summary>Any idle server, except that of a busy pool between two requests of its turn.</summary>
    internal Pool? Any { get; private set; }

    /// <summary>A server that is unused, or not the only one of its pool.</summary>
    internal Pool? Spare { get; private set; }

    /// <summary>A server that has been idle for several seconds.</summary>
    internal Pool? Unused { get; private set; }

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
        if ((count > 1 || isUnused) && idleSince < _spareSince)
            (Spare, _spareSince) = (pool, idleSince);
        var isInTimeSlice =
            count == 1
            && pool.DemandHistory.IsBusy
            && now - connectedAt < queue.TimeSlice
            && now - idleSince < queue.TimeSlice / IdleDivisor;
        if (!isInTimeSlice && idleSince < _anySince)
            (Any, Unused, _anySince) = (pool, isUnused ? pool : null, idleSince);
    }
}
