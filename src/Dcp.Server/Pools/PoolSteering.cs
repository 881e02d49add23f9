using Dcp.Server.Config;
using Dcp.Server.Metrics;
using Dcp.Server.Sizing;

namespace Dcp.Server.Pools;

/// <summary>
/// The size of a pool that steers itself (pool_size = auto): measures the pool a few times a second, and applies the
/// size that the controller chooses. One thread measures; any thread may read.
/// </summary>
internal sealed class PoolSteering(SizeBounds bounds)
{
    /// <summary>Shortest time between two measurements. Shorter ones would contain too little.</summary>
    private static readonly TimeSpan s_shortest = TimeSpan.FromMilliseconds(250);

    private long _lookedAt;
    private long _transactions;
    private long _leaseTime;
    private int _told = bounds.Start;

    /// <summary>Limit of servers in use.</summary>
    internal int Size => Controller.Size;

    /// <summary>Limit of open servers. Servers of a larger size stay open while a smaller one is tried.</summary>
    internal int Ceiling => Controller.Ceiling;

    /// <summary>Number of times that the best size has changed.</summary>
    internal long Changes { get; private set; }

    /// <summary>
    /// The controller's present state, for the console. Its figures may be from slightly different moments.
    /// </summary>
    internal SizeController Controller { get; } = new(bounds);

    /// <summary>The last load that the database reported.</summary>
    internal DatabaseSignal Signal { get; private set; } = DatabaseSignal.None;

    /// <summary>Measures the pool if it is time. One thread.</summary>
    internal void Look(Pool pool, SizeBounds wanted)
    {
        var signals = pool.Database.Signals ??= new DatabaseSignals(pool.Set, pool.Database);
        var clock = pool.Reactors[0].Clock;
        var now = clock.GetTimestamp();
        var passed = clock.GetElapsedTime(_lookedAt, now);
        if (_lookedAt != 0 && passed < s_shortest)
            return;
        Signal = signals.Current;
        Counters sum = new();
        foreach (var counters in pool.CountersByReactor)
            counters.AddTo(sum);
        signals.Care(isUsed: sum.Transactions != _transactions || pool.HasWaiters);
        SizeSample sample = new(
            passed.TotalSeconds,
            sum.Transactions - _transactions,
            (double)(sum.TransactionTime - _leaseTime) / clock.TimestampFrequency,
            pool.HasWaiters,
            Signal.Pressure
        );
        var isFirst = _lookedAt == 0;
        _lookedAt = now;
        _transactions = sum.Transactions;
        _leaseTime = sum.TransactionTime;
        Controller.Rebound(HostShare.Within(pool, wanted));
        if (!isFirst)
            Controller.Next(sample);
        if (Controller.Center == _told)
            return;
        pool.Set.Log.PoolSized(
            $"{pool.Database.Name}/{pool.User.Name}",
            _told,
            Controller.Center,
            Controller.Phase.ToLabel(),
            Controller.Throughput,
            Controller.Elasticity,
            Signal.Text
        );
        _told = Controller.Center;
        Changes++;
    }
}
