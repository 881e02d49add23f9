using Dcp.Server.Config;

namespace Dcp.Server.Pools;

/// <summary>
/// Decides for a pool which client gets which server, and when a server is opened, checked or closed. Events go in, a
/// decision with its reason comes out, and the pool carries it out. It has no clock, no IO and no threads: the caller
/// passes the time (a timestamp) and holds the pool's lock.
/// </summary>
/// <remarks>
/// No state is kept twice: the number of servers in a state is the length of its list. Servers are closed in two steps,
/// because they count until they are gone. A server that is to be closed is in use until <see cref="Closed"/>.
/// </remarks>
internal sealed partial class PoolState
{
    private readonly IPoolTerms _terms;
    private readonly PoolTime _time;
    private readonly int _reactors;
    private readonly LoginPauses _logins;
    private readonly WaitingLine _waiting;

    /// <summary>Servers by kind (<see cref="ServerKind"/>).</summary>
    private readonly ServerLists _shared;
    private readonly ServerLists _own = new(0);
    private readonly ServerLists _beyond = new(0);
    private readonly ServerLists _listening = new(0);
    private PoolerSettings _settings;
    private ServerAges _ages;
    private long _checkDelay;
    private bool _isRoundRobin;

    /// <summary>Limit of servers in use at a time, if the size steers itself; otherwise 0.</summary>
    private int _mostInUse;

    /// <summary>Limit of open servers, without the reserve; 0 for none.</summary>
    private int _mostOpen;

    /// <summary>
    /// The time before which no server is opened for the minimum. Waiting clients have pauses of their own.
    /// </summary>
    private long _minimumAt = long.MinValue;

    /// <summary>Number of servers to open because others were closed to be moved.</summary>
    private int _toReplace;

    /// <summary>The pool knows when servers may be opened again, and will ask then.</summary>
    private bool _asksAgain;

    internal PoolState(int reactors, PoolTime time, PoolerSettings settings, IPoolTerms terms)
    {
        _reactors = reactors;
        _time = time;
        _terms = terms;
        _logins = new LoginPauses(time);
        _waiting = new WaitingLine(reactors);
        Overload = new Overload(_waiting, time);
        _shared = new ServerLists(reactors);
        _settings = settings;
        Settings = settings;
        if (settings.AutoSize is { } bounds)
            Steer(bounds.Start, bounds.Start);
    }

    internal PoolerSettings Settings
    {
        get => _settings;
        set
        {
            _settings = value;
            _ages.Configure(value, _time);
            Overload.MayShed = value.LoadShedding;
            _isRoundRobin = value.ServerRoundRobin;
            _checkDelay = value.CheckQuery is null ? long.MaxValue : _time.Ticks(value.ServerCheckDelay);
            if (_mostInUse == 0)
                _mostOpen = value.PoolSize;
        }
    }

    /// <summary>Applies the present size of a pool that steers itself; 0 if the size is fixed.</summary>
    /// <param name="size">Limit of servers in use.</param>
    /// <param name="ceiling">Limit of open servers. With one limit for all sizes that are tried, no server is opened or
    /// closed for a try.</param>
    internal void Steer(int size, int ceiling, int overflow = 0) =>
        (_mostInUse, _mostOpen) = size > 0 ? (size + overflow, ceiling + overflow) : (0, _settings.PoolSize + overflow);

    /// <summary>The number of waiting clients, including those that want a server of their own.</summary>
    internal int Waiting => _waiting.Count + _waiting.CountOwn;

    internal Overload Overload { get; }

    internal bool HasWaiters => _waiting.Count > 0;

    /// <summary>The error of the last login to the database; null if it succeeded.</summary>
    internal PoolError? LoginFailure => _logins.Failure;

    /// <summary>The time of the last request that the database has answered, unless a server was lost since.</summary>
    internal long RespondedAt { get; private set; } = long.MinValue;

    /// <summary>The pool has no server and no waiting client.</summary>
    internal bool IsUnused => Waiting == 0 && Listening.Count == 0 && !Servers.Any();

    internal long? OldestWait => (_waiting.First(ServerKind.Shared) ?? _waiting.First(ServerKind.Own))?.Since;

    /// <summary>The number of shared servers, and the times of the one that has been idle longest, if any.</summary>
    internal (int Count, (long ConnectedAt, long IdleSince)? Idle) Lendable =>
        (_shared.Count, _shared.IdleEnd(first: true) is { } idle ? (idle.ConnectedAt, idle.IdleSince) : null);

    /// <summary>The time at which <see cref="Care"/> first saw neither client nor server.</summary>
    internal long? UnusedSince { get; private set; }

    /// <summary>The number of servers that clients use, or would use if there were more.</summary>
    internal int Demand
    {
        get
        {
            var used = Servers.Count() - CountOf(ServerState.Idle);
            return Math.Max(used, used - CountOf(ServerState.New) + Waiting);
        }
    }

    /// <summary>All servers except those that listen: first the shared ones, in the order of opening.</summary>
    internal IEnumerable<PooledServer> Servers => _shared.All.Concat(_own.All).Concat(_beyond.All);

    internal IReadOnlyList<PooledServer> Listening => _listening.All;

    /// <summary>The number of <see cref="Servers"/> in this state.</summary>
    internal int CountOf(ServerState state) => _shared.CountOf(state) + _own.CountOf(state) + _beyond.CountOf(state);

    internal int CountUnsure(long now) => _shared.Idle.Count(server => IsUnsure(server, now));

    /// <summary>The number of servers that the pool's size counts.</summary>
    private int Open => _shared.Count + _own.Count;

    internal int InUse => Open - _shared.CountIdle;

    private bool IsAtSize => _mostOpen > 0 && Open >= _mostOpen;

    /// <summary>A size that steers itself has no reserve.</summary>
    private int Reserve => _mostInUse > 0 ? 0 : _settings.ReserveServers;

    /// <summary>All servers that may be in use at a time are in use, or about to be.</summary>
    private bool IsFull => _mostInUse > 0 && InUse >= _mostInUse;

    /// <summary>No idle server can be used and none opened: the usual state when clients wait.</summary>
    private bool IsBusy =>
        (_shared.CountIdle == 0 || IsFull) && _mostOpen > 0 && Open >= _mostOpen + Reserve && _waiting.IsPlain;

    /// <summary>A server is being closed because another client needs its place.</summary>
    private bool IsMakingRoom => _shared.All.Any(server => PoolReason.IsEviction(server.CloseNeeded));

    /// <summary>
    /// Number of places by which a client may overtake one on another reactor. No client waits for more than twice as
    /// many as were before it. Without this, servers would always move, and all to the same reactor: clients that
    /// arrive together also wait together, and the reactors would work in turns.
    /// </summary>
    private int MayPass => Math.Max(2 * _shared.Count, _waiting.Count);

    /// <summary>Gives a client that wants a server an idle one, or lets it wait.</summary>
    internal PoolDecision Ask(Waiter client, long now)
    {
        client.Begin(now);
        if (client.Kind == ServerKind.Shared)
        {
            if (_waiting.Count == 0 && !_terms.IsPaused && !IsFull && FindIdle(client, now) is { } server)
                return Lend(server, client, now);
            if (client.InLogin && !_logins.IsAway && _logins.IsPause(now) && !HasLiveServer)
            {
                var failure = _logins.Failure!;
                client.Failure = failure with
                {
                    Message = $"server login has been failing, cached error: {failure.Message} (server_login_retry)",
                };
                return new PoolDecision(PoolStep.Fail, PoolReason.LoginPause, Client: client);
            }
        }

        if (client.IsEndingLogin && IsBusy)
            _waiting.AddFirst(client);
        else
            _waiting.Add(client);
        // In a busy pool, there is no need to check everything else for each new client.
        return IsBusy ? PoolDecision.Wait(PoolReason.Full) : Next(now, withMinimum: false);
    }

    /// <summary>
    /// Removes a client from the queue. False if it is not there: a server may be on its way to it, or has arrived.
    /// </summary>
    internal bool Abandon(Waiter client) => _waiting.Remove(client);

    /// <summary>Puts a client back at the head of the queue, because its server was lost on the way.</summary>
    internal void PutBack(Waiter client) => _waiting.PutBack(client);

    /// <summary>Removes the clients that can use any server from the queue, or only those in login.</summary>
    internal IReadOnlyList<Waiter> Dismiss(bool onlyInLogin) => _waiting.RemoveAll(onlyInLogin);

    /// <summary>
    /// Decides about a server that came back, in sync and clean. It goes to the next client in the queue, becomes
    /// idle, or is closed if it is too old, not wanted or surplus.
    /// </summary>
    /// <param name="home">Index of the server's reactor.</param>
    internal PoolDecision GiveBack(PooledServer server, int home, long now)
    {
        if (_waiting.Count > 0)
            Overload.OnReturned(server, InUse, now);
        (server.IsChecked, server.LentAt) = (false, null);
        if (server.CancelsUnderWay > 0)
        {
            Move(server, ServerState.BeingCanceled);
            return PoolDecision.Wait("a cancel request is under way");
        }

        if (server.Kind != ServerKind.Shared)
            return PoolDecision.Close(server, PoolReason.ClientLeft);
        if (!server.IsUsable)
            return PoolDecision.Close(server, PoolReason.Gone);
        RespondedAt = Math.Max(RespondedAt, server.QuietSince);
        if ((_terms.IsOver ? PoolReason.AboveShare : ReasonToClose(server, now)) is { } reason)
            return PoolDecision.Close(server, reason);
        if (_terms.Yield(server, _shared.Count == 1, _waiting.Count > 0, now) is { } limit)
            return PoolDecision.Close(server, PoolReason.EvictedFor(limit));
        var mayLend = _waiting.Count > 0 && (_mostInUse == 0 || InUse <= _mostInUse);
        var next = mayLend
            ? _waiting.Order?.Choose(_waiting, home, InUse, now) ?? _waiting.NextFor(home, MayPass)
            : null;
        if (!_waiting.IsPlain && MustMakeRoom(next))
        {
            server.CloseNeeded = PoolReason.EvictedForSize;
            return PoolDecision.Close(server, PoolReason.EvictedForSize);
        }

        if (next is not null)
        {
            _waiting.Remove(next);
            return Lend(server, next, now);
        }

        server.IdleSince = now;
        server.Home = home;
        Move(server, ServerState.Idle);
        return new PoolDecision(PoolStep.Rest, PoolReason.NobodyWaits, server);
    }

    /// <summary>
    /// The next step for waiting clients and for the minimum. The pool calls this again after each step, until there is
    /// none.
    /// </summary>
    internal PoolDecision Next(long now, bool withMinimum)
    {
        if (_terms.IsPaused)
            return PoolDecision.Wait(PoolReason.Paused);
        if (_waiting.First(ServerKind.Shared) is { } first && !IsFull)
        {
            if (FindIdle(first, now) is { } server)
            {
                _waiting.Remove(first);
                return Lend(server, first, now);
            }

            if (_shared.IdleEnd(_isRoundRobin) is { } unsure && _waiting.Count > CountChecked())
            {
                unsure.IsChecked = true;
                Move(unsure, ServerState.Tested);
                return new PoolDecision(PoolStep.Check, "it was idle for long", unsure);
            }
        }

        var obstacle = PoolDecision.Wait(PoolReason.NobodyWaits);
        for (var client = _waiting.FirstAfter(null); client is not null; client = _waiting.FirstAfter(client))
        {
            var decision = OpenFor(client, now);
            if (decision.Step == PoolStep.Open)
                return decision;
            if (!obstacle.IsTemporary)
                obstacle = decision;
        }

        if (withMinimum && !obstacle.IsTemporary)
            obstacle = OpenForMinimum(now);
        return obstacle.IsTemporary ? Overcome(obstacle) : obstacle;
    }

    /// <summary>The pause of a decision is over, so the limit is checked again.</summary>
    internal void PauseOver() => _asksAgain = false;

    /// <summary>Notes that a new server has logged in.</summary>
    internal void LoggedIn(PooledServer server)
    {
        if (server.Kind == ServerKind.Shared)
            _logins.Succeeded();
        Move(server, ServerState.Active);
    }

    /// <summary>
    /// Decides after a failed login. The decision has the time until the next attempt. Waiting clients get the error,
    /// unless another server may serve them, or the database is unreachable and may come back.
    /// </summary>
    internal PoolDecision LoginFailed(LoginFailed failure, TimeSpan longestPause, long now)
    {
        var pause = _logins.Failed(failure, longestPause, now);
        var fails = !failure.Away && !HasLiveServer && _logins.TryReport(failure, _settings.ServerLoginRetry, now);
        return new PoolDecision(fails ? PoolStep.Fail : PoolStep.Wait, PoolReason.LoginPause) { Pause = pause };
    }

    /// <summary>Forgets failed logins, because the host or login has changed.</summary>
    internal void ForgetFailure() => _logins.Forget();

    /// <summary>Notes that dcp asks the server something before it comes back.</summary>
    internal void Testing(PooledServer server) => Move(server, ServerState.Tested);

    /// <summary>Removes a server that is gone. False if it was already removed.</summary>
    /// <param name="isLost">The connection has broken, so the database may be down.</param>
    internal bool Closed(PooledServer server, bool isLost = false)
    {
        if (server.State == ServerState.Closed)
            return false;
        if (isLost)
            RespondedAt = long.MinValue;
        if (server.CloseNeeded == PoolReason.Moved)
            _toReplace++;
        Move(server, ServerState.Closed);
        return true;
    }

    /// <summary>Adds a server from another process, which a client has.</summary>
    internal void Adopt(PooledServer server)
    {
        _logins.Succeeded();
        Of(server.Kind).Add(server);
        Move(server, ServerState.Active);
    }

    /// <summary>Notes that the pool is about to be used.</summary>
    internal void Touch() => UnusedSince = null;

    /// <summary>The server has to be checked before a client gets it.</summary>
    internal bool IsUnsure(PooledServer server, long now) =>
        server.State == ServerState.Idle && now - server.IdleSince >= _checkDelay;

    private ServerLists Of(ServerKind kind) =>
        kind switch
        {
            ServerKind.Shared => _shared,
            ServerKind.Own => _own,
            ServerKind.Listening => _listening,
            _ => _beyond,
        };

    /// <summary>
    /// There is a server for waiting clients, which is neither one client's own nor about to be closed.
    /// </summary>
    private bool HasLiveServer =>
        _shared.All.Any(server => server.State != ServerState.New && server.CloseNeeded is null);

    private int CountChecked() =>
        _shared.CountOf(ServerState.Tested) == 0 ? 0 : _shared.Tested.Count(server => server.IsChecked);

    /// <summary>
    /// An idle server that needs no check, preferably on the client's reactor. With round robin it is the next one in
    /// turn, so that all have the same load.
    /// </summary>
    private PooledServer? FindIdle(Waiter client, long now)
    {
        if (_shared.CountIdle == 0)
            return null;
        var found = _isRoundRobin && client.PreferredServer == 0 ? null : _shared.IdleFor(client);
        if (found is null || IsUnsure(found, now))
            found = _shared.IdleEnd(_isRoundRobin);
        return found is null || IsUnsure(found, now) ? null : found;
    }

    private PoolDecision Lend(PooledServer server, Waiter client, long now)
    {
        if (server.State != ServerState.Active)
            Move(server, ServerState.Active);
        server.LentAt = now;
        client.Assigned = true;
        return new PoolDecision(PoolStep.Hand, PoolReason.Free, server, client);
    }

    /// <summary>
    /// The place of a returned server is needed by a client that wants a server of its own, and has waited longer than
    /// <paramref name="next"/>.
    /// </summary>
    private bool MustMakeRoom(Waiter? next) =>
        IsAtSize
        && _waiting.First(ServerKind.Own) is { } own
        && (next is null || own.Number < next.Number)
        && !IsMakingRoom;

    /// <summary>
    /// Opens a server for this client, the first of its kind in the queue, as far as the limits allow.
    /// </summary>
    private PoolDecision OpenFor(Waiter client, long now)
    {
        var reason = PoolReason.Wanted;
        if (client.Kind == ServerKind.Shared)
        {
            var opening = _shared.CountOf(ServerState.New);
            if (_waiting.Count <= opening + CountChecked())
                return PoolDecision.Wait(PoolReason.Coming);
            if (!_logins.Allows(opening, now))
                return PoolDecision.Wait(PoolReason.LoginPause);
            if (IsFull)
                return PoolDecision.Wait(PoolReason.Full);
            if (IsAtSize)
            {
                if (!MayUseReserve(client, now))
                    return PoolDecision.Wait(PoolReason.Full);
                reason = PoolReason.Reserve;
            }
        }
        else if (client.Kind == ServerKind.Own && IsAtSize)
        {
            return new PoolDecision(PoolStep.MakeRoom, PoolReason.Full, Client: client);
        }

        var isFirst = client.Kind == ServerKind.Listening || Of(client.Kind).Count == 0;
        if (TakePlace(client.Kind, isFirst ? PlaceNeed.First : PlaceNeed.More) is { } obstacle)
            return obstacle with { Client = client };
        if (client.Kind == ServerKind.Shared)
            return Opening(client.Home, null, reason);
        _waiting.Remove(client);
        client.Assigned = true;
        return Opening(client.Home, client, reason);
    }

    private bool MayUseReserve(Waiter client, long now) =>
        Open < _mostOpen + Reserve && now - client.Since >= _time.Ticks(_settings.ReservePoolTimeout);

    private PoolDecision OpenForMinimum(long now)
    {
        if (!_logins.Allows(_shared.CountOf(ServerState.New), now))
            return PoolDecision.Wait(PoolReason.LoginPause);
        var isBelow = Open < _terms.Minimum;
        // Other clients have taken the places of the servers that were closed to be moved.
        if (IsAtSize)
            _toReplace = 0;
        if (isBelow ? now < _minimumAt : _toReplace == 0)
            return PoolDecision.Wait(PoolReason.NobodyWaits);
        if (TakePlace(ServerKind.Shared, PlaceNeed.Spare) is { } obstacle)
            return obstacle.Step == PoolStep.MakeRoom ? PoolDecision.Wait(obstacle.Reason) : obstacle;
        if (!isBelow)
            _toReplace--;
        return Opening(Open % _reactors, null, isBelow ? PoolReason.Minimum : PoolReason.Moved);
    }

    /// <summary>Takes a place under the shared limits. Null if there was one.</summary>
    private PoolDecision? TakePlace(ServerKind kind, PlaceNeed need) =>
        _terms.TryTake(kind, need) switch
        {
            null => null,
            (null, var pause) => PoolDecision.Wait(PoolReason.TooFast) with { Pause = pause },
            var (limit, _) => new PoolDecision(PoolStep.MakeRoom, PoolReason.Limited) { Limit = limit },
        };

    /// <summary>
    /// Removes an obstacle to opening a server. At a limit, an idle server is closed: one of this pool if the client
    /// cannot use it, or else one of another pool under that limit.
    /// </summary>
    private PoolDecision Overcome(PoolDecision obstacle)
    {
        if (obstacle.Step == PoolStep.Wait)
        {
            var isTold = _asksAgain;
            _asksAgain = true;
            return isTold ? PoolDecision.Wait(obstacle.Reason) : obstacle;
        }

        if (obstacle.Client!.Kind != ServerKind.Shared)
        {
            if (IsMakingRoom)
                return PoolDecision.Wait(obstacle.Reason);
            var reason = PoolReason.EvictedFor(obstacle.Limit);
            if (Evict(reason) is { } idle)
                return PoolDecision.Close(idle, reason);
        }

        return obstacle.Limit is null ? PoolDecision.Wait(obstacle.Reason) : obstacle;
    }

    private PoolDecision Opening(int home, Waiter? client, string reason)
    {
        var server = _terms.Create(home, client);
        Of(server.Kind).Add(server);
        return new PoolDecision(PoolStep.Open, reason, server, client);
    }

    /// <summary>
    /// The reason to close a server; null if it may stay. Whether the server is usable is not checked here, because
    /// only its own reactor may do that.
    /// </summary>
    /// <param name="closing">Number of servers that are already about to be closed.</param>
    private string? ReasonToClose(PooledServer server, long now, int closing = 0)
    {
        if (server.CloseNeeded is { } reason)
            return reason;
        if (_terms.IsPaused)
            return PoolReason.Paused;
        if (_mostOpen > 0 && Open - closing > _mostOpen + (_waiting.Count > 0 ? _settings.ReserveServers : 0))
            return PoolReason.AboveSize;
        return _ages.TryRetire(server, _mostOpen, now) ? PoolReason.LifetimeOver : null;
    }

    private void Move(PooledServer server, ServerState to) => Of(server.Kind).Move(server, to);
}
