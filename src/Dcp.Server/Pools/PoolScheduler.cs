using Dcp.Server.Config;
using Dcp.Server.Targets;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Pools;

/// <summary>
/// Decides for a pool which client gets which server, and when a server is opened, checked or closed. Events go in, a
/// decision with its reason comes out, and the pool carries it out. It has no clock, no IO and no threads: the caller
/// passes the time (a timestamp) and holds the pool's lock.
/// </summary>
/// <remarks>
/// No state is kept twice: the number of servers in a state is the length of its list. Servers are closed in two steps,
/// because they count until they are gone. A server that is to be closed is in use until <see cref="TryMarkClosed"/>.
/// </remarks>
internal sealed partial class PoolScheduler
{
    private readonly IPoolConstraints _constraints;
    private readonly PoolTime _time;
    private readonly int _reactorCount;
    private readonly LoginBackoff _loginBackoff;
    private readonly WaitQueue _queue;
    private readonly PoolServers _servers;
    private readonly TaintMatcher _matcher;
    private PoolerSettings _settings;
    private ServerLifetimePolicy _lifetimePolicy;

    /// <summary>Maximum number of servers in use at a time, if the size is automatic; otherwise 0.</summary>
    private int _maxInUse;

    /// <summary>Maximum number of open servers, without the reserve; 0 for none.</summary>
    private int _maxOpen;

    /// <summary>Number of servers that are allowed beyond the size. Negative while old processes use a part.</summary>
    private int _extraCount;

    private long _nextIdleSequence;

    /// <summary>The earliest time to open a server for min_pool_size. Waiting clients have their own backoff.</summary>
    private long _nextMinPoolOpenAt = long.MinValue;

    /// <summary>Number of servers to open in place of those closed for rebalancing.</summary>
    private int _pendingReplacementCount;

    /// <summary>A timer will retry opening servers when the rate limit allows it.</summary>
    private bool _isRetryScheduled;

    internal PoolScheduler(int reactorCount, PoolTime time, PoolerSettings settings, IPoolConstraints constraints)
    {
        _reactorCount = reactorCount;
        _time = time;
        _constraints = constraints;
        _loginBackoff = new LoginBackoff(time);
        _queue = new WaitQueue(reactorCount);
        Overload = new OverloadController(_queue, time);
        _servers = new PoolServers(reactorCount);
        _matcher = new TaintMatcher(Shared, _queue, _loginBackoff, time);
        Idle = new IdleServerSelector(Shared, _matcher, constraints);
        _settings = settings;
        Settings = settings;
        if (settings.AutoSizeBounds is { } bounds)
            SetAutoSize(bounds.InitialSize, bounds.InitialSize);
    }

    internal PoolerSettings Settings
    {
        get => _settings;
        set
        {
            _settings = value;
            _lifetimePolicy.Configure(value, _time);
            Overload.CanShed = value.LoadShedding;
            _loginBackoff.Settings = value;
            Idle.Configure(value, _time);
            if (_maxInUse == 0)
                _maxOpen = Adjust(value.PoolSize);
        }
    }

    /// <summary>Applies the current size of an auto-sized pool; 0 if the size is fixed.</summary>
    /// <param name="size">Maximum number of servers in use.</param>
    /// <param name="maxOpen">Maximum number of open servers. It covers all probed sizes, so that probing opens and
    /// closes no server.</param>
    internal void SetAutoSize(int size, int maxOpen, int extraCount = 0)
    {
        _extraCount = extraCount;
        (_maxInUse, _maxOpen) = (Adjust(size), Adjust(size > 0 ? maxOpen : _settings.PoolSize));
    }

    private int Adjust(int limit) => limit == 0 ? 0 : Math.Max(1, limit + _extraCount);

    /// <summary>The number of waiting clients, including those that want a server of their own.</summary>
    internal int WaitingCount => _queue.SharedCount + _queue.Count(ServerKind.Dedicated);

    internal OverloadController Overload { get; }

    internal IdleServerSelector Idle { get; }

    internal bool HasWaiters => _queue.SharedCount > 0;

    /// <summary>The error of the last login to the database; null if it succeeded.</summary>
    internal PoolError? LoginFailure => _loginBackoff.LastError;

    /// <summary>The time of the last request that the database has answered, unless a server failed since.</summary>
    internal long LastResponseAt { get; private set; } = long.MinValue;

    /// <summary>The pool has no server and no waiting client.</summary>
    internal bool IsUnused =>
        WaitingCount == 0 && ListeningServers.Count + DetachedServers.Count == 0 && !Servers.Any();

    internal long? OldestWaitSince =>
        (_queue.First(ServerKind.Shared) ?? _queue.First(ServerKind.Dedicated))?.WaitingSince;

    internal PooledServer? OldestIdle => Shared.PeekIdle(oldest: true);

    /// <summary>The time at which <see cref="OnHeartbeat"/> first saw neither client nor server.</summary>
    internal long? UnusedSince { get; private set; }

    /// <summary>The number of servers that clients use, or would use if there were more.</summary>
    internal int ServerDemand
    {
        get
        {
            var usedCount = Servers.Count() - CountInState(ServerState.Idle);
            return Math.Max(usedCount, usedCount - CountInState(ServerState.New) + WaitingCount);
        }
    }

    /// <summary>All servers except those that listen: first the shared ones, in the order of opening.</summary>
    internal IEnumerable<PooledServer> Servers => _servers.All;

    internal IReadOnlyList<PooledServer> ListeningServers => _servers[ServerKind.Listening].All;

    internal IEnumerable<PooledServer> GetBusyServers(TargetState target) => _servers.GetBusy(target);

    internal List<PooledServer> DetachedServers => _servers.Detached;

    /// <summary>The number of <see cref="Servers"/> in this state.</summary>
    internal int CountInState(ServerState state) => _servers.CountInState(state);

    private int OpenCount => _servers.OpenCount;

    private ServerLists Shared => _servers.Shared;

    internal int InUseCount => OpenCount - Shared.IdleCount;

    private bool IsAtMaxOpen => _maxOpen > 0 && OpenCount >= _maxOpen;

    /// <summary>An automatic size has no reserve.</summary>
    private int ReserveSize => _maxInUse > 0 ? 0 : _settings.ReserveServers;

    /// <summary>All servers that may be in use at a time are in use, or about to be.</summary>
    private bool IsAtMaxInUse => _maxInUse > 0 && InUseCount >= _maxInUse;

    /// <summary>No idle server can be used and none opened: the usual state when clients wait.</summary>
    private bool IsSaturated =>
        (Shared.IdleCount == 0 || IsAtMaxInUse)
        && _maxOpen > 0
        && OpenCount >= _maxOpen + ReserveSize
        && _queue.HasOnlyShared;

    /// <summary>More clients wait than servers are being opened. It only reads numbers, and needs no lock.</summary>
    internal bool NeedsServer(ServerKind kind) =>
        _queue.Count(kind) > (kind == ServerKind.Shared ? Shared.CountInState(ServerState.New) : 0);

    /// <summary>Gives a client that wants a server an idle one, or lets it wait.</summary>
    internal PoolDecision Acquire(Waiter client, long now)
    {
        client.BeginWait(now);
        if (client.Kind == ServerKind.Shared)
        {
            if (
                !HasWaiters
                && !_constraints.IsPaused
                && !IsAtMaxInUse
                && Idle.Find(client, now) is { } server
                && !Idle.IsStale(server, client, now)
            )
                return Assign(server, client, now);
            if (
                client.IsInLogin
                && !_loginBackoff.IsUnavailable
                && _loginBackoff.IsBackingOff(now)
                && !_servers.HasLiveServer
            )
            {
                client.Failure = _loginBackoff.CreateCachedError();
                return new PoolDecision(PoolAction.Fail, PoolReason.LoginBackoff, Client: client);
            }
        }

        if (client.IsFinishingLogin && IsSaturated)
            _queue.AddFirst(client);
        else
            _queue.Add(client);
        // In a busy pool, there is no need to check everything else for each new client.
        return IsSaturated ? PoolDecision.Wait(PoolReason.Full) : DecideNext(now, includeMinPoolSize: false);
    }

    /// <summary>
    /// Removes a client from the queue. False if it is not there: a server may be on its way to it, or has arrived.
    /// </summary>
    internal bool RemoveWaiter(Waiter client) => _queue.Remove(client);

    /// <summary>Puts a client back at the head of the queue, because the server for it has failed it.</summary>
    internal void Requeue(Waiter client) => _queue.Requeue(client);

    /// <inheritdoc cref="WaitQueue.TakeFollowers"/>
    internal void TakeFollowers(IReadPipeline pipeline, int reactorIndex, long now)
    {
        if (!_constraints.IsPaused && now < Idle.OverdueAt)
            _queue.TakeFollowers(pipeline, reactorIndex, (Shared.Count, InUseCount), now);
    }

    /// <summary>Removes the clients that can use any server from the queue, or only those in login.</summary>
    internal IReadOnlyList<Waiter> RemoveWaiters(bool onlyInLogin) => _queue.RemoveAll(onlyInLogin);

    /// <summary>
    /// Decides about a server that came back, in sync and clean. It goes to the next client in the queue, becomes
    /// idle, or is closed if it is too old, not wanted or surplus.
    /// </summary>
    /// <param name="reactorIndex">Index of the server's reactor.</param>
    internal PoolDecision Release(PooledServer server, int reactorIndex, long now)
    {
        if (HasWaiters)
            Overload.OnServerReturned(server, InUseCount, now);
        server.OnReturned();
        if (server.PendingCancelCount > 0)
        {
            SetState(server, ServerState.BeingCanceled);
            return PoolDecision.Wait("a cancel request is under way");
        }

        if (server.Kind != ServerKind.Shared)
            return PoolDecision.Close(server, CloseReason.ClientLeft);
        if (!server.IsUsable)
            return PoolDecision.Close(server, CloseReason.ServerClosed);
        LastResponseAt = Math.Max(LastResponseAt, server.QuietSince);
        if (_constraints.IsClusterShareExceeded)
            return PoolDecision.Close(server, CloseReason.AboveLimitShare);
        if ((GetCloseReason(server, now) ?? _constraints.TryYield(server, HasWaiters, now)) is { } reason)
            return PoolDecision.Close(server, reason);
        var canAssign = HasWaiters && (_maxInUse == 0 || InUseCount <= _maxInUse);
        var nextWaiter = canAssign ? _queue.Choose(reactorIndex, (Shared.Count, InUseCount), now) : null;
        if (nextWaiter is { Tolerations: not null })
        {
            nextWaiter = _matcher.Choose(server, nextWaiter, now);
            if (server.CloseReason is { } replacement)
                return PoolDecision.Close(server, replacement);
        }

        if (!_queue.HasOnlyShared && ShouldEvictForDedicated(nextWaiter))
        {
            server.MarkForClose(CloseReason.EvictedForPoolSize);
            return PoolDecision.Close(server, CloseReason.EvictedForPoolSize);
        }

        if (nextWaiter is not null)
        {
            _queue.Remove(nextWaiter);
            return Assign(server, nextWaiter, now);
        }

        server.OnIdle(now, reactorIndex, _nextIdleSequence++);
        SetState(server, ServerState.Idle);
        return new PoolDecision(
            PoolAction.MakeIdle,
            canAssign ? PoolReason.FitsNoWaiter : PoolReason.NoWaiters,
            server
        );
    }

    /// <summary>
    /// Decides the next step for waiting clients and for min_pool_size. The pool calls this again after each step,
    /// until there is none.
    /// </summary>
    internal PoolDecision DecideNext(long now, bool includeMinPoolSize)
    {
        if (_constraints.IsPaused)
            return PoolDecision.Wait(PoolReason.Paused);
        var hasIdle = Shared.IdleCount > 0 && !IsAtMaxInUse;
        if (hasIdle && _queue.First(ServerKind.Shared) is { } firstWaiter && UseIdle(firstWaiter, now) is { } use)
            return use;

        var blocker = PoolDecision.Wait(PoolReason.NoWaiters);
        for (var client = _queue.NextHeadAfter(null); client is not null; client = _queue.NextHeadAfter(client))
        {
            var decision = OpenFor(client, now);
            if (decision.Action == PoolAction.Open)
                return decision;
            if (client is { Kind: ServerKind.Shared, Tolerations: not null } && _matcher.TryReject(client, now))
                return new PoolDecision(PoolAction.Fail, PoolReason.LoginBackoff, Client: client);
            if (hasIdle && client is { Kind: ServerKind.Shared, Tolerations: not null })
            {
                var isFull =
                    decision.Reason is PoolReason.Full or PoolReason.SharedLimitReached || _loginBackoff.IsFull;
                if (_matcher.Claim(client, isFull, now) is { } claimed)
                    return claimed.CloseReason is { } reason
                        ? CloseIdle(claimed, reason)
                        : DecideNext(now, includeMinPoolSize);
                decision = TaintMatcher.WithRetry(decision);
            }

            if (!blocker.IsResolvable)
                blocker = decision;
        }

        if (includeMinPoolSize && !blocker.IsResolvable)
            blocker = OpenForMinPoolSize(now);
        return blocker.IsResolvable ? ResolveBlocker(blocker) : blocker;
    }

    /// <summary>Records that a decision's retry delay is over, so that the limit is checked again.</summary>
    internal void OnRetryDelayElapsed() => _isRetryScheduled = false;

    /// <summary>Records that a new server has logged in.</summary>
    internal void OnLoggedIn(PooledServer server, TimeSpan? roundTrip = null)
    {
        if (server.Kind == ServerKind.Shared)
            _loginBackoff.OnSuccess(roundTrip);
        SetState(server, ServerState.Active);
    }

    /// <summary>
    /// Decides after a failed login. The decision has the time until the next attempt. Waiting clients get the error,
    /// unless another server may serve them, or the database is unreachable and may come back.
    /// </summary>
    internal PoolDecision OnLoginFailed(ServerLoginFailure failure, TimeSpan maxDelay, long now)
    {
        LastResponseAt = long.MinValue;
        var retryDelay = _loginBackoff.OnFailure(failure, maxDelay, now);
        var shouldFail = !_servers.HasLiveServer && _loginBackoff.TryReportToWaiters(failure, now);
        return new PoolDecision(shouldFail ? PoolAction.Fail : PoolAction.Wait, PoolReason.LoginBackoff)
        {
            RetryDelay = retryDelay,
        };
    }

    /// <summary>Forgets failed logins, because the host or login has changed.</summary>
    internal void ClearLoginFailure() => _loginBackoff.Reset();

    /// <summary>Records that dcp runs an internal query on the server before returning it to the pool.</summary>
    internal void MarkTesting(PooledServer server) => SetState(server, ServerState.Tested);

    /// <summary>Removes a server that is gone. False if it was already removed.</summary>
    /// <param name="isLost">The connection has broken, so the database may be down.</param>
    internal bool TryMarkClosed(PooledServer server, bool isLost = false)
    {
        if (server.State == ServerState.Closed)
            return false;
        if (isLost)
            LastResponseAt = long.MinValue;
        if (server.CloseReason == CloseReason.Rebalanced)
            _pendingReplacementCount++;
        SetState(server, ServerState.Closed);
        return true;
    }

    /// <summary>Adds a server from another process, as in use by a client.</summary>
    internal void Adopt(PooledServer server)
    {
        _loginBackoff.OnSuccess();
        _servers[server.Kind].Add(server);
        SetState(server, ServerState.Active);
    }

    /// <summary>Records that the pool is about to be used.</summary>
    internal void Touch() => UnusedSince = null;

    /// <summary>Assigns or checks an idle server, for this client or else for one that it fits.</summary>
    private PoolDecision? UseIdle(Waiter client, long now)
    {
        if (Idle.TryBeginProbe(client) is { } probe)
            return probe;
        if (Idle.Find(client, now) is not { } server)
            return _matcher.FindWaiterForIdle(now) is { } other ? UseIdle(other, now) : null;
        if (!Idle.IsStale(server, client, now))
        {
            _queue.Remove(client);
            return Assign(server, client, now);
        }

        return _queue.SharedCount <= _servers.CountBeingChecked()
            ? null
            : Idle.BeginCheck(server, "it was idle for long");
    }

    private PoolDecision Assign(PooledServer server, Waiter client, long now)
    {
        if (server.State != ServerState.Active)
            SetState(server, ServerState.Active);
        if (client.Tolerations is { } tolerations)
            _matcher.OnAssigned(server, tolerations, now);
        server.OnLeased(client.HasGivenUp ? null : now);
        client.IsAssigned = true;
        return new PoolDecision(PoolAction.Assign, PoolReason.ServerAvailable, server, client);
    }

    /// <summary>
    /// The slot of a returned server is needed by a client that wants a server of its own, and has waited longer than
    /// <paramref name="nextWaiter"/>.
    /// </summary>
    private bool ShouldEvictForDedicated(Waiter? nextWaiter) =>
        IsAtMaxOpen
        && _queue.First(ServerKind.Dedicated) is { } dedicated
        && (nextWaiter is null || dedicated.Sequence < nextWaiter.Sequence)
        && !_servers.IsEvicting;

    /// <summary>
    /// Opens a server for this client, the first of its kind in the queue, as far as the limits allow.
    /// </summary>
    private PoolDecision OpenFor(Waiter client, long now)
    {
        var reason = PoolReason.ClientWaiting;
        if (client.Kind == ServerKind.Shared)
        {
            var openingCount = Shared.CountInState(ServerState.New);
            if (_queue.SharedCount <= openingCount + _servers.CountBeingChecked())
                return PoolDecision.Wait(PoolReason.EnoughServersPending);
            if (!_loginBackoff.CanStartLogin(openingCount, now))
                return PoolDecision.Wait(PoolReason.LoginBackoff);
            if (IsAtMaxInUse)
                return PoolDecision.Wait(PoolReason.Full);
            if (IsAtMaxOpen)
            {
                if (!CanUseReserve(client, now))
                    return PoolDecision.Wait(PoolReason.Full);
                reason = PoolReason.UsingReserve;
            }
        }
        else if (client.Kind == ServerKind.Dedicated && IsAtMaxOpen && !CanUseReserve(client, now))
        {
            return new PoolDecision(PoolAction.Evict, PoolReason.Full, Client: client);
        }

        if (TryAcquireSlot(client.Kind, isSpare: false) is { } blocker)
            return blocker with { Client = client };
        if (client.Kind == ServerKind.Shared)
            return BeginOpen(client.ReactorIndex, null, reason);
        _queue.Remove(client);
        client.IsAssigned = true;
        return BeginOpen(client.ReactorIndex, client, reason);
    }

    private bool CanUseReserve(Waiter client, long now) =>
        OpenCount < _maxOpen + ReserveSize
        && now - client.WaitingSince >= _time.ToClockTicks(_settings.ReservePoolTimeout);

    private PoolDecision OpenForMinPoolSize(long now)
    {
        if (!_loginBackoff.CanStartLogin(Shared.CountInState(ServerState.New), now))
            return PoolDecision.Wait(PoolReason.LoginBackoff);
        var isBelowMinimum = OpenCount < _constraints.MinServers;
        // Other clients have taken the slots of the servers that were closed for rebalancing.
        if (IsAtMaxOpen)
            _pendingReplacementCount = 0;
        if (isBelowMinimum ? now < _nextMinPoolOpenAt : _pendingReplacementCount == 0)
            return PoolDecision.Wait(PoolReason.NoWaiters);
        if (TryAcquireSlot(ServerKind.Shared, isSpare: true) is { } blocker)
            return blocker.Action == PoolAction.Evict ? PoolDecision.Wait(blocker.Reason) : blocker;
        if (!isBelowMinimum)
            _pendingReplacementCount--;
        return BeginOpen(
            OpenCount % _reactorCount,
            null,
            isBelowMinimum ? PoolReason.BelowMinimum : PoolReason.Replacement
        );
    }

    /// <summary>Acquires a slot under the shared limits. Returns null on success.</summary>
    private PoolDecision? TryAcquireSlot(ServerKind kind, bool isSpare) =>
        _constraints.TryAcquire(kind, isSpare) switch
        {
            null => null,
            (SlotObstacle.ConnectRate, var delay) => PoolDecision.Wait(PoolReason.RateLimited) with
            {
                RetryDelay = delay,
            },
            (SlotObstacle.ClusterShare, _) => new PoolDecision(PoolAction.Evict, PoolReason.Full),
            _ => PoolDecision.Wait(PoolReason.SharedLimitReached),
        };

    /// <summary>
    /// Removes an obstacle to opening a server. A full pool closes an idle server if the client cannot use it.
    /// </summary>
    private PoolDecision ResolveBlocker(PoolDecision blocker)
    {
        if (blocker.Action == PoolAction.Wait)
        {
            var wasScheduled = _isRetryScheduled;
            _isRetryScheduled = true;
            return wasScheduled ? PoolDecision.Wait(blocker.Reason) : blocker;
        }

        return
            blocker.Client!.Kind != ServerKind.Shared
            && !_servers.IsEvicting
            && EvictOldestIdle(CloseReason.EvictedForPoolSize) is { } idle
            ? PoolDecision.Close(idle, CloseReason.EvictedForPoolSize)
            : PoolDecision.Wait(blocker.Reason);
    }

    private PoolDecision BeginOpen(int reactorIndex, Waiter? client, string reason)
    {
        var server = _constraints.CreateServer(reactorIndex, client);
        _servers[server.Kind].Add(server);
        return new PoolDecision(PoolAction.Open, reason, server, client);
    }

    /// <summary>
    /// The reason to close a server; null if it may stay. Whether the server is usable is not checked here, because
    /// only its own reactor may do that.
    /// </summary>
    /// <param name="closingCount">Number of servers that are already about to be closed.</param>
    private CloseReason? GetCloseReason(PooledServer server, long now, int closingCount = 0)
    {
        if (server.CloseReason is { } reason)
            return reason;
        if (_constraints.IsPaused)
            return CloseReason.Paused;

        // The reserve stays open until it is idle for long, or a load that needs it often would log in each time.
        if (_maxOpen > 0 && OpenCount - closingCount > _maxOpen + ReserveSize)
            return CloseReason.AbovePoolSize;
        return _lifetimePolicy.TryRetire(server, _maxOpen, now) ? CloseReason.LifetimeExpired : null;
    }

    private void SetState(PooledServer server, ServerState state) => _servers[server.Kind].Move(server, state);
}
