using Dcp.Server.Config;
using Dcp.Server.PoolSizing;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Pools;

/// <summary>
/// Sizes a pool automatically (pool_size = auto): measures the pool a few times a second, and applies the
/// size that the controller chooses. One thread measures; any thread may read.
/// </summary>
internal sealed class PoolAutoSizer(SizeBounds bounds)
{
    /// <summary>Shortest time between two measurements. Shorter intervals would contain too few transactions.</summary>
    private static readonly TimeSpan s_minInterval = TimeSpan.FromMilliseconds(250);

    private long _sampledAt;
    private long _lastTransactionCount;
    private long _lastTransactionTime;
    private int _loggedSize = bounds.InitialSize;

    /// <summary>Maximum number of servers in use.</summary>
    internal int Size => Controller.Size;

    /// <summary>
    /// Maximum number of open servers. Servers of a larger size stay open while a smaller one is tried.
    /// </summary>
    internal int MaxOpen => Controller.MaxProbedSize;

    /// <summary>Number of times that the best size has changed.</summary>
    internal long ChangeCount { get; private set; }

    /// <summary>
    /// The controller's current state, for the console. Its statistics may be from slightly different moments.
    /// </summary>
    internal SizeController Controller { get; } = new(bounds);

    /// <summary>The last load that the database reported.</summary>
    internal DatabaseLoad Load { get; private set; } = DatabaseLoad.None;

    /// <summary>Measures the pool if it is time. One thread.</summary>
    internal void Update(Pool pool, SizeBounds newBounds)
    {
        var loadMonitor = pool.Database.LoadMonitor ??= new DatabaseLoadMonitor(pool.PoolSet, pool.Database);
        var clock = pool.Reactors[0].Clock;
        var now = clock.GetTimestamp();
        var elapsed = clock.GetElapsedTime(_sampledAt, now);
        if (_sampledAt != 0 && elapsed < s_minInterval)
            return;
        Load = loadMonitor.CurrentLoad;
        Counters totals = new();
        foreach (var counters in pool.CountersByReactor)
            counters.AddTo(totals);
        loadMonitor.OnHeartbeat(isUsed: totals.Transactions != _lastTransactionCount || pool.HasWaiters);
        SizeSample sample = new(
            elapsed.TotalSeconds,
            totals.Transactions - _lastTransactionCount,
            (double)(totals.TransactionTime - _lastTransactionTime) / clock.TimestampFrequency,
            pool.HasWaiters,
            Load.Pressure
        );
        var isFirstSample = _sampledAt == 0;
        _sampledAt = now;
        _lastTransactionCount = totals.Transactions;
        _lastTransactionTime = totals.TransactionTime;
        Controller.SetBounds(HostLimit.ClampBounds(pool, newBounds));
        if (!isFirstSample)
            Controller.AddSample(sample);
        if (Controller.CenterSize == _loggedSize)
            return;
        pool.PoolSet.Log.PoolSized(
            $"{pool.Database.Name}/{pool.User.Name}",
            _loggedSize,
            Controller.CenterSize,
            Controller.Phase.ToLabel(),
            Controller.Throughput,
            Controller.Elasticity,
            Load.Text
        );
        _loggedSize = Controller.CenterSize;
        ChangeCount++;
    }
}
