namespace Dcp.Server.Pools;

/// <summary>The unpinned servers that one pool may have in all old processes together.</summary>
/// <param name="Fair">Its part of the limits.</param>
/// <param name="Granted">As much of that part as this process has made room for.</param>
/// <param name="Demand">The most servers that its clients have recently used or waited for.</param>
internal readonly record struct OldShare(int Fair, int Granted, int Demand)
{
    internal const int Unlimited = int.MaxValue;

    /// <summary>This process needs a whole limit, so the server that the old pool always keeps exceeds it.</summary>
    internal bool IsAboveLimit { get; init; }

    /// <summary>A pool under one of its limits has stalled, so no slot may stay empty.</summary>
    internal bool IsScarce { get; init; }

    /// <summary>An old pool opens its first server without asking, so a recently used one needs a free slot.</summary>
    internal bool KeepsSlot => Demand > 0 && Fair > 0 && !IsScarce;
}

/// <summary>A limit of which the old processes keep more than their share, although this process needs it.</summary>
/// <param name="Pools">This process's pools under the limit.</param>
internal sealed record StarvedLimit(LimitUsage Usage, IReadOnlyList<Pool> Pools);

/// <summary>
/// Splits each limit between this process and the old ones. Servers that cannot be shared come off the top. This
/// process claims its recent demand, up to half of the remainder, and the old pools share the rest equally. A process
/// that stalls gets more. One caller at a time. See docs/decisions/025-limits-after-a-restart.md.
/// </summary>
internal sealed class LimitSplit(TimeProvider clock)
{
    /// <summary>A peak counts for the rest of its period and the next one, so that lulls move no server.</summary>
    private static readonly TimeSpan s_period = TimeSpan.FromSeconds(3);

    private readonly long _startedAt = clock.GetTimestamp();
    private readonly Peaks _ownPeaks = new();
    private readonly Peaks _oldPeaks = new();
    private readonly StallFloors _floors = new();
    private Dictionary<object, TimeSpan> _starvedSince = [];
    private TimeSpan _now;
    private TimeSpan _contendedAt;

    /// <summary>The handover has just begun, or a client has recently waited for an old server's slot.</summary>
    internal bool IsContended => _now - _contendedAt < 2 * s_period;

    internal IReadOnlyList<StarvedLimit> StarvedLimits { get; private set; } = [];

    /// <summary>The part of a limit that is left for the old processes.</summary>
    internal static int GetRoom(int usable, int ownDemand) =>
        Math.Max(0, usable - Math.Min(ownDemand, (usable + 1) / 2));

    /// <summary>Divides slots equally. A pool that needs less than its share leaves the rest to the others.</summary>
    internal static int[] Divide(int room, int[] demands)
    {
        var shares = new int[demands.Length];
        var (remaining, poolCount) = (room, demands.Length);
        foreach (var i in Enumerable.Range(0, demands.Length).OrderBy(i => Math.Min(demands[i], room)))
        {
            shares[i] = remaining / poolCount--;
            remaining -= Math.Min(demands[i], shares[i]);
        }

        return shares;
    }

    /// <param name="pools">All pools of this process.</param>
    internal Dictionary<Pool, OldShare> Update(IReadOnlyList<Pool> pools, IReadOnlyDictionary<Pool, OldServers> counts)
    {
        _now = clock.GetElapsedTime(_startedAt);
        var period = _now.Ticks / s_period.Ticks;
        var shares = counts.ToDictionary(
            pair => pair.Key,
            pair => new OldShare(
                OldShare.Unlimited,
                OldShare.Unlimited,
                _oldPeaks.Add(pair.Key, Math.Max(pair.Value.Demand, Math.Min(1, pair.Value.Unpinned)), period)
            )
        );
        var sharedLimits = counts.Keys.SelectMany(pool => pool.Constraints.SharedLimits).ToHashSet();
        List<OwnUse> uses =
        [
            .. from pool in pools
            where
                counts.ContainsKey(pool)
                || (sharedLimits.Count > 0 && pool.Constraints.SharedLimits.Any(sharedLimits.Contains))
            select Measure(pool, counts.GetValueOrDefault(pool), period),
        ];

        // The database's own limit may be the one that old servers fill.
        if (uses.Exists(use => use.IsWaiting || use.Old.IsStalled) || pools.Any(OldServerSlots.WasRefused))
            _contendedAt = _now;

        Dictionary<object, TimeSpan> starvedSince = [];
        List<StarvedLimit> starved = [];
        foreach (
            var limit in ListSizes(uses).Concat(ListClusterShares(uses)).Concat(ListSharedLimits(uses, sharedLimits))
        )
        {
            Split(limit, shares);
            if (
                IsStarved(limit)
                && _now - (starvedSince[limit.Key] = _starvedSince.GetValueOrDefault(limit.Key, _now)) >= s_period
            )
                starved.Add(new StarvedLimit(limit.Describe(), [.. limit.Uses.Select(use => use.Pool)]));
        }

        (_starvedSince, StarvedLimits) = (starvedSince, starved);
        return shares;
    }

    private static IEnumerable<Limit> ListSizes(List<OwnUse> uses) =>
        from use in uses
        let pool = use.Pool
        where pool.Size > 0 || pool.SuccessorShare > 0
        let lasting = Math.Max(0, use.Old.Pooled - use.Old.Unpinned)
            + Math.Max(0, use.Pinned - pool.Constraints.ExtraCount)
        let usable = Math.Min(
            pool.Size > 0 ? pool.Size - lasting : OldShare.Unlimited,
            pool.SuccessorShare > 0 ? pool.SuccessorShare : OldShare.Unlimited
        )
        select new Limit(pool, pool.Size, usable, [use])
        {
            Reserve = usable == pool.Size - lasting ? GetReserve(pool) : 0,
        };

    /// <summary>This node's shares of cluster-wide pool sizes.</summary>
    private static IEnumerable<Limit> ListClusterShares(List<OwnUse> uses) =>
        from use in uses
        let max = use.Pool.ClusterShare.Max
        where max > 0
        select new Limit(use.Pool.ClusterShare, max, max - (use.Old.Open - use.Old.Unpinned + use.Pinned), [use]);

    private static int GetReserve(Pool pool) => pool.AutoSizer is null ? pool.Settings.ReserveServers : 0;

    private static IEnumerable<Limit> ListSharedLimits(List<OwnUse> uses, HashSet<ServerLimit> limits) =>
        from use in uses
        from limit in use.Pool.Constraints.SharedLimits
        where limits.Contains(limit)
        group use by limit into users
        let lasting = users.Sum(use => use.Old.Open - use.Old.Unpinned + use.Pinned + use.Listening)
        let max = OldServerSlots.GetMax(users.Key, users.First().Pool)
        select new Limit(users.Key, users.Key.Max, max - lasting, [.. users]);

    private static void Split(Limit limit, Dictionary<Pool, OldShare> shares)
    {
        OwnUse[] old = [.. limit.Uses.Where(use => shares.ContainsKey(use.Pool))];
        int[] demands = [.. old.Select(use => Math.Min(shares[use.Pool].Demand, shares[use.Pool].Fair))];
        var room = GetRoom(limit.Usable, GetClaim(limit.Uses));
        var freeRoom = Math.Min(room, Math.Max(limit.Usable - limit.OwnUnpinned, limit.OldUnpinned));
        var fair = Divide(room, demands);
        var total = limit.Usable + limit.Reserve;
        var wholeFloor = limit.Uses.Select(use => use.Floor).FirstOrDefault(floor => floor?.Within(total) == total);
        var hasFloor = limit.Uses.Any(use => use.Floor is not null);
        if (hasFloor)
        {
            fair = DivideByPools(limit, shares);
            demands = [.. old.Select((use, i) => Math.Min(fair[i], use.Floor is null ? use.Old.Demand : demands[i]))];

            // This process never gives up its reserve or its last server, so a floor must not wait for those.
            var keptCount = limit.Reserve + (wholeFloor is { IsOld: true } ? 1 : 0);
            freeRoom = Math.Max(total - Math.Max(0, limit.OwnUnpinned - keptCount), limit.OldUnpinned);
        }

        var granted = Divide(freeRoom, [.. old.Select((use, i) => Math.Max(demands[i], use.Old.Unpinned))]);
        for (var i = 0; i < old.Length; i++)
        {
            var share = shares[old[i].Pool];
            shares[old[i].Pool] = share with
            {
                Fair = Math.Min(share.Fair, fair[i]),
                Granted = Math.Min(share.Granted, Math.Min(fair[i], granted[i])),
                IsScarce = share.IsScarce || hasFloor,
                IsAboveLimit = share.IsAboveLimit || wholeFloor is { IsOld: false },
            };
        }
    }

    /// <summary>Short transactions escape the samples, so connected clients always claim one server.</summary>
    private static int GetClaim(params OwnUse[] uses) =>
        Math.Max(uses.Sum(use => use.Demand), uses.Any(use => use.Pool.ClientCount > 0) ? 1 : 0);

    /// <summary>
    /// The old pools' shares after a stall. Each pool first gets the share that it would have in a single process, so
    /// a floor costs only the clients of the same pool. Past peaks do not count, or a poller would keep its slot.
    /// </summary>
    private static int[] DivideByPools(Limit limit, Dictionary<Pool, OldShare> shares)
    {
        var demands =
            from use in limit.Uses
            let demand = Math.Max(use.Floor?.Sufficient ?? 0, use.PresentDemand + use.Old.Demand)
            select use.Pool.Size > 0 ? Math.Min(demand, use.Pool.Size + GetReserve(use.Pool)) : demand;
        return
        [
            .. from pair in limit.Uses.Zip(Divide(Math.Max(0, limit.Usable), [.. demands]))
            where shares.ContainsKey(pair.First.Pool)
            select GetOldPart(pair.First, pair.Second, pair.Second + limit.Reserve),
        ];

        static int GetOldPart(OwnUse use, int share, int total) =>
            (use.Floor, GetRoom(share, GetClaim(use))) switch
            {
                ({ IsOld: true } floor, var room) => Math.Max(room, floor.Within(total)),
                ({ } floor, var room) => Math.Min(room, total - floor.Within(total)),
                (_, var room) => room,
            };
    }

    private static bool IsStarved(Limit limit) =>
        limit.Uses.Any(use => use.Old.Open > 0)
        && Math.Min(limit.OwnDemand, Math.Max(1, (limit.Usable + 1) / 2))
            > Math.Max(limit.Usable - limit.OldUnpinned, limit.OwnUnpinned);

    private OwnUse Measure(Pool pool, OldServers old, long period)
    {
        var snapshot = pool.Snapshot();
        var pinned = snapshot.PinnedCount + pool.Constraints.LeftoverSessionCount;
        var demand = Math.Max(0, snapshot.InUseCount - pinned) + snapshot.WaitingCount;
        var unpinned = Math.Max(0, snapshot.Servers.Count - snapshot.LoginCount - pinned);
        return new OwnUse(
            pool,
            old,
            pinned,
            snapshot.ListeningServers.Count,
            unpinned,
            PresentDemand: demand,
            Demand: _ownPeaks.Add(pool, pool.Size > 0 ? Math.Min(demand, pool.Size) : demand, period),
            IsWaiting: snapshot.WaitingCount > snapshot.LoginCount,
            UpdateFloor(pool, old, unpinned)
        );
    }

    private StallFloor? UpdateFloor(Pool pool, OldServers old, int ownUnpinned)
    {
        // Idle sessions look like a stall, but their servers are not split.
        var ownStalledCount = pool.Constraints.IsSessionPooling ? 0 : pool.CountStalledClients();
        if (
            old.IsStalled
            && (ownStalledCount == 0 || ownUnpinned == 0 || _floors.Find(pool, _now) is not { IsOld: true })
        )
            _floors.Raise(pool, isOld: true, old.Unpinned, old.Demand - old.Unpinned, _now);
        else if (ownStalledCount > 0)
            _floors.Raise(pool, isOld: false, ownUnpinned, ownStalledCount, _now);
        else if (!IsContended)
            _floors.Extend(pool, _now);
        return _floors.Find(pool, _now);
    }

    /// <summary>The servers of one of this process's pools, and those that old processes have for it.</summary>
    private sealed record OwnUse(
        Pool Pool,
        OldServers Old,
        int Pinned,
        int Listening,
        int Unpinned,
        int PresentDemand,
        int Demand,
        bool IsWaiting,
        StallFloor? Floor
    );

    /// <param name="Key">A shared limit, a node's share of a size, or the pool whose size this is.</param>
    /// <param name="Usable">The slots that pinned and listening servers leave.</param>
    private sealed record Limit(object Key, int Max, int Usable, OwnUse[] Uses)
    {
        /// <summary>The servers beyond a pool's size for clients that have waited long.</summary>
        internal int Reserve { get; init; }

        internal int OwnDemand => Uses.Sum(use => use.Demand);

        internal int OwnUnpinned => Uses.Sum(use => use.Unpinned);

        internal int OldUnpinned => Uses.Sum(use => use.Old.Unpinned);

        internal LimitUsage Describe() =>
            Key is ServerLimit shared
                ? new(
                    $"{shared.SettingName} of {Uses[0].Pool.Database.Name}",
                    Max,
                    Uses.Sum(use => use.Old.Open),
                    OwnUnpinned
                )
                : new($"pool_size of {Uses[0].Pool.GetName()}", Max, Uses[0].Old.Pooled, OwnUnpinned);
    }

    /// <summary>The largest sample of each pool in the present and the previous period.</summary>
    private sealed class Peaks
    {
        private Dictionary<Pool, int> _present = [];
        private Dictionary<Pool, int> _previous = [];
        private long _period;

        internal int Add(Pool pool, int sample, long period)
        {
            if (period != _period)
                (_previous, _present, _period) = (_present, [], period);
            _present[pool] = Math.Max(_present.GetValueOrDefault(pool), sample);
            return Math.Max(_present[pool], _previous.GetValueOrDefault(pool));
        }
    }
}
