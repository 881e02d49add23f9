using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Telemetry;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Pools;

/// <summary>
/// The server connections of one database and user, and the clients that wait for one. <see cref="PoolScheduler"/>
/// makes all decisions, over all reactors and under one lock. The lock is held only for that, never across IO. A
/// connection is only used on its own reactor, and moves to the reactor of its next client.
/// </summary>
/// <remarks>
/// Members are for any thread if they say so. <c>Pool.Welcome.cs</c> has the parameters for new clients.
/// </remarks>
internal sealed partial class Pool
{
    private readonly PoolScheduler _scheduler;
    private readonly Lock _lock = new();
    private volatile PoolAutoSizer? _autoSizer;
    private int _clientCount;

    internal Pool(
        PoolSet set,
        Database database,
        Account user,
        PoolerSettings settings,
        IReadOnlyList<Reactor> reactors
    )
    {
        PoolSet = set;
        Database = database;
        User = user;
        Reactors = reactors;
        Constraints = new PoolConstraints(this);
        (Freshness, Refusals, Admission, Moves) = (new(this), new(this), new(this), new(this));
        _scheduler = new PoolScheduler(
            reactors.Count,
            new PoolTime(reactors[0].Clock.TimestampFrequency),
            settings,
            Constraints
        );
        CopyHotSettings(settings);
        _autoSizer = settings.AutoSizeBounds is { } bounds ? new PoolAutoSizer(bounds) : null;
        CountersByReactor = [.. reactors.Select(reactor => new Counters(LatencyBuckets.For(reactor.Clock)))];
        PipelineBudgets = [.. reactors.Select(_ => new PipelineBudget())];
        ClusterShare.Max = set.Registry.GetClusterShare(this).Guaranteed;
    }

    internal PoolSet PoolSet { get; }

    internal Database Database { get; }

    internal Account User { get; }

    internal PoolConstraints Constraints { get; }

    internal PoolFreshness Freshness { get; }

    internal LoginAdmission Admission { get; }

    internal MovedServers Moves { get; }

    /// <inheritdoc cref="IdleServerSelector.OverdueAt"/>
    internal long OverdueAt
    {
        get => _scheduler.Idle.OverdueAt;
        set => _scheduler.Idle.OverdueAt = value;
    }

    internal PoolRefusals Refusals { get; }

    internal Replacements Replacements { get; } = new();

    internal DefaultsChangeDetector DefaultsChangeDetector { get; } = new();

    internal SequenceUse Sequences;

    /// <summary>
    /// The database's entry sets the user, so the pool can open servers before the first client connects.
    /// </summary>
    internal bool HasForcedUser => Database.Config.User == User.Name;

    internal IReadOnlyList<Reactor> Reactors { get; }

    internal Counters[] CountersByReactor { get; }

    internal PipelineBudget[] PipelineBudgets { get; }

    /// <summary>Any thread.</summary>
    internal SettingsProbeCache SettingsProbeCache => field ??= new();

    /// <summary>The time from which the next clean server is audited (timestamp). Any thread.</summary>
    internal long NextAuditAt { get; set; }

    /// <summary>This node's part of a pool size that all nodes share (scope=cluster); otherwise unlimited.</summary>
    internal ConnectionLimit ClusterShare { get; } = new(0);

    /// <summary>The reads that wait outside of the queue for a turn on the primary (reads_on_primary).</summary>
    internal ConnectionLimit WaitingReadSlots { get; } = new(0);

    /// <summary>The credentials for its next server. Any thread.</summary>
    internal ServerCredentials Credentials => PoolCredentials.Resolve(this);

    /// <summary>The keys from the last SCRAM login of a client. Any thread.</summary>
    internal ScramKeys? ScramKeys { get; set; }

    /// <summary>The pool's settings. A reload replaces them. Any thread.</summary>
    internal PoolerSettings Settings
    {
        get => _scheduler.Settings;
        set
        {
            WithLock(scheduler => scheduler.Settings = value);
            CopyHotSettings(value);
        }
    }

    /// <summary>Requests may be retried. Copied from <see cref="Settings"/> to avoid cache misses.</summary>
    internal bool CanRetry { get; private set; }

    /// <summary>Servers are reset after every transaction. Copied from the settings.</summary>
    internal bool AlwaysRunsResetQuery { get; private set; }

    /// <summary>Servers are reset between any two clients. Copied from the settings.</summary>
    internal bool ResetsBetweenClients { get; private set; }

    /// <summary>The pool's limits are for all nodes together. Copied from the settings.</summary>
    internal bool HasClusterLimits { get; private set; }

    /// <summary>The pool was removed and does not come back: a new client gets a new pool.</summary>
    internal bool IsRemoved { get; set; }

    /// <summary>The number of clients that belong to the pool, waiting or not. Their sessions maintain it.</summary>
    internal int ClientCount => Volatile.Read(ref _clientCount);

    /// <summary>The current size, 0 for no limit. Any thread.</summary>
    internal int Size => _autoSizer?.Size ?? Settings.PoolSize;

    /// <summary>The unpinned servers that a newer process leaves to this and older ones; 0 for no limit.</summary>
    internal int SuccessorShare { get; set; }

    /// <summary>The automatic sizing (pool_size = auto); null if the size is fixed. Any thread.</summary>
    internal PoolAutoSizer? AutoSizer => _autoSizer;

    /// <inheritdoc cref="PoolScheduler.NeedsServer"/>
    internal bool NeedsServer(ServerKind kind) => _scheduler.NeedsServer(kind);

    internal void OnClientJoined() => Interlocked.Increment(ref _clientCount);

    internal void OnClientLeft() => Interlocked.Decrement(ref _clientCount);

    /// <summary>Records that the pool is about to be used. Any thread.</summary>
    internal void Touch() => WithLock(static scheduler => scheduler.Touch());

    /// <summary>
    /// Returns a free server for the client. If there is none, returns null and the client waits: its signal is set as
    /// soon as <see cref="Waiter.Server"/> or <see cref="Waiter.Failure"/> is. On the waiter's reactor.
    /// </summary>
    internal ServerConnection? Rent(Waiter waiter)
    {
        var now = waiter.Reactor.Now;
        PoolDecision decision;
        lock (_lock)
            decision = _scheduler.Acquire(waiter, now);
        // Only the server's own reactor may use its connection.
        if (
            decision.Action == PoolAction.Assign
            && decision.Server is ServerConnection server
            && ReferenceEquals(server.Reactor, waiter.Reactor)
            && server.IsUsable
            && ReferenceEquals(decision.Client, waiter)
        )
        {
            waiter.IsAssigned = false;
            return server;
        }

        if (Execute(decision) && !ReferenceEquals(decision.Client, waiter))
            Grow();
        return null;
    }

    /// <summary>
    /// Lets the client wait for a server of its own. Its signal is set when there is one, or an error. On the waiter's
    /// reactor.
    /// </summary>
    internal void RentDedicated(Waiter waiter)
    {
        waiter.Kind = waiter.ListenEndPoint is null ? ServerKind.Dedicated : ServerKind.Listening;
        _ = Rent(waiter);
    }

    /// <summary>
    /// Takes back a server that is in sync and clean. The server goes to the next client in the queue, becomes
    /// idle, or is closed if it is too old, not wanted or surplus. On the server's reactor.
    /// </summary>
    internal void Return(ServerConnection server)
    {
        var reactor = server.Reactor;
        var now = reactor.Now;
        server.Connection!.Owner = null;
        PoolDecision decision;
        lock (_lock)
            decision = _scheduler.Release(server, reactor.Index, now);
        Execute(decision);
    }

    /// <summary>Takes back a server after a query of dcp's own, which must not restart its idle timeout.</summary>
    internal void ReturnUnused(ServerConnection server, long idleSince)
    {
        Return(server);
        WithLock(_ => server.RestoreIdleSince(idleSince));
    }

    /// <summary>Records that the reset query of a server has begun. On its reactor.</summary>
    internal void MarkTesting(ServerConnection server) => WithLock(scheduler => scheduler.MarkTesting(server));

    /// <summary>
    /// Records that a cancel request for the server has ended, so that it may be used again. On its reactor.
    /// </summary>
    internal void OnCancelCompleted(ServerConnection server)
    {
        server.EndCancel();
        if (server.PendingCancelCount == 0 && server.State == ServerState.BeingCanceled)
            Return(server);
    }

    /// <summary>The current numbers and servers. Any thread.</summary>
    internal PoolSnapshot Snapshot()
    {
        var now = Reactors[0].Clock.GetTimestamp();
        return WithLock(scheduler => PoolSnapshot.Create(this, scheduler, now));
    }

    /// <inheritdoc cref="IdleServerSelector.NeedsCheck"/>
    internal bool NeedsCheck(ServerConnection server) =>
        _scheduler.Idle.NeedsCheck(server, server.Reactor.Clock.GetTimestamp());

    /// <summary>
    /// Runs the pool's maintenance, a few times a second: closes idle and old servers, keeps min_pool_size, and uses
    /// the reserve. One thread.
    /// </summary>
    internal void OnHeartbeat()
    {
        var now = Reactors[0].Clock.GetTimestamp();
        foreach (var decision in WithLock(scheduler => scheduler.OnHeartbeat(now, ClientCount > 0)))
            Execute(decision);
        Constraints.ApplyLimits();
        UpdateAutoSize();
        Grow();
        if (ClientCount == 0 && _scheduler.ListeningServers.Count > 0)
            UnusedRole.GiveListenersAway(this);
    }

    /// <inheritdoc cref="PoolScheduler.OnLoginFailed"/>
    internal PoolDecision OnLoginFailed(ServerLoginFailure failure, TimeSpan maxDelay, long now) =>
        WithLock(scheduler => scheduler.OnLoginFailed(failure, maxDelay, now));

    /// <summary>Forgets failed logins, because the host or login has changed. Any thread.</summary>
    internal void ClearLoginFailure()
    {
        WithLock(static scheduler => scheduler.ClearLoginFailure());
        Grow();
    }

    /// <summary>Closes a server and forgets it. Any thread. Further calls have no effect.</summary>
    internal void Discard(ServerConnection server, CloseReason reason)
    {
        if (!server.Reactor.IsCurrent)
        {
            server.Reactor.Post(() => Discard(server, reason));
            return;
        }

        server.ReadShutdownError();
        if (!WithLock(scheduler => scheduler.TryMarkClosed(server, isLost: server.Connection is not { IsAlive: true })))
            return;
        if (TaintMatcher.IsReplacement(reason))
            Replacements.Add(reason.Text);
        server.Close(reason);
        Constraints.Release(server.Kind);
        Grow();
    }

    /// <summary>Handles an idle server that was lost or sent an unexpected message. On its reactor.</summary>
    internal void OnIdleServerLost(ServerConnection server, CloseReason reason)
    {
        var now = server.Reactor.Clock.GetTimestamp();
        var decision = WithLock(scheduler => scheduler.OnIdleServerLost(server, reason, now));
        Execute(decision);
        if (decision.RetryDelay > TimeSpan.Zero)
            server.Reactor.Schedule(decision.RetryDelay, Grow);
    }

    /// <summary>Handles a new server that has logged in. On its reactor.</summary>
    internal void OnServerLoggedIn(ServerConnection server)
    {
        var roundTrip = ServerLogin.GetNearestRoundTrip(server);
        WithLock(scheduler => scheduler.OnLoggedIn(server, roundTrip));
        Admission.OnLoggedIn(server.Reactor);
        PoolSet.Log.ServerConnected(server.LogName, server.LocalAddress);
        Database.LogFlavor(server);
    }

    /// <summary>
    /// Opens servers for waiting clients and for min_pool_size, as far as the limits allow. Any thread.
    /// </summary>
    internal void Grow() => Grow(includeMinPoolSize: true);

    /// <summary>Opens servers for waiting clients only. Any thread.</summary>
    internal void GrowForWaiters() => Grow(includeMinPoolSize: false);

    /// <summary>
    /// Runs an action under the lock. Not for <see cref="Rent"/> and <see cref="Return"/>, which every transaction
    /// calls and which allocate nothing.
    /// </summary>
    private T WithLock<T>(Func<PoolScheduler, T> action)
    {
        lock (_lock)
            return action(_scheduler);
    }

    private void WithLock(Action<PoolScheduler> action)
    {
        lock (_lock)
            action(_scheduler);
    }

    private void CopyHotSettings(PoolerSettings settings)
    {
        CanRetry = settings.HasRetries;
        AlwaysRunsResetQuery = settings.ServerResetQueryAlways;
        ResetsBetweenClients = settings.ServerCleanAlways;
        NextAuditAt = SessionAudit.GetNextAuditAt(Reactors[0], settings, PoolSet.Count);
        HasClusterLimits = settings.LimitScope == LimitScope.Cluster;
    }

    private void Grow(bool includeMinPoolSize)
    {
        PoolDecision decision;
        do
        {
            var now = Reactors[0].Clock.GetTimestamp();
            lock (_lock)
                decision = _scheduler.DecideNext(now, includeMinPoolSize);
        } while (Execute(decision));
    }

    /// <summary>Carries out a decision. True if there may be more to do.</summary>
    private bool Execute(in PoolDecision decision)
    {
        var server = (ServerConnection?)decision.Server;
        switch (decision.Action)
        {
            case PoolAction.Assign:
                ServerHandoff.Begin(server!, decision.Client!);
                return true;
            case PoolAction.MakeIdle:
                server!.WatchWhileIdle();
                if (ReferenceEquals(decision.Reason, PoolReason.FitsNoWaiter))
                    GrowForWaiters();
                return false;
            case PoolAction.Check:
                ServerActivator.BeginCheck(server!);
                return true;
            case PoolAction.Open:
                if (decision.Reason == PoolReason.UsingReserve)
                    PoolSet.Log.TakingReserve(server!.LogName);
                ServerActivator.BeginOpen(server!, decision.Client);
                return true;
            case PoolAction.Close:
                Discard(server!, decision.CloseReason!);
                return false;
            case PoolAction.Fail:
                decision.Client!.Signal.Set();
                return true;
            default:
                if (decision.RetryDelay > TimeSpan.Zero)
                    GrowLater(decision.RetryDelay);
                return false;
        }
    }

    private void GrowLater(TimeSpan delay)
    {
        var reactor = Reactor.Current ?? Reactors[0];
        reactor.Post(() => reactor.Schedule(delay, () =>
            {
                WithLock(static scheduler => scheduler.OnRetryDelayElapsed());
                Grow();
            }));
    }

    /// <summary>Measures the pool, and applies the size that is best now. One thread.</summary>
    private void UpdateAutoSize()
    {
        if (Settings.AutoSizeBounds is { } bounds)
            (_autoSizer ??= new PoolAutoSizer(bounds)).Update(this, bounds);
        else
            _autoSizer = null;
        ApplySize();
    }

    /// <summary>Passes the current size on to the scheduler. Any thread.</summary>
    internal void ApplySize()
    {
        var (size, maxOpen, extraCount) = GetSharedSize() is > 0 and var shared
            ? (shared, shared, 0)
            : (_autoSizer?.Size ?? 0, _autoSizer?.MaxOpen ?? 0, Constraints.ExtraCount - Constraints.OldSizeCount);
        WithLock(scheduler => scheduler.SetAutoSize(size, maxOpen, extraCount));
    }
}
