using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Targets;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Chooses for each transaction of a client whether it gets a server on the primary or on a standby (<c>reads</c>). A
/// standby is only chosen if it has all changes that the client has made, or seen on other hosts: times are compared
/// with marks in the primary's log (<see cref="Marks"/>). One for each client with reads; on its reactor.
/// </summary>
internal sealed class ReadRoute
{
    /// <summary>Interval at which a waiting client looks for a suitable standby.</summary>
    private static readonly TimeSpan s_look = TimeSpan.FromMilliseconds(2);

    /// <summary>
    /// Time after its last write in which a client may read from the primary without a pause. After it, the client
    /// waits once until a standby has all that it has seen, because otherwise it would stay on the primary forever.
    /// </summary>
    private static readonly TimeSpan s_untilHold = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_longestHold = TimeSpan.FromMilliseconds(30);
    private static readonly TimeSpan s_betweenHolds = TimeSpan.FromSeconds(1);

    /// <summary>Time for which a standby is avoided after it has refused a login.</summary>
    private static readonly TimeSpan s_avoid = TimeSpan.FromSeconds(5);

    private readonly ClientSession _session;
    private readonly Pool _main;
    private readonly PoolReads _counts;
    private readonly TargetSet _targets;

    /// <summary>
    /// The reads go to any node of a CockroachDB cluster and see the past, by <see cref="StandbyReads.FollowerAge"/>.
    /// </summary>
    private readonly bool _isFollowing;

    /// <summary>The pool and the host of the client's standby; null if it has none yet.</summary>
    private Pool? _standbyPool;
    private Member? _standby;

    /// <summary>
    /// The host of the client's last server, with the last time of its use, and that of other hosts (timestamps). A
    /// CockroachDB cluster is one host for all requests except follower reads.
    /// </summary>
    private object? _host;
    private long _here;
    private long _elsewhere;
    private long _wroteAt;
    private ReadSettings _settings = ReadSettings.None;

    /// <summary>
    /// The transaction that the client has begun on the primary, in which it has run nothing yet; null if there is
    /// none, or if it cannot run on a standby.
    /// </summary>
    private TransactionStart? _undeclared;
    private ReadPlace? _next;
    private bool _isRead;
    private bool _hasTurn;
    private long? _heldSince;
    private long _holdAgainAt;
    private Member? _avoided;
    private long _avoidedUntil;

    /// <summary>The request that a standby runs in the relay, until its answer belongs to the client.</summary>
    private Rerun? _relayed;

    private ReadRoute(ClientSession session, bool isNew)
    {
        _session = session;
        _main = Pool = session.Pool!;
        Reads = StandbyReads.Of(_main.Database, session.Host.Pools);
        _counts = Reads.Of(_main);
        _targets = session.Host.Pools.TargetsOf(_main.Database);
        _isFollowing = _main.Database.Config.Flavor == Flavor.CockroachDb;
        // Another connection of the same application may have just written. Follower reads may miss that, because they
        // miss everything of the last seconds.
        if (!_isFollowing || !isNew)
            _here = _wroteAt = Now;
    }

    /// <summary>The pool for the next request.</summary>
    internal Pool Pool { get; private set; }

    internal bool IsOnStandby => !ReferenceEquals(Pool, _main);

    internal StandbyReads Reads { get; }

    /// <summary>
    /// The client has used a feature that standbys do not have, or state that only exists on the host where it was
    /// created. From then on all its transactions go to the primary.
    /// </summary>
    internal bool NeedsPrimary { get; private set; }

    internal void UsePrimary() => NeedsPrimary = true;

    /// <summary>
    /// SQL that begins the client's present transaction on its next server, before its next request. The transaction
    /// was empty when it left the last one. Null otherwise.
    /// </summary>
    internal string? Begins { get; private set; }

    internal void HasBegun() => Begins = null;

    private long Now => _session.Reactor.Clock.GetTimestamp();

    /// <summary>
    /// Creates the route for a client. Null if all its requests go to the primary, or to the hosts of its entry.
    /// </summary>
    /// <param name="isNew">The client has just logged in, and has run nothing.</param>
    internal static ReadRoute? For(ClientSession session, bool isNew) =>
        session.Pool!.Database.Config.Reads.Mode == ReadsMode.Off || session.Mode == PoolMode.Session
            ? null
            : new ReadRoute(session, isNew);

    /// <summary>Chooses a pool for the next request. False if the client must wait; it is woken to try again.</summary>
    internal bool TryChoose()
    {
        _undeclared = null;
        var place = _next
            ?? (Begins is null ? ReadRequest.PlaceOf(_session, this, out _undeclared) : ReadPlace.Standby);
        Member? standby = null;
        if (place == ReadPlace.Standby)
        {
            (standby, place) = FindStandby();
            if (standby is null && MustWait(place))
            {
                _session.Reactor.Schedule(s_look, _session.Signal.Set);
                return false;
            }
        }

        _next = null;
        _heldSince = null;
        // A statement that a standby has refused or not completed may be a write.
        _isRead = place is ReadPlace.Wrote or ReadPlace.Lag;
        if (place == ReadPlace.Wrote)
            _targets.LagWatch?.AskSoon();
        _counts.Count(_session.Reactor.Index, place);
        Pool = standby is null ? _main : Join(standby);
        return true;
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
        if (IsOnStandby)
            return !isAlone || !TryRelay(server, input, isPlain);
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
    /// Lets the relay send the request in front to a standby, with a copy for the primary in case the standby does not
    /// run it. False if the request needs an exchange, because dcp may refuse it or it has not arrived whole, or if it
    /// has to wait for the requests before it.
    /// </summary>
    private bool TryRelay(ServerConnection server, ReadOnlySpan<byte> input, bool isPlain)
    {
        if (server.Replies.IsBusy)
            return false;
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

    /// <summary>The relay has sent a request to a standby, whose answer it must <see cref="Hold"/>.</summary>
    internal bool IsRelaying => _relayed is not null;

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
        _counts.Count(_session.Reactor.Index, ReadPlace.Transaction, -1);
        var (standby, place) = FindStandby();
        if (standby is null && !MustWait(place))
        {
            _counts.Count(_session.Reactor.Index, place);
            _isRead = true;
            return false;
        }

        Begins = start.Sql;
        return true;
    }

    /// <summary>
    /// The error for a statement that dcp refuses: one with an invalid setting of dcp's own, or one in a read-only
    /// transaction that a standby would run although it must not. Null for all others. Also applies to statements on
    /// the primary.
    /// </summary>
    internal ErrorFields? RefusalOf(ServerConnection server, ReadOnlySpan<byte> sql, in TextFacts facts)
    {
        if (server.Replies.Status == TransactionStatus.Failed)
            return null;
        if ((ReadSettings.RefusalOf(sql) ?? PositionRequest.RefusalOf(server, sql)) is { } refusal)
            return refusal;
        var locks = facts.Has(TextTraits.Advisory);
        if (!locks && (facts.Effects & StateEffects.Cursors) == 0)
            return null;
        UsePrimary();
        if (!IsOnStandby)
            return null;
        return ErrorFields.Create(
            "ERROR",
            SqlState.FeatureNotSupported,
            "this read-only transaction runs on a standby, where advisory locks and cursors WITH HOLD are refused",
            locks ? "The lock would exclude no client of the primary." : "The client could not write while it is open.",
            "Try again: the next transaction goes to the primary."
        );
    }

    /// <summary>Sends the next request to the primary, because a standby has not answered it.</summary>
    internal void SendToPrimary(ReadPlace why) => _next = why;

    /// <summary>
    /// True if the client waits in the queue of a standby that is no longer usable, and must choose again. Otherwise
    /// the client is woken to check this again.
    /// </summary>
    internal bool MustLeaveQueue()
    {
        if (_session.Waiter.Failure is not null)
        {
            _session.Waiter.Failure = null;
            (_avoided, _avoidedUntil) = (_standby, Now + _session.Reactor.ToTicks(s_avoid));
            return true;
        }

        if (!IsUsable(_standby!) && Pool.Withdraw(_session.Waiter))
            return true;
        _session.Reactor.Schedule(s_look * 10, _session.Signal.Set);
        return false;
    }

    /// <summary>Handles the return or the loss of a server.</summary>
    internal void Left(ServerConnection server)
    {
        ForgetRelayed();
        // The client's transaction is empty, so it has seen and written nothing there.
        if (Begins is not null)
        {
            GiveTurn();
            return;
        }

        var now = Now;
        var host = _isFollowing && !IsOnStandby ? _targets : (object?)server.Member;
        if (host is null || !ReferenceEquals(host, _host))
        {
            _elsewhere = Math.Max(_elsewhere, _here);
            _host = host;
        }

        _here = now;
        GiveTurn();
        if (_isRead || IsOnStandby)
            return;
        _wroteAt = now;
        // The client is likely to read soon.
        if (_standby is not null)
            _targets.LagWatch?.AskSoon();
        if (Settings.Session >= 0)
            _session.Host.SharedWrites.Wrote(Settings.Session, now);
    }

    /// <summary>Ends the use of standbys, because the client disconnects.</summary>
    internal void End()
    {
        ForgetRelayed();
        GiveTurn();
        LeaveStandby();
    }

    /// <summary>The client's present settings for its reads.</summary>
    internal ReadSettings Settings =>
        ReferenceEquals(_settings.Made, _session.Parameters)
            ? _settings
            : _settings = ReadSettings.Of(_session.Parameters, _main.Database.Name);

    /// <summary>
    /// Returns the client's present standby if it is suitable, otherwise the nearest with the fewest clients.
    /// </summary>
    private (Member? Standby, ReadPlace Place) FindStandby()
    {
        var members = _targets.Members;
        Member? best = null;
        var isThere = false;
        for (var i = 0; i < members.Count; i++)
        {
            var member = members[i];
            if (!IsUsable(member))
                continue;
            isThere |= member.Freshness.Silence is null;
            if (!HasAll(member, ReferenceEquals(member, _host) ? _elsewhere : Math.Max(_here, _elsewhere)))
                continue;
            if (ReferenceEquals(member, _standby))
                return (member, ReadPlace.Standby);
            if (best is null || IsBetter(member, best))
                best = member;
        }

        return best is not null ? (best, ReadPlace.Standby) : (null, isThere ? ReadPlace.Wrote : ReadPlace.Lag);
    }

    private static bool IsBetter(Member member, Member other) =>
        member.Distance != other.Distance
            ? member.Distance < other.Distance
            : member.Freshness.Readers < other.Freshness.Readers;

    private bool IsUsable(Member member) =>
        (_isFollowing || member.Role is { InRecovery: true })
        && member is { IsOpen: true, Failures: 0 }
        && (!ReferenceEquals(member, _avoided) || Now > _avoidedUntil);

    /// <summary>
    /// The standby has the client's own changes, those that it can have seen on other hosts up to this time, and those
    /// that its settings require.
    /// </summary>
    private bool HasAll(Member standby, long seen)
    {
        var settings = Settings;
        // During a takeover, clients of the other process may write under the same name.
        if (settings.Session >= 0 && (_session.Host.Pools.IsDeparting || _session.Host.CancelAtPredecessor is not null))
            return false;
        var written =
            settings.Session >= 0 ? Math.Max(_wroteAt, _session.Host.SharedWrites[settings.Session]) : _wroteAt;
        if (_isFollowing)
            return settings.LeastPosition == 0
                && Reads.FollowerAge is { } age
                && Now - _session.Reactor.ToTicks(age) > Math.Max(written, seen);
        return standby.Freshness.Covered > written
            && standby.Freshness.Flushed > seen
            && (settings.LeastPosition == 0 || standby.Freshness.Position?.Position >= settings.LeastPosition);
    }

    /// <summary>
    /// Decides whether the client waits, because no standby is suitable now. It does if the primary already serves
    /// enough reads, or if the waiting time is very short.
    /// </summary>
    private bool MustWait(ReadPlace why)
    {
        if (why == ReadPlace.Lag)
        {
            if (_hasTurn || (_hasTurn = _counts.TryTakeTurn()))
                return false;
            if (_heldSince is null)
                QueueLimit.Begin(_session);
            _heldSince ??= Now;
            return true;
        }

        // Follower reads are too old for a wait to help.
        if (_isFollowing)
            return false;
        var now = Now;
        var reactor = _session.Reactor;
        if (_heldSince is { } since)
        {
            if (reactor.Elapsed(since, now) < s_longestHold)
                return true;
            _holdAgainAt = now + reactor.ToTicks(s_betweenHolds);
            return false;
        }

        if (now < _holdAgainAt || reactor.Elapsed(_wroteAt, now) < s_untilHold || !IsKeptByReads())
            return false;
        _heldSince = now;
        _targets.LagWatch?.Hurry();
        return true;
    }

    /// <summary>A standby has all changes that the client has made, but not all that it has read since.</summary>
    private bool IsKeptByReads()
    {
        foreach (var member in _targets.Members)
        {
            if (IsUsable(member) && HasAll(member, long.MinValue))
                return true;
        }

        return false;
    }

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
