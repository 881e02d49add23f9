using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Targets;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Chooses for each transaction of a client whether it gets a server on the primary or on a standby (<c>reads</c>).
/// <see cref="ReadRequest"/> says whether a standby may run it, and <see cref="StandbyChoice"/> whether one is fresh
/// enough. One for each client with reads; on its reactor.
/// </summary>
internal sealed class ReadRoute
{
    /// <summary>Interval at which a client looks for a turn on the primary, or for a standby instead.</summary>
    private static readonly TimeSpan s_look = TimeSpan.FromMilliseconds(2);

    private readonly ClientSession _session;
    private readonly Pool _main;
    private readonly PoolReads _counts;
    private readonly ReadHistory _history;

    /// <summary>The pool and the host of the client's standby; null if it has none yet.</summary>
    private Pool? _standbyPool;
    private Member? _standby;
    private ReadSettings _settings = ReadSettings.None;

    /// <summary>The values from which <see cref="_settings"/> was read.</summary>
    private (ParameterValues Defaults, ParameterValues Overrides) _settingsSource;

    /// <summary>
    /// The transaction that the client has begun on the primary, in which it has run nothing yet; null if there is
    /// none, or if it cannot run on a standby.
    /// </summary>
    private TransactionStart? _undeclared;

    /// <summary>The reason why the next request goes to the primary, whatever it says; null if there is none.</summary>
    private ReadPlace? _next;
    private bool _beginsBlock;
    private bool _isRead;
    private bool _hasTurn;
    private bool _awaitsTurn;
    private ReactorTimer? _look;

    /// <summary>
    /// The values of <see cref="Lease.Answers"/> for the request that the standby was chosen for, and for the last one
    /// that has passed the <see cref="StandbyGuard"/>.
    /// </summary>
    private int? _chosenFor;
    private int? _cleared;

    /// <summary>The request that a standby runs in the relay, until its answer belongs to the client.</summary>
    private Rerun? _relayed;

    private ReadRoute(ClientSession session, bool isNew)
    {
        _session = session;
        _main = Pool = session.Pool!;
        Reads = StandbyReads.Of(_main.Database, session.Host.Pools);
        _counts = Reads.Of(_main);
        _history = new ReadHistory(session.Host);
        Transaction = new StandbyTransaction(session);
        Choice = new StandbyChoice(session, this, _history);
        Choice.Watch();
        // Another connection of the same application may have just written. Follower reads may miss that, because they
        // miss everything of the last seconds.
        if (!Choice.IsFollowing || !isNew)
            _history.Left(null, mayHaveWritten: true, Choice.Now);
    }

    /// <summary>The pool for the next request.</summary>
    internal Pool Pool { get; private set; }

    internal bool IsOnStandby => !ReferenceEquals(Pool, _main);

    internal StandbyReads Reads { get; }

    internal StandbyChoice Choice { get; }

    internal StandbyTransaction Transaction { get; }

    /// <summary>
    /// The client has used a feature that standbys do not have. From then on all its transactions go to the primary.
    /// </summary>
    internal bool NeedsPrimary { get; private set; }

    /// <summary>The transaction that has to begin on the client's next server; null if there is none.</summary>
    internal MovedTransaction? Moved { get; private set; }

    /// <summary>The request waits for a standby or for a turn on the primary, and is in no pool's queue.</summary>
    internal bool IsHeld { get; private set; }

    /// <summary>The request waits in the <see cref="StandbyGuard"/>.</summary>
    internal bool IsGuarding { get; set; }

    /// <summary>The request in front has to pass the <see cref="StandbyGuard"/>.</summary>
    internal bool NeedsGuard { get; private set; }

    /// <summary>The relay has sent a request to a standby, whose answer it must <see cref="Hold"/>.</summary>
    internal bool IsRelaying => _relayed is not null;

    /// <summary>The client's standby is down or too far behind, so its answer may never come.</summary>
    internal bool IsGivenUp =>
        IsOnStandby && !Choice.IsFollowing && (_standby!.Freshness.Verdict.IsLate || !_standby.IsHealthy);

    /// <summary>The primary can run the request that the client's standby has.</summary>
    internal bool MayMove =>
        Choice.IsFollowing ? _chosenFor == _session.Lease.Answers && !_beginsBlock : Transaction.MayMove;

    /// <summary>The client's settings for its reads, as on the primary. A standby may have other defaults.</summary>
    internal ReadSettings Settings
    {
        get
        {
            var (defaults, overrides) = (_main.Defaults, _session.Overrides);
            if (_settingsSource.Defaults == defaults && _settingsSource.Overrides == overrides)
                return _settings;

            _settingsSource = (defaults, overrides);
            return _settings = ReadSettings.Of(defaults.WithAll(overrides), _main.Database.Name);
        }
    }

    /// <summary>
    /// Creates the route for a client. Null if all its requests go to the primary, or to the hosts of its entry.
    /// </summary>
    /// <param name="isNew">The client has just logged in, and has run nothing.</param>
    internal static ReadRoute? For(ClientSession session, bool isNew) =>
        session.Pool!.Database.Config.Reads.Mode == ReadsMode.Off || session.Mode == PoolMode.Session
            ? null
            : new ReadRoute(session, isNew);

    internal void UsePrimary() => NeedsPrimary = true;

    internal void HasBegun() => Moved = null;

    /// <summary>Lets the request in front go to the client's standby.</summary>
    internal void Clear() => (_cleared, NeedsGuard) = (_session.Lease.Answers, false);

    /// <summary>Takes back the count of a request that gets another place.</summary>
    internal void Recount(ReadPlace place) => _counts.Count(_session.Reactor.Index, place, -1);

    /// <summary>Sends the next request to the primary, because a standby cannot run it.</summary>
    /// <param name="moved">Its transaction, if that has begun before it.</param>
    internal void SendToPrimary(ReadPlace why, MovedTransaction? moved) => (_next, Moved) = (why, moved);

    /// <summary>Chooses a pool for the next request. False if the client must wait; it is woken to try again.</summary>
    internal bool TryChoose()
    {
        var isOn = _main.Database.Config.Reads.Mode != ReadsMode.Off;
        var place = !isOn ? ReadPlace.Write : _next ?? (IsHeld ? ReadPlace.Standby : PlaceOfNew());
        Member? standby = null;
        if (place == ReadPlace.Standby || (place == ReadPlace.Lag && !TryTakeTurn()))
        {
            // A standby may come back while the client waits for its turn.
            if (_awaitsTurn || (place == ReadPlace.Lag && !IsHeld))
                Choice.Begin(reads: true);
            var found = Choice.Find(_standby, isLong: _beginsBlock && Transaction.ReadsCommitted);
            var awaitsTurn = found is (null, ReadPlace.Lag) && !TryTakeTurn();
            if (found is null || awaitsTurn)
                return Wait(awaitsTurn);
            (standby, place) = found.Value;
        }

        EndWait();
        _next = null;
        // A statement that a standby has refused or not completed may be a write.
        _isRead = place is ReadPlace.Wrote or ReadPlace.Lag;
        _counts.Count(_session.Reactor.Index, place);
        Pool = standby is null ? _main : Join(standby);
        (_chosenFor, _cleared) = (Moved is null ? _session.Lease.Answers : null, null);
        return true;
    }

    /// <summary>Ends a wait in <see cref="TryChoose"/>, for whatever reason.</summary>
    internal void EndWait()
    {
        if (_awaitsTurn)
            _main.Held.Give();
        IsHeld = _awaitsTurn = false;
    }

    /// <summary>Forgets the request in front, which is refused.</summary>
    internal void Drop()
    {
        EndWait();
        GiveTurn();
        _next = null;
    }

    /// <summary>
    /// The request in front needs an exchange: because of its place, or because it is dcp that answers it. To be asked
    /// about each request.
    /// </summary>
    /// <param name="input">The client's input, beginning with the request.</param>
    /// <param name="isPlain">The request is a query with a plain text and no advisory lock.</param>
    /// <param name="isAlone">No earlier message waits to be sent.</param>
    internal bool Wants(ServerConnection server, ReadOnlySpan<byte> input, bool isPlain, bool isAlone)
    {
        NeedsGuard = false;
        if (IsOnStandby)
            return !isAlone || server.Replies.IsBusy || MustGuard(server, input) || !TryRelay(server, input, isPlain);
        if (!_isRead)
            _history.WritesAs(Settings.Session, Choice.Now);

        // If the server is in sync, this is the request that begins the transaction.
        if (_undeclared is not null && !server.Replies.IsInSync)
        {
            if (ReadRequest.Declares(_session, input))
                return true;
            _undeclared = null;
        }

        return PositionRequest.Is(ReadRequest.TextOf(_session, input));
    }

    /// <summary>
    /// Holds the answer of a standby until it is clear that it belongs to the client; then null. NeedInput: more of it
    /// has to arrive. NeedServer: the standby has not run the request, which waits for the primary.
    /// </summary>
    internal RelayStep? Hold(ServerConnection server)
    {
        // The answer has already taken the short way (PlainQuery).
        if (!server.Replies.IsBusy)
        {
            ForgetRelayed();
            return null;
        }

        // In a batch without its Sync, the server has only answered dcp's own questions.
        if (server.Replies.IsBatchOpen)
            return null;
        var verdict = _relayed!.Look(server);
        if (verdict == Rerun.Verdict.Wait)
            return RelayStep.NeedInput;
        if (verdict == Rerun.Verdict.Again)
            return _relayed.LeaveStandby(server);
        ForgetRelayed();
        return null;
    }

    /// <summary>Drops the copy of a request that the relay does not send, or whose server is gone.</summary>
    internal void ForgetRelayed()
    {
        _relayed?.End();
        _relayed = null;
    }

    /// <summary>
    /// True if the client's transaction is to leave the primary, because the request in front declares it read-only.
    /// Nothing has run in it. If no standby can be used now, it stays, as reads do.
    /// </summary>
    internal bool MustLeavePrimary(ServerConnection server)
    {
        if (_undeclared is not { } start || server.Replies.Status != TransactionStatus.InTransaction)
            return false;
        _undeclared = null;
        Recount(ReadPlace.Transaction);
        Choice.Begin(reads: false);
        if (
            Choice.Find(_standby, isLong: start.IsRepeatable != true) is (null, var place)
            && (place != ReadPlace.Lag || TryTakeTurn())
        )
        {
            _counts.Count(_session.Reactor.Index, place);
            _isRead = true;
            return false;
        }

        // The request in front sets the access mode.
        start = start with { IsReadOnly = null };
        Transaction.Adopt(start);
        Moved = new MovedTransaction(start.Sql);
        return true;
    }

    /// <summary>
    /// True if the client waits in the queue of a standby that is no longer usable, and must choose again. Otherwise
    /// the client is woken to check this again.
    /// </summary>
    internal bool MustLeaveQueue()
    {
        if (_session.Waiter.Failure is not null)
        {
            _session.Waiter.Failure = null;
            Choice.Avoid(_standby!);
            return true;
        }

        Choice.Watch();
        if (!Choice.IsUsable(_standby!) && Pool.Withdraw(_session.Waiter))
            return true;
        LookAfter(s_look * 10);
        return false;
    }

    /// <summary>Handles the return or the loss of a server.</summary>
    internal void Left(ServerConnection server)
    {
        ForgetRelayed();
        GiveTurn();
        if (Moved is not null)
        {
            // The client's transaction is empty, so it has seen and written nothing there.
            _history.WritesAs(-1, Choice.Now);
            return;
        }

        var (writes, now) = (!_isRead && !IsOnStandby, Choice.Now);
        // The client may have set its name in this lease.
        if (writes)
            _history.WritesAs(Settings.Session, now);
        _history.Left(Choice.IsFollowing && !IsOnStandby ? Reads : server.Member, writes, now);
    }

    /// <summary>Ends the use of standbys, because the client disconnects.</summary>
    internal void End()
    {
        ForgetRelayed();
        Drop();
        _history.WritesAs(-1, Choice.Now);
        LeaveStandby();
    }

    /// <summary>The place that a request may have, according to its text.</summary>
    private ReadPlace PlaceOfNew()
    {
        if (Moved is not null)
        {
            _beginsBlock = false;
            Choice.Begin(reads: false);
            return ReadPlace.Standby;
        }

        var place = ReadRequest.PlaceOf(_session, this, out _undeclared, out _beginsBlock);
        if (place != ReadPlace.Standby)
            return place;
        if (_beginsBlock && !Choice.IsFollowing)
            Transaction.See(_session.Connection.Input, TransactionStatus.Idle);
        else
            Transaction.SeeRead();
        if (Transaction.NeedsPrimary)
            return ReadPlace.Function;
        Choice.Begin(Transaction.Reads);
        return place;
    }

    /// <summary>The request in front has arrived after the choice of its standby, or the server is new.</summary>
    private bool MustGuard(ServerConnection server, ReadOnlySpan<byte> input)
    {
        var number = _session.Lease.Answers;
        if (Choice.IsFollowing || _cleared == number)
            return false;
        if (_chosenFor == number)
            return NeedsGuard = !server.IsVouchedFor && Transaction.Reads;
        Transaction.See(input, server.Replies.Status);
        Choice.Begin(Transaction.Reads);
        return NeedsGuard = Transaction.Reads || (Transaction.NeedsPrimary && Transaction.MayMove);
    }

    /// <summary>
    /// Lets the relay send the request in front to a standby, with a copy for the primary in case the standby does not
    /// run it. False if the request needs an exchange, because dcp may refuse it or it has not arrived whole.
    /// </summary>
    private bool TryRelay(ServerConnection server, ReadOnlySpan<byte> input, bool isPlain)
    {
        ForgetRelayed();
        var isQuery = input[0] == (byte)FrontendCode.Query;
        // The first text of a transaction was searched when its place was chosen.
        var isWithin = !server.Replies.IsInSync;
        if (isQuery && (!isPlain || (isWithin && PositionRequest.Is(ReadRequest.TextOf(_session, input)))))
            return false;
        var rerun = _session.MakeRerun();
        if (!rerun.BeginRead(server))
            return false;
        _relayed = rerun;
        return true;
    }

    /// <summary>Lets the client wait, as it would in a pool's queue. Always false.</summary>
    /// <param name="forTurn">It waits for a turn on the primary, which may take long.</param>
    private bool Wait(bool forTurn)
    {
        if (!IsHeld)
        {
            IsHeld = true;
            _session.State = ClientState.Waiting;
            _session.Waiter.Begin(_session.RequestedAt = _session.Reactor.Now);
            _session.Begin(Activity.Queue);
        }

        if (forTurn && !_awaitsTurn)
            _main.Held.TryTake();
        else if (_awaitsTurn && !forTurn)
            _main.Held.Give();
        _awaitsTurn = forTurn;
        if (forTurn)
            LookAfter(s_look);
        return false;
    }

    private void LookAfter(TimeSpan time)
    {
        if (_look is not { IsPending: true })
            _look = _session.Reactor.Schedule(time, _session.Signal.Set);
    }

    /// <summary>
    /// Takes a place among the reads on the primary. There is no limit if standbys can never be used.
    /// </summary>
    private bool TryTakeTurn() => _hasTurn || Choice.IsHopeless || (_hasTurn = _counts.TryTakeTurn());

    private Pool Join(Member standby)
    {
        if (ReferenceEquals(standby, _standby) && _standbyPool is { IsGone: false } known)
            return known;
        LeaveStandby();
        _standby = standby;
        standby.Freshness.AddReader(1);
        return _standbyPool = Reads.Join(_main, standby);
    }

    private void LeaveStandby()
    {
        _standbyPool?.ClientLeft();
        _standby?.Freshness.AddReader(-1);
        (_standbyPool, _standby) = (null, null);
    }

    private void GiveTurn()
    {
        if (_hasTurn)
            _counts.OnPrimary.Give();
        _hasTurn = false;
    }
}
