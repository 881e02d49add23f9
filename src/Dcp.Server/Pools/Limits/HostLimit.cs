using Dcp.Server.Config;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Pools;

/// <summary>
/// The connections to one database server, shared by all databases that lead to it (max_host_connections): see
/// <see cref="FairSlots{T}"/>. If none is free, a database that needs one gets one that another database does not
/// use. If all are in use, it gets one from the database with the most, as soon as a transaction there has ended. Pools
/// without a server wait in the <see cref="SharedLimitQueue"/>. All hosts share one lock, which is held when a server
/// is opened or closed, and for a transaction only while such a pool waits. Any thread.
/// </summary>
internal sealed class HostLimit
{
    /// <summary>
    /// Time for which a waiting database has priority over those with more connections. It asks again a few times a
    /// second.
    /// </summary>
    private static readonly TimeSpan s_priorityPeriod = TimeSpan.FromSeconds(1);

    private static readonly Lock s_gate = new();

    private readonly FairSlots<Database> _slots;

    internal HostLimit(string name)
    {
        Name = name;
        _slots = new FairSlots<Database>(TotalLimit, s_priorityPeriod.Ticks, database =>
            !database.Config.IsAutoCreated
        );
    }

    /// <summary>Name of one of the server's hosts.</summary>
    internal string Name { get; }

    /// <summary>The count and limit of this node's connections to the server.</summary>
    internal ConnectionLimit TotalLimit { get; } = new(0) { SettingName = "max_host_connections" };

    /// <summary>The limit that all nodes share (limit_scope = cluster).</summary>
    internal SharedLimit ClusterLimit { get; private set; }

    /// <summary>Pools that may have a connection to the server, or want one.</summary>
    internal IEnumerable<Pool> Pools => Databases.SelectMany(database => database.ActivePools.GetActive());

    /// <summary>Each database with connections to the server, with their number and its guarantee.</summary>
    internal IReadOnlyList<(string Database, int Connections, int Guaranteed)> UsageByDatabase
    {
        get
        {
            lock (s_gate)
                return
                [
                    .. _slots.Owners.Select(database =>
                        (database.Name, _slots.GetCount(database), _slots.GetGuaranteed(database))
                    ),
                ];
        }
    }

    /// <summary>Each slot is taken, or guaranteed to a database.</summary>
    internal bool IsFull
    {
        get
        {
            lock (s_gate)
                return _slots.FreeCount <= 0;
        }
    }

    private Database[] Databases
    {
        get
        {
            lock (s_gate)
                return [.. _slots.Owners];
        }
    }

    /// <summary>Applies the configuration.</summary>
    /// <param name="limit">Above 0.</param>
    internal void Configure(DcpConfig config, HostGroup group, int limit)
    {
        var isClusterWide = config.Pooler.LimitScope == LimitScope.Cluster;
        var wasClusterWide = ClusterLimit.Total > 0;
        ClusterLimit = isClusterWide ? SharedLimit.From(limit, config) : SharedLimit.None;
        // The cluster changes a limit that is already shared.
        if (!isClusterWide || !wasClusterWide)
            TotalLimit.Max = isClusterWide ? ClusterLimit.Guaranteed : limit;
        var guaranteed = isClusterWide ? ClusterLimit.Guaranteed : limit;
        var ownerCount = group.Entries.Count(entry => !WildcardEntry.IsWildcard(entry.Name));
        lock (s_gate)
            _slots.Configure(
                ownerCount,
                FairSlots<Database>.ComputeGuarantee(guaranteed, config.Pooler.HostGuaranteedPercent, ownerCount)
            );
    }

    /// <summary>
    /// Applies a changed limit: closes idle servers above it, or opens servers for waiting clients. A busy server above
    /// the limit is closed when it comes back.
    /// </summary>
    internal void ApplyLimit()
    {
        var excess = TotalLimit.Count - TotalLimit.Max;
        foreach (var pool in Pools)
        {
            if (excess < 0)
                pool.GrowForWaiters();
            for (
                var idleCount = excess > 0 ? pool.Snapshot().Idle : 0;
                idleCount > 0 && excess > 0;
                idleCount--, excess--
            )
                pool.TryEvictOldestIdle(CloseReason.AboveShare);
        }
    }

    /// <summary>Moves a database's slots to another host limit; null means unlimited.</summary>
    internal static void Assign(Database database, HostLimit? host)
    {
        lock (s_gate)
        {
            if (ReferenceEquals(database.SharedHostLimit, host))
                return;
            for (var i = 0; i < database.HostSlotCount; i++)
                database.SharedHostLimit?._slots.Release(database);
            host?._slots.ForceAcquire(database, database.HostSlotCount);
            database.SharedHostLimit = host;
        }
    }

    /// <summary>
    /// Acquires a slot for one more server. Returns the limit if it is reached. The caller holds the pool's lock.
    /// </summary>
    /// <param name="now">A timestamp of the clock.</param>
    internal static ConnectionLimit? TryAcquire(Pool pool, ServerKind kind, SlotPriority priority, long now)
    {
        var database = pool.Database;
        var reserved = database.SharedHostLimit is { } hostLimit
            ? pool.Set.LimitQueue.CountReservedAhead(pool, kind, priority, hostLimit.TotalLimit, now)
            : default;
        HostLimit host;
        lock (s_gate)
        {
            if (
                database.SharedHostLimit?._slots.TryAcquire(
                    database,
                    GetTimeSpanTicks(pool),
                    reserved,
                    priority == SlotPriority.FirstServer
                ) != false
            )
            {
                database.HostSlotCount++;
                return null;
            }

            host = database.SharedHostLimit;
        }

        // This needs the locks of other pools. No other server is closed just to reach min_pool_size.
        if (priority != SlotPriority.Spare)
            pool.Reactors[0].Post(() => host.ReclaimSlot(pool, kind, priority));
        return host.TotalLimit;
    }

    /// <summary>The database has more connections to its host than it is guaranteed.</summary>
    internal static bool IsAboveGuarantee(Database database)
    {
        lock (s_gate)
            return database.SharedHostLimit?._slots is { } slots
                && slots.GetCount(database) > slots.GetGuaranteed(database);
    }

    /// <summary>Acquires a slot regardless of the limit, because the server is already open.</summary>
    internal static void ForceAcquire(Database database)
    {
        lock (s_gate)
        {
            database.SharedHostLimit?._slots.ForceAcquire(database, 1);
            database.HostSlotCount++;
        }
    }

    /// <summary>
    /// Releases the slot of a closed server to the databases that wait for one, those with the fewest first.
    /// </summary>
    internal static void Release(Pool pool)
    {
        IReadOnlyList<Database> waiting = [];
        lock (s_gate)
        {
            pool.Database.HostSlotCount--;
            if (pool.Database.SharedHostLimit is { } host)
            {
                host._slots.Release(pool.Database);
                waiting = host._slots.FindWaiting(GetTimeSpanTicks(pool));
            }
        }

        if (waiting.Count > 0)
            pool.Reactors[0].Post(() => Grow(waiting));
    }

    /// <summary>
    /// The limits for a pool that adjusts its own size, reduced to the number of connections that the host can ever
    /// give it.
    /// </summary>
    internal static SizeBounds ClampBounds(Pool pool, SizeBounds bounds)
    {
        if (pool.Database.SharedHostLimit is not { } host)
            return bounds;
        int max;
        lock (s_gate)
            max = host._slots.GetMax(pool.Database);
        return bounds with { Max = Math.Max(bounds.Min, Math.Min(bounds.Max, max)) };
    }

    /// <summary>
    /// Called if the limit is reached and a client of the pool waits. Makes another pool close an idle server, or makes
    /// the database with the most connections close one at the end of its transaction. A pool's only server is the last
    /// choice, because its next request would need a login again.
    /// </summary>
    private void ReclaimSlot(Pool requester, ServerKind kind, SlotPriority priority)
    {
        var queue = requester.Set.LimitQueue;
        var claimedAt = queue.GetClaimedAt(requester, kind);
        if (
            (kind == ServerKind.Shared && !requester.HasWaiters)
            || (priority == SlotPriority.FirstServer && claimedAt is null)
        )
            return;
        if (priority == SlotPriority.Background)
        {
            FindEvictionCandidates(requester).PoolWithUnused?.TryEvictOldestIdle(TotalLimit.EvictionReason);
            return;
        }

        var now = GetTimeSpanTicks(requester);
        lock (s_gate)
            _slots.MarkWaiting(requester.Database, now);
        var candidates = FindEvictionCandidates(requester);
        var canEvictAny =
            priority == SlotPriority.FirstServer
            && (
                !candidates.HasMultiServerPool
                || requester.Reactors[0].Clock.GetTimestamp() - claimedAt >= queue.GracePeriod
            );
        if ((candidates.PoolWithSpare ?? (canEvictAny ? candidates.AnyIdlePool : null)) is { } idlePool)
        {
            idlePool.TryEvictOldestIdle(TotalLimit.EvictionReason);
            return;
        }

        // A claim gets the next server that comes back, from whichever pool. A moment's wait is not worth a login.
        if (priority == SlotPriority.FirstServer || !requester.DemandHistory.IsStarved)
            return;
        Database? victim;
        lock (s_gate)
        {
            if (!_slots.TryFindVictim(requester.Database, now, out victim))
                return;
        }

        foreach (var pool in victim.ActivePools.GetActive().OrderByDescending(pool => pool.Demand))
        {
            if (pool.WithLock(TryMarkForClose))
                return;
        }
    }

    private static void Grow(IReadOnlyList<Database> waiting)
    {
        foreach (var pool in waiting.SelectMany(database => database.ActivePools.GetActive()))
            pool.GrowForWaiters();
    }

    /// <summary>Finds idle servers in the pool's own database, and in those with more than their guarantee.</summary>
    private EvictionCandidates FindEvictionCandidates(Pool requester)
    {
        Database[] candidates;
        lock (s_gate)
            candidates =
            [
                .. _slots.Owners.Where(database =>
                    database == requester.Database || _slots.GetCount(database) > _slots.GetGuaranteed(database)
                ),
            ];
        return new EvictionCandidates(candidates.SelectMany(database => database.ActivePools.GetActive()), requester);
    }

    /// <summary>
    /// Marks one of the servers in use, so that it is closed when its client returns it. A pool keeps its only one.
    /// </summary>
    private static bool TryMarkForClose(PoolScheduler scheduler)
    {
        if (scheduler.EvictionInfo.Count < 2)
            return false;
        var server = scheduler.Servers.FirstOrDefault(server =>
            server is { State: ServerState.Active, Kind: ServerKind.Shared, CloseReason: null }
        );
        server?.MarkForClose(CloseReason.Yielded);
        return server is not null;
    }

    /// <summary>The time in ticks of a TimeSpan, whatever unit the clock uses.</summary>
    private static long GetTimeSpanTicks(Pool pool) => pool.Reactors[0].Clock.GetElapsedTime(0).Ticks;
}
