namespace Dcp.Server.Pools;

/// <summary>The conditions that a pool does not set itself: shared limits, pauses, and its minimum.</summary>
internal interface IPoolConstraints
{
    /// <summary>Clients get no server.</summary>
    bool IsPaused { get; }

    /// <summary>The number of servers that stay open when idle.</summary>
    int MinServers { get; }

    /// <summary>More servers are open than a limit shared by all nodes, processes or databases allows.</summary>
    bool IsLimitExceeded { get; }

    /// <summary>Acquires a slot for one more server. Returns null on success.</summary>
    SlotRejection? TryAcquire(ServerKind kind, SlotPriority priority);

    /// <summary>
    /// Decides whether a server that came back has to free a slot for another pool. Returns the limit that they share;
    /// null if the server may stay. The caller closes it.
    /// </summary>
    /// <param name="isOnlyServer">The pool has no other server.</param>
    ConnectionLimit? TryYield(PooledServer server, bool isOnlyServer, bool hasWaiters, long now);

    /// <summary>Creates a server that is to be opened.</summary>
    /// <param name="reactorIndex">Index of its reactor.</param>
    /// <param name="client">The client that the server is dedicated to, or null.</param>
    PooledServer CreateServer(int reactorIndex, Waiter? client);
}

/// <summary>The urgency of a new server, which decides between pools at a shared limit.</summary>
internal enum SlotPriority : byte
{
    /// <summary>No client waits for it.</summary>
    Spare,

    /// <summary>
    /// As <see cref="Additional"/>, for a pool in the background. It gets slots that no other pool wants.
    /// </summary>
    Background,

    /// <summary>Clients wait, and the pool has other servers for them.</summary>
    Additional,

    /// <summary>
    /// Clients wait, and the pool has no server for them. It makes a claim: see <see cref="SharedLimitQueue"/>.
    /// </summary>
    FirstServer,
}

/// <summary>The reason why no further server may be opened now.</summary>
/// <param name="Limit">The limit that is reached; null if servers are opened too fast.</param>
/// <param name="RetryDelay">Time until the next one may be opened.</param>
internal readonly record struct SlotRejection(ConnectionLimit? Limit, TimeSpan RetryDelay);

/// <summary>The constraints of a running pool. Any thread.</summary>
internal sealed class PoolConstraints(Pool pool) : IPoolConstraints
{
    private int _sessionClientCount;

    /// <summary>The pool's recent demand for slots under shared limits.</summary>
    internal SlotDemandHistory DemandHistory { get; } = new(pool.PoolSet.LimitQueue);

    /// <summary>The number of servers allowed beyond the pool's size (pinned_overflow). On the first reactor.</summary>
    internal int OverflowCount
    {
        get => pool.Settings.PoolSize > 0 ? field : 0;
        set;
    }

    /// <summary>
    /// The number of servers beyond the pool's size for clients that are still in session pooling after the pool has
    /// left it.
    /// </summary>
    internal int LeftoverSessionCount =>
        pool.Settings is { PoolSize: > 0, PoolMode: not Config.PoolMode.Session }
            ? Volatile.Read(ref _sessionClientCount)
            : 0;

    /// <summary>The number of all servers that are allowed beyond the pool's size.</summary>
    internal int ExtraCount => OverflowCount + LeftoverSessionCount;

    /// <summary>The number of slots under the shared limits that the pool holds for old processes' servers.</summary>
    internal int OldSlotCount { get; private set; }

    /// <summary>The part of the pool's size that old processes use.</summary>
    internal int OldSizeCount { get; private set; }

    /// <summary>The limits that the pool shares with others, as far as they are set.</summary>
    internal IEnumerable<ConnectionLimit> SharedLimits =>
        new[] { pool.Database.ServerLimit, pool.User.ServerLimit, pool.Database.SharedHostLimit?.TotalLimit }
            .OfType<ConnectionLimit>()
            .Where(limit => limit.Max > 0);

    /// <summary>For <see cref="OldServerSlots"/>, under its lock.</summary>
    internal void SetOldCounts(int slotCount, int sizeCount)
    {
        OldSizeCount = sizeCount;
        for (; OldSlotCount < slotCount; OldSlotCount++)
            ForceAcquire();
        for (; OldSlotCount > slotCount; OldSlotCount--)
        {
            ReleaseLocal(ServerKind.Shared);
            HostLimit.Release(pool);
        }
    }

    internal void CountClients(Config.PoolMode mode, int change)
    {
        if (mode == Config.PoolMode.Session)
            Interlocked.Add(ref _sessionClientCount, change);
    }

    public bool IsPaused => pool.Database.IsPaused || pool.PoolSet.IsAllPaused;

    public int MinServers =>
        pool.PoolSet.IsHandingOver ? 0
        : pool.HasForcedUser || pool.ClientCount > 0 ? Math.Max(0, pool.Settings.MinServers - OldSizeCount)
        : 0;

    public bool IsLimitExceeded =>
        (pool.HasClusterLimits && (pool.ClusterShare.IsExceeded || pool.Database.ServerLimit.IsExceeded))
        || pool.Database.SharedHostLimit is { TotalLimit.IsExceeded: true }
        || (
            pool.PoolSet.OldServerSlots is not null
            && (pool.Database.ServerLimit.IsExceeded || pool.User.ServerLimit.IsExceeded)
        );

    public SlotRejection? TryAcquire(ServerKind kind, SlotPriority priority)
    {
        MarkActive();
        if (priority == SlotPriority.Additional && pool.IsBackground)
            priority = SlotPriority.Background;
        var (limitQueue, now) = (pool.PoolSet.LimitQueue, pool.Reactors[0].Clock.GetTimestamp());
        var rejection = TryAcquireLocal(kind, priority, now);
        if (rejection is null && HostLimit.TryAcquire(pool, kind, priority, now) is { } hostLimit)
        {
            ReleaseLocal(kind);
            rejection = new SlotRejection(hostLimit, TimeSpan.Zero);
        }

        var sharedLimit = rejection?.Limit == pool.ClusterShare ? null : rejection?.Limit;
        if (priority >= SlotPriority.Additional && sharedLimit is not null)
        {
            sharedLimit.MarkContended(until: now + limitQueue.TimeSlice);
            DemandHistory.OnRejected(now);
        }

        if (priority != SlotPriority.FirstServer)
            return rejection;
        DemandHistory.OnFirstServerNeeded(now);
        if (rejection is null)
            limitQueue.Remove(pool, kind);
        else
            limitQueue.AddOrRenew(pool, kind, sharedLimit, now);
        return rejection;
    }

    public ConnectionLimit? TryYield(PooledServer server, bool isOnlyServer, bool hasWaiters, long now) =>
        (pool.PoolSet.LimitQueue.HasClaims ? YieldToClaim(server, isOnlyServer, hasWaiters, now) : null)
        ?? (pool.IsBackground && !isOnlyServer ? YieldToForeground(now) : null);

    /// <summary>
    /// Acquires a slot under the limits of the pool, its database and its user. Returns null on success.
    /// </summary>
    private SlotRejection? TryAcquireLocal(ServerKind kind, SlotPriority priority, long now)
    {
        // Connections that listen do not count towards the pool's size, and so not towards this node's share of it.
        if (kind != ServerKind.Listening && !pool.ClusterShare.TryAcquire())
            return new SlotRejection(pool.ClusterShare, TimeSpan.Zero);
        if (!TryAcquire(pool.Database.ServerLimit, kind, priority, now))
        {
            ReleaseClusterShare(kind);
            return new SlotRejection(pool.Database.ServerLimit, TimeSpan.Zero);
        }

        if (!TryAcquire(pool.User.ServerLimit, kind, priority, now))
        {
            pool.Database.ServerLimit.Release();
            ReleaseClusterShare(kind);
            return new SlotRejection(pool.User.ServerLimit, TimeSpan.Zero);
        }

        if (
            pool.Database.ConnectRateLimiter.TryAcquire(pool.Settings.ServerConnectRate, pool.Reactors[0])
            is not { } retryDelay
        )
            return null;
        ReleaseLocal(kind);
        return new SlotRejection(null, retryDelay);
    }

    public PooledServer CreateServer(int reactorIndex, Waiter? client) =>
        client is not null
            ? new ServerConnection(pool, client.Reactor)
            {
                DedicatedStartupParameters = client.DedicatedStartupParameters,
                Kind = client.Kind,
                RequiredEndPoint = client.ListenEndPoint,
            }
            : new ServerConnection(pool, pool.Reactors[reactorIndex]);

    /// <summary>Acquires a slot even above the limits, because the server is already open.</summary>
    internal void ForceAcquire()
    {
        MarkActive();
        HostLimit.ForceAcquire(pool.Database);
        _ = pool.ClusterShare.TryAcquire(0);
        _ = pool.Database.ServerLimit.TryAcquire(0);
        _ = pool.User.ServerLimit.TryAcquire(0);
    }

    /// <summary>Frees the slot of a closed server.</summary>
    internal void Release(ServerKind kind)
    {
        DemandHistory.OnServerClosed(pool.Reactors[0].Clock.GetTimestamp());
        ReleaseLocal(kind);
        HostLimit.Release(pool);
    }

    /// <summary>Clients wait for a slot under a limit that applies to this pool.</summary>
    internal bool IsAnyLimitContended(long now) =>
        pool.Database.ServerLimit.IsContended(now)
        || pool.User.ServerLimit.IsContended(now)
        || pool.Database.SharedHostLimit?.TotalLimit.IsContended(now) == true;

    /// <summary>Kept apart from <see cref="TryYield"/>, which every transaction calls.</summary>
    private ConnectionLimit? YieldToClaim(PooledServer server, bool isOnlyServer, bool hasWaiters, long now)
    {
        var (limitQueue, database) = (pool.PoolSet.LimitQueue, pool.Database);
        if (!IsAnyLimitContended(now))
            return null;
        var isInTimeSlice = now - server.ConnectedAt < limitQueue.TimeSlice;
        if (isInTimeSlice && (!server.HasServed || (isOnlyServer && (hasWaiters || DemandHistory.IsBusy))))
            return null;
        return limitQueue.TryYieldToClaim(
            pool,
            HostLimit.IsAboveGuarantee(database),
            claimedBefore: isOnlyServer ? now - limitQueue.GracePeriod : long.MaxValue
        );
    }

    /// <summary>A limit that is reached while clients of another pool wait for a slot, or null.</summary>
    private ConnectionLimit? YieldToForeground(long now)
    {
        var database = pool.Database;
        return IsFullAndContended(database.ServerLimit) ? database.ServerLimit
            : IsFullAndContended(pool.User.ServerLimit) ? pool.User.ServerLimit
            : database.SharedHostLimit is { } hostLimit
            && hostLimit.TotalLimit.IsContended(now)
            && hostLimit.IsFull
            && HostLimit.IsAboveGuarantee(database)
                ? hostLimit.TotalLimit
            : null;

        bool IsFullAndContended(ConnectionLimit limit) =>
            limit.IsContended(now) && limit.Max > 0 && limit.Count >= limit.Max;
    }

    /// <summary>Acquires a slot under a limit of the database or the user, unless it is reserved.</summary>
    private bool TryAcquire(ConnectionLimit limit, ServerKind kind, SlotPriority priority, long now)
    {
        var max = limit.Max;
        var (reservedCount, _) = pool.PoolSet.LimitQueue.CountReservedAhead(pool, kind, priority, limit, now);
        return reservedCount == 0 ? limit.TryAcquire() : reservedCount < max && limit.TryAcquire(max - reservedCount);
    }

    private void ReleaseLocal(ServerKind kind)
    {
        pool.User.ServerLimit.Release();
        pool.Database.ServerLimit.Release();
        ReleaseClusterShare(kind);
    }

    private void MarkActive()
    {
        pool.Database.ActivePools.Add(pool);
        pool.User.ActivePools.Add(pool);
    }

    private void ReleaseClusterShare(ServerKind kind)
    {
        if (kind != ServerKind.Listening)
            pool.ClusterShare.Release();
    }
}

/// <summary>
/// The recent requests of a pool at shared limits. They tell steady demand from a single request, which keeps the
/// number of reconnects low. Times are timestamps of the clock. Any thread: a stale value costs one reconnect at most.
/// </summary>
internal sealed class SlotDemandHistory(SharedLimitQueue limitQueue)
{
    private const long Never = long.MinValue / 2;

    private long _serverClosedAt = Never;
    private int _quickReopenCount;
    private long _rejectedSince = Never;
    private long _lastRejectedAt = Never;

    /// <summary>
    /// The pool has repeatedly needed a server soon after its last one was closed. It keeps the next server for a whole
    /// time slice, even between two requests.
    /// </summary>
    internal bool IsBusy => _quickReopenCount >= 2;

    /// <summary>The pool has been rejected again and again for a while.</summary>
    internal bool IsStarved => _lastRejectedAt - _rejectedSince >= limitQueue.GracePeriod;

    internal void OnServerClosed(long now) => _serverClosedAt = now;

    /// <summary>Records that the pool has no server and needs one.</summary>
    internal void OnFirstServerNeeded(long now)
    {
        if (_serverClosedAt != Never)
            _quickReopenCount = now - _serverClosedAt < limitQueue.TimeSlice ? Math.Min(_quickReopenCount + 1, 2) : 0;
        _serverClosedAt = Never;
    }

    /// <summary>Records a rejection. A pool with waiting clients asks at least three times a second.</summary>
    internal void OnRejected(long now)
    {
        if (now - _lastRejectedAt > limitQueue.TimeSlice / 2)
            _rejectedSince = now;
        _lastRejectedAt = now;
    }
}
