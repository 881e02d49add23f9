namespace Dcp.Server.Pools;

/// <summary>
/// Chooses the pools and databases that a heartbeat visits. A visit misses the processor's cache many times, so among
/// hundreds, the idle ones get only one beat a second. One thread.
/// </summary>
internal sealed class MaintenanceSchedule
{
    /// <summary>With each such number of pools or databases, the idle ones get one beat fewer.</summary>
    private const int CountPerSkippedBeat = 64;

    private const int MaxSkippedBeats = 2;

    private readonly List<Pool> _busyPools = [];
    private readonly HashSet<Database> _busyDatabases = [];
    private int _skippedBeats;

    /// <summary>The present beat visits everything.</summary>
    internal bool IsFullBeat => _skippedBeats == 0;

    internal IReadOnlyList<Pool> Pools { get; private set; } = [];

    internal IReadOnlyCollection<Database> Databases { get; private set; } = [];

    internal void BeginBeat(PoolSet pools)
    {
        var databases = pools.Registry.Databases;
        if (++_skippedBeats <= Math.Min(Math.Max(pools.Count, databases.Count) / CountPerSkippedBeat, MaxSkippedBeats))
        {
            _busyPools.RemoveAll(static pool => pool.IsRemoved);
            _busyDatabases.Clear();
            _busyPools.ForEach(pool => _busyDatabases.Add(pool.Database.Parent ?? pool.Database));
            (Pools, Databases) = (_busyPools, _busyDatabases);
            return;
        }

        _skippedBeats = 0;
        _busyPools.Clear();
        (Pools, Databases) = (pools.All, databases);
    }

    /// <summary>Gives a pool every beat until the next full one.</summary>
    internal void MarkBusy(Pool pool)
    {
        if (IsFullBeat)
            _busyPools.Add(pool);
    }
}
