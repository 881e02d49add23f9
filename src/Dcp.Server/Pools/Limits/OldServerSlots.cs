namespace Dcp.Server.Pools;

/// <summary>The servers that old processes have for one pool.</summary>
/// <param name="Open">All connections to the database.</param>
/// <param name="Pooled">Those that the pool's size counts.</param>
/// <param name="Wanted">The further servers that their clients wait for.</param>
internal readonly record struct OldServers(int Open, int Pooled, int Wanted)
{
    /// <summary>The pooled servers that clients take turns on.</summary>
    internal int Unpinned { get; init; }

    /// <summary>The unpinned servers that clients use, and the clients that wait for one.</summary>
    internal int Demand { get; init; }

    /// <summary>An old process has a <see cref="PoolStall"/>.</summary>
    internal bool IsStalled { get; init; }

    internal OldServers Plus(OldServers other) =>
        new(Open + other.Open, Pooled + other.Pooled, Wanted + other.Wanted)
        {
            Unpinned = Unpinned + other.Unpinned,
            Demand = Demand + other.Demand,
            IsStalled = IsStalled || other.IsStalled,
        };

    internal OldServers Without(int count) =>
        this with
        {
            Open = Math.Max(0, Open - count),
            Pooled = Math.Max(0, Pooled - count),
            Unpinned = Math.Max(0, Unpinned - count),
        };
}

/// <summary>The servers of the old processes and of this one under a limit.</summary>
internal sealed record LimitUsage(string Name, int Max, int OldCount, int OwnCount);

/// <summary>
/// Counts the servers that stay with old processes after an online restart, under this process's limits. This
/// process holds a slot for each of their servers, and for those that they want within their <see cref="OldShare"/>. It
/// closes its own servers above the limits. Any thread.
/// </summary>
internal sealed class OldServerSlots(TimeProvider clock)
{
    private readonly Lock _lock = new();
    private readonly Dictionary<Pool, Share> _shares = [];
    private readonly LimitSplit _split = new(clock);
    private bool _isClusterShareExceeded;

    /// <inheritdoc cref="LimitSplit.IsContended"/>
    internal bool IsContended { get; private set; } = true;

    internal IReadOnlyList<StarvedLimit> StarvedLimits => _split.StarvedLimits;

    /// <summary>
    /// The handover has had its time. If the old processes still have all of a limit, this process takes a server above
    /// it.
    /// </summary>
    internal bool MayExceedLimits { get; set; }

    /// <summary>
    /// The number of slots under a limit that the old processes get. This process keeps one for its transactions, even
    /// if that exceeds the limit by one.
    /// </summary>
    /// <param name="lastingCount">This process's servers that other clients cannot use.</param>
    internal static int GetAllowance(int limit, int open, int wanted, int lastingCount)
    {
        // At a very small limit, the processes take turns.
        var least = wanted > 0 && open < limit ? open + 1 : Math.Min(open, limit) - 1;
        return Math.Clamp(Math.Max(limit - lastingCount - 1, least), 0, open + wanted);
    }

    /// <summary>Precedes a query to the old process, which may list servers that arrive here meanwhile.</summary>
    internal void BeginCount()
    {
        lock (_lock)
        {
            foreach (var share in _shares.Values)
                share.AdoptedCount = 0;
        }
    }

    /// <summary>Applies the answer, and returns the shares of the old pools.</summary>
    /// <param name="pools">All pools of this process.</param>
    internal Dictionary<Pool, OldShare> EndCount(
        IReadOnlyList<Pool> pools,
        IReadOnlyDictionary<Pool, OldServers> counts
    )
    {
        Dictionary<Pool, OldShare> split;
        lock (_lock)
        {
            split = _split.Update(pools, counts);
            (IsContended, _isClusterShareExceeded) = (_split.IsContended || _isClusterShareExceeded, false);
            foreach (var pool in counts.Keys.Where(pool => counts[pool] != default))
                _shares.TryAdd(pool, new Share(pool));
            foreach (var (pool, share) in _shares)
                share.Update(counts.GetValueOrDefault(pool), split.GetValueOrDefault(pool));
        }

        Apply();
        return split;
    }

    /// <summary>Passes a slot on to a server that the old process has handed over.</summary>
    internal void OnAdopted(Pool pool)
    {
        lock (_lock)
        {
            if (!_shares.TryGetValue(pool, out var share))
                return;
            share.OnAdopted();
            Hold(share, Math.Min(pool.Constraints.OldSlotCount, share.Demand));
        }
    }

    /// <summary>Divides the limits again, and lets the pools open or close servers accordingly.</summary>
    internal void Apply()
    {
        List<Pool> pools,
            relieved,
            displaced;
        lock (_lock)
        {
            var slots = Divide();
            pools = [.. slots.Keys];
            relieved = pools.FindAll(pool => slots[pool] < pool.Constraints.OldSlotCount);
            displaced = pools.FindAll(pool =>
                pool.Size > 0 && _shares[pool] is { Latest.Wanted: > 0 } share && share.SizeDemand >= pool.Size
            );
            foreach (var (pool, share) in _shares)
            {
                var clusterSlotCount = share.ClusterSlotCount;
                Hold(share, slots[pool]);
                if (share.ClusterSlotCount < clusterSlotCount && !relieved.Contains(pool))
                    relieved.Add(pool);
                if (share.Servers is { Open: 0, Wanted: 0 })
                    _shares.Remove(pool);
            }
        }

        // The database may have refused a login for lack of the very connection that has now been closed.
        foreach (var pool in WithNeighbours(relieved))
        {
            if (WasRefused(pool))
                pool.ClearLoginFailure();
            pool.Grow();
        }

        // A pool's size never falls below one, but without clients it needs no server.
        foreach (var pool in displaced.Where(pool => pool is { ClientCount: 0, Constraints.MinServers: 0 }))
            pool.TryTrim();

        // Busy servers close when they come back.
        var exceeded = WithNeighbours(pools.FindAll(IsOverLimit)).ToList();
        foreach (var limit in exceeded.SelectMany(pool => pool.Constraints.SharedLimits).Distinct())
        {
            var excess = limit.Count - limit.Max;
            foreach (var pool in exceeded.Where(pool => pool.Constraints.SharedLimits.Contains(limit)))
            {
                while (excess > 0 && pool.TryTrim())
                    excess--;
            }
        }
    }

    /// <summary>The limits that all processes together exceed, or of which this process gets nothing.</summary>
    internal List<LimitUsage> FindExhaustedLimits()
    {
        lock (_lock)
        {
            var shared =
                from limit in GroupByLimit()
                select new LimitUsage(
                    Name: $"{limit.Key.SettingName} of {limit.First().Pool.Database.Name}",
                    limit.Key.Max,
                    OldCount: limit.Sum(share => share.Latest.Open),
                    OwnCount: limit.Key.Count - limit.Sum(share => share.Pool.Constraints.OldSlotCount)
                );
            var sizes =
                from share in _shares.Values
                let pool = share.Pool
                where pool.Size > 0
                select new LimitUsage(
                    $"pool_size of {pool.GetName()}",
                    pool.Size + pool.Settings.ReserveServers,
                    share.Latest.Pooled,
                    Math.Max(0, pool.Snapshot().Servers.Count - pool.Constraints.ExtraCount)
                );
            return
            [
                .. shared
                    .Concat(sizes)
                    .Where(limit => limit.OldCount > 0 && limit.OldCount + Math.Max(1, limit.OwnCount) > limit.Max),
            ];
        }
    }

    /// <summary>This process has yet to close a server under one of the pool's limits.</summary>
    internal static bool IsOverLimit(Pool pool) => pool.Constraints.SharedLimits.Any(limit => limit.IsExceeded);

    /// <summary>The database has refused the pool's last login for lack of connections.</summary>
    internal static bool WasRefused(Pool pool) => pool.LoginFailure is { SqlState: Wire.SqlState.TooManyConnections };

    /// <summary>The part of one of a pool's shared limits that is not guaranteed to other databases.</summary>
    internal static int GetMax(ServerLimit limit, Pool pool) =>
        pool.Database.SharedHostLimit is { } host && host.TotalLimit == limit ? host.UnreservedMax : limit.Max;

    /// <summary>Slots are held for servers that this pool has yet to open in an old process.</summary>
    internal bool IsGrowing(Pool pool)
    {
        lock (_lock)
            return _shares.GetValueOrDefault(pool) is { Latest.Wanted: > 0, IsSpare: false };
    }

    /// <summary>The servers that old processes use or wait for. Of a pool's idle servers, they need one.</summary>
    internal int GetDemand(Pool pool)
    {
        lock (_lock)
        {
            var old = _shares.GetValueOrDefault(pool)?.Latest ?? default;
            return old.Open - old.Unpinned + Math.Max(old.Demand, Math.Min(1, old.Unpinned + old.Wanted));
        }
    }

    /// <summary>
    /// The pool's old servers that have no slot under a limit, because this process keeps the last one.
    /// </summary>
    internal int CountWithoutSlot(Pool pool, ConnectionLimit limit)
    {
        lock (_lock)
        {
            if (!_shares.TryGetValue(pool, out var share))
                return 0;
            var slotCount = limit == pool.ClusterShare ? share.ClusterSlotCount : pool.Constraints.OldSlotCount;
            return Math.Max(0, share.Servers.Open - slotCount);
        }
    }

    /// <summary>Makes the old processes close their idle servers, because another node waits for the slots.</summary>
    internal void OnClusterShareExceeded()
    {
        lock (_lock)
            _isClusterShareExceeded = true;
    }

    private void Hold(Share share, int slotCount)
    {
        var pool = share.Pool;
        pool.HoldForOldServers(slotCount, share.SizeDemand);
        var count =
            MayExceedLimits && pool.ClusterShare.Max is > 0 and var max
                ? GetAllowance(max, slotCount, 0, pool.Snapshot().PinnedCount)
                : slotCount;
        for (; share.ClusterSlotCount < count; share.ClusterSlotCount++)
            pool.ClusterShare.ForceAcquire();
        for (; share.ClusterSlotCount > count; share.ClusterSlotCount--)
            pool.ClusterShare.Release();
    }

    private Dictionary<Pool, int> Divide()
    {
        var slots = _shares.ToDictionary(pair => pair.Key, pair => pair.Value.Demand);
        foreach (var limit in GroupByLimit())
        {
            var pools = limit.Select(share => share.Pool).ToList();
            var max = GetMax(limit.Key, pools[0]);
            var open = limit.Sum(share => share.Servers.Open);
            var allowance = MayExceedLimits
                ? GetAllowance(max, open, limit.Sum(share => share.Servers.Wanted), CountLasting(pools))
                : open;
            for (var excess = pools.Sum(pool => slots[pool]) - allowance; excess > 0; excess--)
                slots[pools.MaxBy(pool => slots[pool])!]--;
        }

        return slots;
    }

    private IEnumerable<IGrouping<ServerLimit, Share>> GroupByLimit() =>
        from share in _shares.Values
        from limit in share.Pool.Constraints.SharedLimits
        group share by limit;

    private static int CountLasting(IEnumerable<Pool> pools) =>
        pools.Select(pool => pool.Snapshot()).Sum(pool => pool.PinnedCount + pool.ListeningServers.Count);

    /// <summary>These pools, and those that share a limit with them.</summary>
    private static IEnumerable<Pool> WithNeighbours(List<Pool> pools)
    {
        var limits = pools.SelectMany(pool => pool.Constraints.SharedLimits).ToHashSet();
        return limits.Count == 0
            ? pools
            : pools.Union(pools[0].PoolSet.All.Where(pool => limits.Overlaps(pool.Constraints.SharedLimits)));
    }

    private sealed class Share(Pool pool)
    {
        private OldServers _previous;

        /// <summary>1 if no slot is held for a server: see <see cref="OldShare.IsAboveLimit"/>.</summary>
        private int _uncounted;

        internal Pool Pool => pool;

        internal OldServers Latest { get; private set; }

        /// <summary>The slots that are held under this node's share of a cluster-wide pool_size.</summary>
        internal int ClusterSlotCount { get; set; }

        /// <summary>The number of servers that have arrived since the count began.</summary>
        internal int AdoptedCount { get; set; }

        /// <summary>
        /// A server counts once more after it has left the old process. It may be on its way here, or the database may
        /// not have ended its session yet.
        /// </summary>
        internal OldServers Servers =>
            new(
                Math.Max(Latest.Open, _previous.Open),
                Math.Max(Latest.Pooled, _previous.Pooled),
                Latest.Open < _previous.Open ? 0 : Latest.Wanted
            );

        /// <summary>No client waits for the wanted server yet.</summary>
        internal bool IsSpare { get; private set; }

        internal int Demand => Math.Max(0, Servers.Open + Servers.Wanted - _uncounted);

        internal int SizeDemand => Math.Max(0, Servers.Pooled + Servers.Wanted - _uncounted);

        internal void Update(OldServers count, OldShare share)
        {
            // A single sample of waiting clients is not worth closing a server here. The old process may have lower
            // limits of its own, so it gets at most twice what it has.
            var lacking = Math.Min(count.Demand - count.Unpinned, Latest.Demand - Latest.Unpinned);
            var wanted = Math.Max(count.Wanted, Math.Min(lacking, count.Unpinned));
            wanted = Math.Clamp(Math.Max(1, share.Fair) - count.Unpinned, 0, wanted);
            IsSpare = share.KeepsSlot && count.Unpinned + wanted == 0;
            wanted += IsSpare ? 1 : 0;

            // A server that is only wanted needs its slot, because the database may enforce the limit.
            _uncounted = share.IsAboveLimit && count.Unpinned > 0 ? 1 : 0;
            (_previous, Latest) = (Latest, count.Without(AdoptedCount) with { Wanted = wanted });
        }

        internal void OnAdopted()
        {
            AdoptedCount++;

            // A server that the latest count already lacks was on its way here.
            if (Latest.Open >= _previous.Open)
                Latest = Latest.Without(1);
            _previous = _previous.Without(1);
        }
    }
}
