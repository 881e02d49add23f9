using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Metrics;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Pools;

/// <summary>
/// The server connections of one database and user, and the clients that wait for one. <see cref="PoolState"/> makes
/// all decisions, over all reactors and under one lock. The lock is held only for that, never across IO. A connection
/// is only used on its own reactor, and moves to the reactor of its next client.
/// </summary>
/// <remarks>
/// Members are for any thread if they say so. <c>Pool.Welcome.cs</c> has the parameters for new clients.
/// </remarks>
internal sealed partial class Pool
{
    private readonly PoolState _state;
    private PoolGate _gate = new();
    private volatile PoolSteering? _steering;
    private int _clients;

    internal Pool(
        PoolSet set,
        Database database,
        Account user,
        PoolerSettings settings,
        IReadOnlyList<Reactor> reactors
    )
    {
        Set = set;
        Database = database;
        User = user;
        Reactors = reactors;
        Terms = new PoolTerms(this);
        _state = new PoolState(reactors.Count, new PoolTime(reactors[0].Clock.TimestampFrequency), settings, Terms);
        Remember(settings);
        _steering = settings.AutoSize is { } bounds ? new PoolSteering(bounds) : null;
        CountersByReactor = [.. reactors.Select(reactor => new Counters(LatencyBuckets.For(reactor.Clock)))];
        Credentials = PoolCredentials.Of(set.Catalog.Config, database, user.Name, null);
        Share.Limit = set.Catalog.ShareOf(this).Guaranteed;
    }

    internal PoolSet Set { get; }

    internal Database Database { get; }

    internal Account User { get; }

    internal PoolTerms Terms { get; }

    /// <summary>
    /// The database's entry sets the user, so the pool can open servers before the first client connects.
    /// </summary>
    internal bool HasForcedUser => Database.Config.User == User.Name;

    internal IReadOnlyList<Reactor> Reactors { get; }

    internal Counters[] CountersByReactor { get; }

    /// <summary>Any thread.</summary>
    internal Listings Listings => field ??= new();

    /// <summary>The time from which the next clean server is audited (timestamp). Any thread.</summary>
    internal long AuditAt { get; set; }

    /// <summary>This node's part of a pool size that all nodes share (scope=cluster); otherwise unlimited.</summary>
    internal Budget Share { get; } = new(0);

    /// <summary>The reads that wait outside of the queue for a turn on the primary (reads_on_primary).</summary>
    internal Budget Held { get; } = new(0);

    /// <summary>The servers that finish abandoned statements outside the pool (max_abandoned_connections).</summary>
    internal Budget Detached { get; } = new(0);

    /// <summary>The credentials of its servers. Any thread.</summary>
    internal ServerCredentials Credentials { get; private set; }

    /// <summary>The pool's settings. A reload replaces them. Any thread.</summary>
    internal PoolerSettings Settings
    {
        get => _state.Settings;
        set
        {
            UnderLock(state => state.Settings = value);
            Remember(value);
        }
    }

    /// <summary>Requests may run again. A copy from <see cref="Settings"/>, which has many cache lines.</summary>
    internal bool RunsAgain { get; private set; }

    /// <summary>Servers are reset after every transaction. Another copy.</summary>
    internal bool IsAlwaysReset { get; private set; }

    /// <summary>Servers are cleaned between any two clients. Another copy.</summary>
    internal bool IsAlwaysCleaned { get; private set; }

    /// <summary>The pool's limits are for all nodes together. Another copy.</summary>
    internal bool SharesLimits { get; private set; }

    /// <summary>Other pools come first at a shared limit (quality_of_service=background). Another copy.</summary>
    internal bool IsBackground { get; private set; }

    /// <summary>The pool was removed and does not come back: a new client gets a new pool.</summary>
    internal bool IsGone { get; set; }

    /// <summary>The number of clients that belong to the pool, waiting or not. Their sessions maintain it.</summary>
    internal int Clients => Volatile.Read(ref _clients);

    /// <summary>The present size, 0 for no limit. Any thread.</summary>
    internal int Size => _steering?.Size ?? Settings.PoolSize;

    /// <summary>The steering of the size (pool_size = auto); null if it is fixed. Any thread.</summary>
    internal PoolSteering? Steering => _steering;

    /// <summary>Clients wait for a server. Any thread.</summary>
    internal bool HasWaiters => UnderLock(static state => state.HasWaiters);

    /// <inheritdoc cref="PoolState.LoginFailure"/>
    internal PoolError? LoginFailure => UnderLock(static state => state.LoginFailure);

    /// <summary>The time since which the longest-idle server is idle; null if none is. Any thread.</summary>
    internal long? OldestIdle => UnderLock(static state => state.Lendable.Idle?.IdleSince);

    /// <inheritdoc cref="PoolTerms.History"/>
    internal PlaceHistory History => Terms.History;

    /// <summary>
    /// The time since which <see cref="Care"/> has seen neither client nor server, or null. Any thread.
    /// </summary>
    internal long? UnusedSince => UnderLock(static state => state.UnusedSince);

    /// <summary>The number of servers that clients use, or would use if there were more. Any thread.</summary>
    internal int Demand => UnderLock(static state => state.Demand);

    /// <summary>Begins to measure for how long the lock is held, for the benchmark. Any thread.</summary>
    internal GateMeter MeterGate() => _gate.Meter = new GateMeter();

    /// <summary>Applies secrets that a reload may have changed, and keys from a client's login. Any thread.</summary>
    internal void TakeCredentials(ScramKeys? keys) =>
        Credentials = PoolCredentials.Of(Set.Catalog.Config, Database, User.Name, keys ?? Credentials.Keys);

    internal void ClientJoined() => Interlocked.Increment(ref _clients);

    internal void ClientLeft() => Interlocked.Decrement(ref _clients);

    /// <summary>Notes that the pool is about to be used. Any thread.</summary>
    internal void Touch() => UnderLock(static state => state.Touch());

    /// <summary>
    /// Returns a free server for the client. If there is none, returns null and the client waits: its signal is set as
    /// soon as <see cref="Waiter.Server"/> or <see cref="Waiter.Failure"/> is. On the waiter's reactor.
    /// </summary>
    internal ServerConnection? Rent(Waiter waiter)
    {
        var now = waiter.Reactor.Now;
        PoolDecision decision;
        using (_gate.Hold())
            decision = _state.Ask(waiter, now);
        // Only the server's own reactor may use its connection.
        if (
            decision.Step == PoolStep.Hand
            && decision.Server is ServerConnection server
            && ReferenceEquals(server.Reactor, waiter.Reactor)
            && server.IsUsable
            && ReferenceEquals(decision.Client, waiter)
        )
        {
            waiter.Assigned = false;
            return server;
        }

        if (Act(decision) && !ReferenceEquals(decision.Client, waiter))
            Grow();
        return null;
    }

    /// <summary>
    /// Lets the client wait for a server of its own. Its signal is set when there is one, or an error. On the waiter's
    /// reactor.
    /// </summary>
    internal void RentOwn(Waiter waiter)
    {
        waiter.Kind = waiter.ListensAt is null ? ServerKind.Own : ServerKind.Listening;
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
        server.Owner = null;
        PoolDecision decision;
        using (_gate.Hold())
            decision = _state.GiveBack(server, reactor.Index, now);
        Act(decision);
    }

    /// <summary>Notes that the reset query of a server has begun. On its reactor.</summary>
    internal void Testing(ServerConnection server) => UnderLock(state => state.Testing(server));

    /// <summary>
    /// Notes that a cancel request for the server has ended, so that it may be used again. On its reactor.
    /// </summary>
    internal void CancelDone(ServerConnection server)
    {
        server.CancelsUnderWay--;
        if (server.CancelsUnderWay == 0 && server.State == ServerState.BeingCanceled)
            Return(server);
    }

    /// <summary>The present numbers and servers. Any thread.</summary>
    internal PoolSnapshot Snapshot()
    {
        var now = Reactors[0].Clock.GetTimestamp();
        return UnderLock(state => PoolSnapshot.Of(this, state, now));
    }

    /// <summary>The server has to be checked before a client gets it. Any thread.</summary>
    internal bool IsUnsure(ServerConnection server) => _state.IsUnsure(server, server.Reactor.Clock.GetTimestamp());

    /// <summary>
    /// Does the pool's regular work, a few times a second: closes idle and old servers, keeps min_pool_size, and uses
    /// the reserve. One thread.
    /// </summary>
    internal void Care()
    {
        var now = Reactors[0].Clock.GetTimestamp();
        foreach (var decision in UnderLock(state => state.Care(now, Clients > 0)))
            Act(decision);
        Steer();
        Grow();
    }

    /// <summary>Forgets failed logins, because the host or login has changed. Any thread.</summary>
    internal void ForgetFailure()
    {
        UnderLock(static state => state.ForgetFailure());
        Grow();
    }

    /// <summary>Closes a server and forgets it. Any thread. Further calls have no effect.</summary>
    internal void Discard(ServerConnection server, string reason)
    {
        if (!server.Reactor.IsCurrent)
        {
            server.Reactor.Post(() => Discard(server, reason));
            return;
        }

        server.ReadShutdownError();
        if (!UnderLock(state => state.Closed(server, isLost: server.Connection is not { IsAlive: true })))
            return;
        server.Close(reason);
        Terms.Give(server.Kind);
        PoolSet.ServerClosed(this);
    }

    /// <summary>Handles an idle server that was lost or sent something that it may not. On its reactor.</summary>
    internal void LostWhileIdle(ServerConnection server, string reason)
    {
        var now = server.Reactor.Clock.GetTimestamp();
        var decision = UnderLock(state => state.LostWhileIdle(server, reason, now));
        Act(decision);
        if (decision.Pause > TimeSpan.Zero)
            server.Reactor.Schedule(decision.Pause, Grow);
    }

    /// <summary>Handles a new server that has logged in. On its reactor.</summary>
    internal void LoggedIn(ServerConnection server)
    {
        UnderLock(state => state.LoggedIn(server));
        Set.Log.ServerConnected(server.LogName, server.LocalAddress);
        LogFlavor(server);
    }

    /// <summary>
    /// Opens servers for waiting clients and for min_pool_size, as far as the limits allow. Any thread.
    /// </summary>
    internal void Grow() => Grow(withMinimum: true);

    /// <summary>Opens servers for waiting clients only. Any thread.</summary>
    internal void GrowForWaiters() => Grow(withMinimum: false);

    /// <summary>
    /// Runs an action under the lock. Not for <see cref="Rent"/> and <see cref="Return"/>, which every transaction
    /// calls and which allocate nothing.
    /// </summary>
    internal T UnderLock<T>(Func<PoolState, T> deed)
    {
        using (_gate.Hold())
            return deed(_state);
    }

    internal void UnderLock(Action<PoolState> deed)
    {
        using (_gate.Hold())
            deed(_state);
    }

    private void Remember(PoolerSettings settings)
    {
        IsBackground = settings.QualityOfService == QualityOfService.Background;
        RunsAgain = settings.RunsAgain;
        IsAlwaysReset = settings.ServerResetQueryAlways;
        IsAlwaysCleaned = settings.ServerCleanAlways;
        AuditAt = Audit.NextAt(Reactors[0], settings, Set.Count);
        SharesLimits = settings.LimitScope == LimitScope.Cluster;
    }

    private void Grow(bool withMinimum)
    {
        PoolDecision decision;
        do
        {
            var now = Reactors[0].Clock.GetTimestamp();
            using (_gate.Hold())
                decision = _state.Next(now, withMinimum);
        } while (Act(decision));
    }

    /// <summary>Carries out a decision. True if there may be more to do.</summary>
    private bool Act(in PoolDecision decision)
    {
        var server = (ServerConnection?)decision.Server;
        switch (decision.Step)
        {
            case PoolStep.Hand:
                Delivery.Begin(server!, decision.Client!);
                return true;
            case PoolStep.Rest:
                server!.Rest();
                return false;
            case PoolStep.Check:
                ServerStart.Check(server!);
                return true;
            case PoolStep.Open:
                if (decision.Reason == PoolReason.Reserve)
                    Set.Log.TakingReserve(server!.LogName);
                ServerStart.Open(server!, decision.Client);
                return true;
            case PoolStep.Close:
                Discard(server!, decision.Reason);
                return false;
            case PoolStep.MakeRoom:
                // This pool is called again when that server has closed.
                PoolSet.EvictIdle(this, decision.Limit!);
                return false;
            case PoolStep.Fail:
                decision.Client!.Signal.Set();
                return false;
            default:
                if (decision.Pause > TimeSpan.Zero)
                    GrowLater(decision.Pause);
                return false;
        }
    }

    private void GrowLater(TimeSpan pause)
    {
        var reactor = Reactor.Current ?? Reactors[0];
        reactor.Post(() => reactor.Schedule(pause, () =>
            {
                UnderLock(static state => state.PauseOver());
                Grow();
            }));
    }

    /// <summary>Measures the pool, and applies the size that is best now. One thread.</summary>
    private void Steer()
    {
        if (Settings.AutoSize is { } bounds)
            (_steering ??= new PoolSteering(bounds)).Look(this, bounds);
        else
            _steering = null;
        UnderLock(state => state.Steer(_steering?.Size ?? 0, _steering?.Ceiling ?? 0, Terms.Overflow));
    }
}
