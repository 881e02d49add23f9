namespace Dcp.Server.Pools;

/// <summary>
/// Statistics about the reads of one pool's clients, and the number of servers on the primary that serve reads in place
/// of a standby. Any thread.
/// </summary>
internal sealed class PoolReadRouting(Pool pool)
{
    private const int ReasonCount = (int)RouteReason.Write + 1;

    /// <summary>Each reactor has its own part, so that no lock is needed.</summary>
    private readonly long[] _countsByReactorAndReason = new long[ReasonCount * pool.Reactors.Count];

    internal Pool Pool => pool;

    /// <summary>Servers on the primary that serve reads because no standby can (reads_on_primary).</summary>
    internal ConnectionLimit PrimaryReadLimit { get; } = new(0);

    /// <summary>Counts a request. Called on the reactor with this index.</summary>
    internal void Record(int reactorIndex, RouteReason reason, int count = 1) =>
        _countsByReactorAndReason[(reactorIndex * ReasonCount) + (int)reason] += count;

    internal long GetCount(RouteReason reason)
    {
        long sum = 0;
        for (var i = (int)reason; i < _countsByReactorAndReason.Length; i += ReasonCount)
            sum += Volatile.Read(ref _countsByReactorAndReason[i]);
        return sum;
    }

    /// <summary>Acquires a slot for a read on the primary. False if the limit is reached.</summary>
    internal bool TryAcquirePrimarySlot()
    {
        var poolSize = pool.Size == 0 ? int.MaxValue : pool.Size;
        var maxServers = pool.Database.Config.Reads.MaxServersOnPrimary ?? Math.Max(1, poolSize / 2);
        return maxServers > 0 && PrimaryReadLimit.TryAcquire(maxServers);
    }
}
