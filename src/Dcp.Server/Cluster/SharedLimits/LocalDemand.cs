using Dcp.Server.Cluster.Protocol;
using Dcp.Server.Config;
using Dcp.Server.Pools;

namespace Dcp.Server.Cluster.SharedLimits;

/// <summary>
/// Regularly reports this node's shared limits, and the connections that it could use. The demand must include every
/// slot that a waiting client cannot get, or that client would wait while the cluster has room. One thread.
/// </summary>
internal sealed class LocalDemand(DatabaseRegistry registry, PoolSet pools, TimeProvider clock)
{
    private sealed record Entry(BudgetGate Gate, DemandMeter Meter);

    private readonly Dictionary<string, Entry> _entries = new(StringComparer.Ordinal);
    private readonly HashSet<string> _reportedNames = new(StringComparer.Ordinal);

    internal void Report(BudgetLedger ledger)
    {
        _reportedNames.Clear();
        foreach (var database in registry.Databases)
        {
            if (registry.GetClusterShare(database) is { Total: > 0 } share)
                Report(
                    ledger,
                    $"database {database.Name}",
                    share,
                    database.ServerLimit,
                    () => database.AllPools,
                    database.AllPools.Sum(GetSlotDemand)
                );
        }

        foreach (var pool in pools.All)
        {
            if (registry.GetClusterShare(pool) is { Total: > 0 } share)
                Report(
                    ledger,
                    $"pool {pool.Database.Name}/{pool.User.Name}",
                    share,
                    pool.ClusterShare,
                    () => [pool],
                    GetPooledDemand(pool)
                );
        }

        var poolsByHost = pools.All.ToLookup(pool => pool.Database.SharedHostLimit);
        foreach (var host in registry.HostLimits.All)
        {
            if (host.ClusterLimit.Total > 0)
                Report(
                    ledger,
                    $"host {host.Name}",
                    host.ClusterLimit,
                    host.TotalLimit,
                    () => pools.All.Where(pool => pool.Database.SharedHostLimit == host),
                    GetHostDemand(host, poolsByHost[host])
                );
        }

        foreach (var name in _entries.Keys.Except(_reportedNames).ToList())
        {
            // A removed pool may still be closing its last servers.
            if (_entries[name].Gate.ConnectionLimit.Count > 0)
                continue;
            _entries.Remove(name);
            ledger.Withdraw(name);
        }
    }

    private void Report(
        BudgetLedger ledger,
        string name,
        SharedLimit share,
        ConnectionLimit connectionLimit,
        Func<IEnumerable<Pool>> getPools,
        int demand
    )
    {
        _reportedNames.Add(name);
        if (!_entries.TryGetValue(name, out var entry) || entry.Gate.ConnectionLimit != connectionLimit)
        {
            // The old pool with this name still has servers. Until they are gone, the new one only has its guaranteed
            // part.
            if (entry is not null && entry.Gate.ConnectionLimit.Count > 0)
                return;
            _entries[name] = entry = new Entry(new BudgetGate(connectionLimit, getPools), new DemandMeter(clock));
        }

        ledger.ReportLocalBudget(
            name,
            new BudgetLimits(share.Total, share.Guaranteed),
            entry.Meter.Add(demand),
            entry.Gate
        );
    }

    private static int GetPooledDemand(Pool pool) =>
        pool.ServerDemand + (pool.PoolSet.OldServerSlots?.GetDemand(pool) ?? 0);

    /// <summary>A server that listens is outside its pool's size, but needs a slot under all other limits.</summary>
    private static int GetSlotDemand(Pool pool) => GetPooledDemand(pool) + pool.ListenerDemand;

    /// <summary>The slots that stay free for idle databases are a part of the node's share too.</summary>
    private static int GetHostDemand(HostLimit host, IEnumerable<Pool> pools) =>
        host.GetRequiredLimit([
            .. pools.GroupBy(pool => pool.Database, (database, own) => (database, own.Sum(GetSlotDemand))),
        ]);
}

/// <summary>
/// The number of connections that a node could use. It grows at once, and falls only after a while, so that a short
/// pause gives nothing away.
/// </summary>
internal sealed class DemandMeter(TimeProvider clock)
{
    private static readonly TimeSpan s_window = TimeSpan.FromSeconds(2);

    private int _currentPeak;
    private int _previousPeak;
    private long _windowStart = clock.GetTimestamp();

    /// <summary>Adds a value, and returns the largest recent one.</summary>
    internal int Add(int demand)
    {
        if (clock.GetElapsedTime(_windowStart) >= s_window)
        {
            _windowStart = clock.GetTimestamp();
            _previousPeak = _currentPeak;
            _currentPeak = 0;
        }

        _currentPeak = Math.Max(_currentPeak, demand);
        return Math.Max(_currentPeak, _previousPeak);
    }
}
