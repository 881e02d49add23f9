using Dcp.Server.Config;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Pools;

/// <summary>
/// The connections to one database server, shared by all databases that lead to it (max_host_connections): see
/// <see cref="FairSlots{T}"/>. If no slot is free, a database takes one from another database's idle server. If none is
/// idle, it gets one from the database with the most slots when a transaction there ends. Pools without a server wait
/// in the <see cref="SharedLimitQueue"/>. All hosts share one lock, which is held when a server is opened or closed,
/// and for a transaction only while such a pool waits. Any thread.
/// </summary>
internal sealed class HostLimit
{
    /// <summary>
    /// Time for which a waiting database has priority over those with more connections. It asks again a few times a
    /// second.
    /// </summary>
    private static readonly TimeSpan s_priorityPeriod = TimeSpan.FromSeconds(1);

    private static readonly Lock s_lock = new();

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
            lock (s_lock)
                return
                [
                    .. _slots.Owners.Select(database =>
                        (database.Name, _slots.GetCount(database), _slots.GetGuaranteedCount(database))
                    ),
                ];
        }
    }

    /// <summary>Each slot is taken, or guaranteed to a database.</summary>
    internal bool IsFull
    {
        get
        {
            lock (s_lock)
                return _slots.FreeCount <= 0;
        }
    }

    /// <summary>The limit without the free slots that are guaranteed to a database.</summary>
    internal int UnreservedMax
    {
        get
        {
            lock (s_lock)
                return TotalLimit.Count + _slots.FreeCount;
        }
    }

    private Database[] Databases
    {
        get
        {
            lock (s_lock)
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
        var localLimit = isClusterWide ? ClusterLimit.Guaranteed : limit;
        var ownerCount = group.Entries.Count(entry => !WildcardEntry.IsWildcard(entry.Name));
        lock (s_lock)
            _slots.Configure(
                ownerCount,
                FairSlots<Database>.ComputeGuarantee(localLimit, config.Pooler.HostGuaranteedPercent, ownerCount)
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
                var idleCount = excess > 0 ? pool.Snapshot().IdleCount : 0;
                idleCount > 0 && excess > 0;
                idleCount--, excess--
            )
                pool.TryEvictOldestIdle(CloseReason.AboveLimitShare);
        }
    }

    /// <summary>Moves a database's slots to another host limit; null means unlimited.</summary>
    internal static void Assign(Database database, HostLimit? hostLimit)
    {
        lock (s_lock)
        {
            if (ReferenceEquals(database.SharedHostLimit, hostLimit))
                return;
            for (var i = 0; i < database.HostSlotCount; i++)
                database.SharedHostLimit?._slots.Release(database);
            hostLimit?._slots.ForceAcquire(database, database.HostSlotCount);
            database.SharedHostLimit = hostLimit;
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
            ? pool.PoolSet.LimitQueue.CountReservedAhead(pool, kind, priority, hostLimit.TotalLimit, now)
            : default;
        HostLimit host;
        lock (s_lock)
        {
            // The guarantee is the database's, so its own waiting clients come before a pool's minimum there too.
            if (
                priority < SlotPriority.Additional
                && database.SharedHostLimit?._slots.IsWaiting(database, GetNowTicks(pool)) == true
            )
                reserved.SameDatabase = reserved.All;

            if (
                database.SharedHostLimit?._slots.TryAcquire(
                    database,
                    GetNowTicks(pool),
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
        lock (s_lock)
            return database.SharedHostLimit?._slots is { } slots
                && slots.GetCount(database) > slots.GetGuaranteedCount(database);
    }

    /// <summary>Acquires a slot regardless of the limit, because the server is already open.</summary>
    internal static void ForceAcquire(Database database)
    {
        lock (s_lock)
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
        IReadOnlyList<Database> waitingDatabases = [];
        lock (s_lock)
        {
            pool.Database.HostSlotCount--;
            if (pool.Database.SharedHostLimit is { } hostLimit)
            {
                hostLimit._slots.Release(pool.Database);
                waitingDatabases = hostLimit._slots.FindWaitingOwners(GetNowTicks(pool));
            }
        }

        if (waitingDatabases.Count > 0)
            pool.Reactors[0].Post(() => GrowWaitingPools(waitingDatabases));
    }

    /// <summary>
    /// The limits for a pool that adjusts its own size, reduced to the number of connections that the host can ever
    /// give it.
    /// </summary>
    internal static SizeBounds ClampBounds(Pool pool, SizeBounds bounds)
    {
        if (pool.Database.SharedHostLimit is not { } hostLimit)
            return bounds;
        int max;
        lock (s_lock)
            max = hostLimit._slots.GetMax(pool.Database);
        return bounds with { Max = Math.Max(bounds.Min, Math.Min(bounds.Max, max)) };
    }

    /// <summary>
    /// Called if the limit is reached and a client of the pool waits. Makes another pool close an idle server, or makes
    /// the database with the most connections close one at the end of its transaction. A pool's only server is the last
    /// choice, because its next request would need a login again.
    /// </summary>
    private void ReclaimSlot(Pool requester, ServerKind kind, SlotPriority priority)
    {
        var queue = requester.PoolSet.LimitQueue;
        var claimedAt = queue.GetClaimedAt(requester, kind);
        if (
            (kind == ServerKind.Shared && !requester.HasWaiters)
            || (priority == SlotPriority.FirstServer && claimedAt is null)
        )
            return;
        if (priority == SlotPriority.Background)
        {
            FindEvictionCandidates(requester, priority)
                .PoolWithUnusedServer?.TryEvictOldestIdle(TotalLimit.EvictionReason);
            return;
        }

        var now = GetNowTicks(requester);
        lock (s_lock)
            _slots.MarkWaiting(requester.Database, now);
        var candidates = FindEvictionCandidates(requester, priority);
        var canEvictAny =
            priority == SlotPriority.FirstServer
            && (
                !candidates.HasMultiServerPool
                || requester.Reactors[0].Clock.GetTimestamp() - claimedAt >= queue.GracePeriod
            );
        if ((candidates.PoolWithSpareServer ?? (canEvictAny ? candidates.AnyIdlePool : null)) is { } idlePool)
        {
            idlePool.TryEvictOldestIdle(TotalLimit.EvictionReason);
            return;
        }

        // A claim gets the next server that comes back, from whichever pool. A moment's wait is not worth a login.
        if (priority == SlotPriority.FirstServer || !requester.DemandHistory.IsStarved)
            return;
        Database? victim;
        lock (s_lock)
        {
            if (!_slots.TryFindVictim(requester.Database, now, out victim))
                return;
        }

        foreach (var pool in victim.ActivePools.GetActive().OrderByDescending(pool => pool.ServerDemand))
        {
            if (pool.WithLock(TryMarkForClose))
                return;
        }
    }

    private static void GrowWaitingPools(IReadOnlyList<Database> waitingDatabases)
    {
        foreach (var pool in waitingDatabases.SelectMany(database => database.ActivePools.GetActive()))
            pool.GrowForWaiters();
    }

    /// <summary>Finds idle servers in the pool's own database, and in those with more than their guarantee.</summary>
    private EvictionCandidates FindEvictionCandidates(Pool requester, SlotPriority priority)
    {
        Database[] databases;
        lock (s_lock)
            databases =
            [
                .. _slots.Owners.Where(database =>
                    database == requester.Database || _slots.GetCount(database) > _slots.GetGuaranteedCount(database)
                ),
            ];
        return new EvictionCandidates(
            databases.SelectMany(database => database.ActivePools.GetActive()),
            requester,
            hasServer: priority != SlotPriority.FirstServer
        );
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
        server?.MarkForClose(CloseReason.YieldedToOtherDatabase);
        return server is not null;
    }

    /// <summary>The time in ticks of a TimeSpan, whatever unit the clock uses.</summary>
    private static long GetNowTicks(Pool pool) => pool.Reactors[0].Clock.GetElapsedTime(0).Ticks;
}
