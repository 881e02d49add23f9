using Dcp.Server.Pools;

namespace Dcp.Server.Cluster.SharedLimits;

/// <summary>
/// Applies this node's share of a cluster-wide limit to the local limit that pools check.
/// </summary>
/// <param name="getPools">The pools whose servers count.</param>
internal sealed class BudgetGate(ConnectionLimit connectionLimit, Func<IEnumerable<Pool>> getPools) : IBudgetGate
{
    internal ConnectionLimit ConnectionLimit => connectionLimit;

    public int SetLimit(int limit)
    {
        var oldLimit = connectionLimit.Max;
        var inUse = connectionLimit.SetMax(limit);
        if (limit > oldLimit)
        {
            foreach (var pool in getPools())
                pool.GrowForWaiters();
        }
        else if (inUse > limit)
        {
            Trim(inUse - limit);
        }

        if (getPools().FirstOrDefault()?.PoolSet.OldServerSlots is not { } oldSlots)
            return inUse;

        // No other node may get a connection that an old process still has.
        inUse += getPools().Sum(pool => oldSlots.CountWithoutSlot(pool, connectionLimit));
        if (inUse > limit)
            oldSlots.OnClusterShareExceeded();
        return inUse;
    }

    /// <summary>Closes idle servers. They still count until they are gone a moment later.</summary>
    private void Trim(int surplus)
    {
        surplus -= getPools().Sum(pool => pool.CountBeingTrimmed());
        foreach (var pool in getPools())
        {
            while (surplus > 0 && pool.TryTrim())
                surplus--;
        }
    }
}
