using Dcp.Server.Pools;

namespace Dcp.Server.Cluster.SharedLimits;

/// <summary>
/// Applies this node's share of a cluster-wide limit to the local limit that pools check.
/// </summary>
/// <param name="pools">The pools whose servers count.</param>
internal sealed class BudgetGate(ConnectionLimit budget, Func<IEnumerable<Pool>> pools) : IBudgetGate
{
    internal ConnectionLimit Budget => budget;

    public int SetLimit(int limit)
    {
        var oldLimit = budget.Max;
        var inUse = budget.SetMax(limit);
        if (limit > oldLimit)
        {
            foreach (var pool in pools())
                pool.GrowForWaiters();
        }
        else if (inUse > limit)
        {
            Trim(inUse - limit);
        }

        return inUse;
    }

    /// <summary>Closes idle servers. They still count until they are gone a moment later.</summary>
    private void Trim(int surplus)
    {
        surplus -= pools().Sum(pool => pool.CountBeingTrimmed());
        foreach (var pool in pools())
        {
            while (surplus > 0 && pool.TryTrim())
                surplus--;
        }
    }
}
