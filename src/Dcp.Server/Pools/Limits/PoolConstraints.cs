using Dcp.Server.Config;
using Dcp.Server.Targets;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Pools;

/// <summary>The conditions that a pool does not set itself: shared limits, pauses, and its minimum.</summary>
internal interface IPoolConstraints
{
    /// <summary>Clients get no server.</summary>
    bool IsPaused { get; }

    /// <summary>The number of servers that stay open when idle.</summary>
    int MinServers { get; }

    /// <summary>More servers are open than this node's share of the pool's size allows.</summary>
    bool IsClusterShareExceeded { get; }

    /// <inheritdoc cref="SlotHolder.IsContended"/>
    bool IsContended { get; }

    /// <summary>Acquires a slot for one more server. Returns null on success.</summary>
    /// <param name="isSpare">No client waits for the server.</param>
    SlotRejection? TryAcquire(ServerKind kind, bool isSpare);

    /// <summary>
    /// Decides whether an idle or returning server has to free its slot under a shared limit. Returns the reason; null
    /// if the server may stay. The caller closes it.
    /// </summary>
    CloseReason? TryYield(PooledServer server, bool hasWaiters, long now);

    /// <summary>Creates a server that is to be opened.</summary>
    /// <param name="reactorIndex">Index of its reactor.</param>
    /// <param name="client">The client that the server is dedicated to, or null.</param>
    PooledServer CreateServer(int reactorIndex, Waiter? client);
}

/// <summary>The reason why no further server may be opened now.</summary>
/// <param name="RetryDelay">Time until the next one may be opened, if that is known.</param>
internal readonly record struct SlotRejection(SlotObstacle Obstacle, TimeSpan RetryDelay = default)
{
    internal static SlotRejection SharedLimit => new(SlotObstacle.SharedLimit);
}

internal enum SlotObstacle
{
    /// <summary>The pool has this node's share of its size.</summary>
    ClusterShare,

    /// <summary>The pool has a claim, and is woken when it gets a slot.</summary>
    SharedLimit,

    ConnectRate,
}

/// <summary>The constraints of a running pool. Any thread.</summary>
internal sealed class PoolConstraints(Pool pool)
    : SlotHolder(pool.Database.ServerLimit, pool.User.ServerLimit),
        IPoolConstraints
{
    private int _sessionClientCount;

    /// <summary>The dispatcher's version when it last let a returning server stay. Under the pool's lock.</summary>
    private int _keptAtVersion;

    /// <summary>The last heartbeat or reload found no shared limit, so transactions need not look at them.</summary>
    private volatile bool _isUnlimited;

    internal Pool Pool => pool;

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
        pool.Settings is { PoolSize: > 0, PoolMode: not PoolMode.Session } ? Volatile.Read(ref _sessionClientCount) : 0;

    /// <summary>The number of all servers that are allowed beyond the pool's size.</summary>
    internal int ExtraCount => OverflowCount + LeftoverSessionCount;

    /// <summary>The number of slots under the shared limits that the pool holds for old processes' servers.</summary>
    internal int OldSlotCount { get; private set; }

    /// <summary>The part of the pool's size that old processes use.</summary>
    internal int OldSizeCount { get; private set; }

    /// <summary>The servers that terminations hold while they wait for another one.</summary>
    internal ConnectionLimit HeldWhileWaiting { get; } = new(0);

    /// <summary>The limits that the pool shares with others, as far as they are set.</summary>
    internal IEnumerable<ServerLimit> SharedLimits =>
        new[] { DatabaseLimit, UserLimit, HostLimit }.OfType<ServerLimit>().Where(limit => limit.Max > 0);

    /// <summary>The limit at which the pool waits for a further server, or null.</summary>
    internal ServerLimit? RefusingLimit => FindClaim(ServerKind.Shared)?.Limit;

    internal override ServerLimit? HostLimit => pool.Database.SharedHostLimit?.TotalLimit;

    internal override bool IsBackground => pool.Settings.QualityOfService == QualityOfService.Background;

    internal override bool IsSessionPooling => pool.Settings.PoolMode == PoolMode.Session;

    internal override bool HasClients => pool.ClientCount > 0;

    internal override bool IsOnlyForAuthQuery =>
        !HasClients && pool.User.Name == pool.Settings.GetAuthUser(pool.Database.Config);

    internal override bool HasHostRoom => Pools.HostLimit.HasRoom(pool.Database);

    internal override long LastResponseAt => pool.LastResponseAt;

    private SlotDispatcher Dispatcher => pool.PoolSet.SlotDispatcher;

    /// <summary>For <see cref="OldServerSlots"/>, under its lock.</summary>
    internal void SetOldCounts(int slotCount, int sizeCount)
    {
        OldSizeCount = sizeCount;
        for (; OldSlotCount < slotCount; OldSlotCount++)
            Dispatcher.ForceAcquire(this, kind: null);
        for (; OldSlotCount > slotCount; OldSlotCount--)
            Dispatcher.Release(this, kind: null);
    }

    internal void CountClients(PoolMode mode, int change)
    {
        if (mode == PoolMode.Session)
            Interlocked.Add(ref _sessionClientCount, change);
    }

    public bool IsPaused => pool.Database.IsPaused || pool.PoolSet.IsAllPaused;

    public int MinServers =>
        pool.PoolSet.IsHandingOver ? 0
        : pool.HasForcedUser || pool.ClientCount > 0 ? Math.Max(0, pool.Settings.MinServers - OldSizeCount)
        : 0;

    public bool IsClusterShareExceeded => pool.HasClusterLimits && pool.ClusterShare.IsExceeded;

    public SlotRejection? TryAcquire(ServerKind kind, bool isSpare)
    {
        // Connections that listen do not count towards the pool's size, and so not towards this node's share of it.
        if (kind != ServerKind.Listening && !pool.ClusterShare.TryAcquire())
            return new SlotRejection(SlotObstacle.ClusterShare);
        var rejection = Dispatcher.TryAcquire(this, kind, isSpare);
        if (rejection is not null)
            ReleaseClusterShare(kind);
        return rejection;
    }

    public CloseReason? TryYield(PooledServer server, bool hasWaiters, long now) =>
        !_isUnlimited && (IsContended || IsAnyLimitExceeded) ? Offer(server, hasWaiters, now) : null;

    public PooledServer CreateServer(int reactorIndex, Waiter? client) =>
        client is not null
            ? new ServerConnection(pool, client.Reactor)
            {
                DedicatedStartupParameters = client.DedicatedStartupParameters,
                Kind = client.Kind,
                RequiredEndPoint = client.ListenEndPoint,
            }
            : new ServerConnection(pool, pool.Reactors[reactorIndex]);

    /// <inheritdoc cref="SlotDispatcher.ForceAcquire"/>
    internal void ForceAcquire(ServerKind kind)
    {
        if (kind != ServerKind.Listening)
            pool.ClusterShare.ForceAcquire();
        Dispatcher.ForceAcquire(this, kind);
    }

    /// <inheritdoc cref="SlotDispatcher.Release"/>
    internal void Release(ServerKind kind)
    {
        ReleaseClusterShare(kind);
        Dispatcher.Release(this, kind);
    }

    /// <summary>A shared server that begins to listen keeps its slot under the limits, but leaves the size.</summary>
    internal void OnConvertedToListening()
    {
        pool.ClusterShare.Release();
        Dispatcher.ConvertToListening(this);
    }

    /// <summary>Reports the pool's pins and any stall, and closes its idle servers above a lowered limit.</summary>
    internal void ApplyLimits()
    {
        if (DatabaseLimit.Max == 0 && UserLimit.Max == 0 && HostLimit is null)
        {
            _isUnlimited = true;
            return;
        }

        var retainedCount = pool.CountServers(static server => server is { Kind: ServerKind.Shared, IsRetained: true });
        Dispatcher.SetRetainedCount(this, retainedCount);
        var stalledCount = IsContended ? pool.CountStalledClients() : 0;
        IsStalledByIdleSessions = stalledCount > 0 && pool.HasIdleSession();
        StalledCount = stalledCount;
        _isUnlimited = false;
        if (IsAnyLimitExceeded)
            pool.OfferIdleServers();
    }

    /// <summary>Null if server_connect_rate allows a login now. Otherwise the time until then.</summary>
    internal TimeSpan? TryPassConnectRate() =>
        pool.Database.ConnectRateLimiter.TryAcquire(pool.Settings.ServerConnectRate, pool.Reactors[0]);

    internal override bool NeedsServer(ServerKind kind) => pool.NeedsServer(kind);

    internal override bool CanPassHostSlot(SlotHolder other) =>
        ((PoolConstraints)other).Pool.Database == pool.Database || Pools.HostLimit.IsAboveGuarantee(pool.Database);

    private protected override void AcquireHostSlot() => Pools.HostLimit.Acquire(pool.Database);

    private protected override void ReleaseHostSlot() => Pools.HostLimit.Release(pool.Database);

    /// <summary>Kept apart from <see cref="TryYield"/>, which every transaction calls.</summary>
    private CloseReason? Offer(PooledServer server, bool hasWaiters, long now)
    {
        var isReturning = server.State != ServerState.Idle;
        var version = Dispatcher.Version;
        if (isReturning && !IsAnyLimitExceeded && (version == _keptAtVersion || IsOpenedForClient(server, now)))
            return null;

        SlotOffer offer = new(this, isReturning ? now : server.IdleSince)
        {
            ConnectedAt = server.ConnectedAt,
            HasWaiters = hasWaiters,
            LendingCost = pool.Reactors[0]
                .ToClockTicks(2 * RoundTrip.PerLogin * (server.TargetState?.RoundTrip.Value ?? default)),
        };
        var reason = Dispatcher.TryYield(offer, now);
        if (isReturning && reason is null)
            _keptAtVersion = version;
        return reason;
    }

    /// <summary>A new server first serves a query, unless it becomes idle or its pool has only logins.</summary>
    private bool IsOpenedForClient(PooledServer server, long now) =>
        !server.HasServed && pool.Reactors[0].Elapsed(server.ConnectedAt, now) < SlotScheduler.Turn;

    private void ReleaseClusterShare(ServerKind kind)
    {
        if (kind != ServerKind.Listening)
            pool.ClusterShare.Release();
    }
}
