using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Targets;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// One packet of reads: a *leader* with an ordinary lease, the *followers* behind it, and perhaps the detector's
/// sample. They take turns as their responses arrive. A follower stays a waiting client, with its request in its input,
/// until its response begins. Any response that no lease takes is dropped, which the <see cref="FollowerGuard"/> makes
/// harmless. The server returns to its pool after the last turn. On its reactor.
/// </summary>
internal sealed class ReadPipeline(PipelineSet set, Reactor reactor) : IReadPipeline, IConnectionOwner
{
    /// <summary>The time between two looks at an overdue pipeline.</summary>
    private static readonly TimeSpan s_checkInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>If its timer is this late, dcp itself was held up, and the server gets this much more time.</summary>
    private static readonly TimeSpan s_timerSlack = TimeSpan.FromMilliseconds(2);

    /// <summary>A cancel request costs the database a new process, which is not worth it for a short read.</summary>
    private static readonly TimeSpan s_minRunTimeBeforeCancel = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan s_maxDropTime = TimeSpan.FromSeconds(2);

    /// <summary>In the order of their requests. Null for one that has left, or has got its lease.</summary>
    private readonly ClientSession?[] _followers = new ClientSession?[PipelineBudget.MaxFollowers];

    private readonly GuardedResponse _guarded = new();

    private ServerConnection? _server;
    private ClientSession? _leader;
    private PipelineBudget? _budget;
    private TimeSpan _roundTrip;
    private DroppedResponse _dropped;
    private Turn _turn;
    private int _maxFollowers;
    private int _followerCount;
    private int _byteCount;

    /// <summary>The follower whose turn it is: -1 for the leader, and their number for the sample.</summary>
    private int _position;
    private long _sentAt;
    private long _firstResponseAt;
    private bool _isGuarded;
    private bool _isGuardInText;
    private bool _hasSample;
    private bool _hasHadSlack;
    private bool _hasCanceled;

    private enum Turn : byte
    {
        /// <summary>A client holds the server.</summary>
        Leased,

        /// <summary>A follower waits for its response.</summary>
        Awaited,
        Dropped,
    }

    internal ServerConnection Server => _server!;

    /// <summary>The time of the previous response, from which on the server has worked on the present one.</summary>
    internal long TurnStartedAt { get; private set; }

    /// <summary>The deadline has passed. Only the running read keeps the server.</summary>
    internal bool IsOverdue { get; private set; }

    /// <summary>The time for <see cref="OnTimer"/> (timestamp).</summary>
    internal long DueAt { get; private set; } = long.MaxValue;

    /// <summary>Hides the guard in the present follower's response; null if it has none.</summary>
    internal ResponseRewriter? Guard => _isGuarded ? _guarded : null;

    private Counters Counters => Server.Pool.CountersByReactor[reactor.Index];

    internal bool IsTurnOf(ClientSession follower) => _turn == Turn.Awaited && _followers[_position] == follower;

    internal void Open(
        ClientSession leader,
        ServerConnection server,
        PipelineBudget budget,
        TimeSpan roundTrip,
        int maxFollowers
    )
    {
        (_leader, _server, _budget, _roundTrip, _maxFollowers) = (leader, server, budget, roundTrip, maxFollowers);
        (_turn, _position, _followerCount, _byteCount) = (Turn.Leased, -1, 0, 0);
        IsOverdue = _hasHadSlack = _hasCanceled = false;
        (_dropped, _isGuarded, server.Pipeline) = (default, server.InRecovery != true, this);
    }

    /// <summary>Writes the waiting reads behind the leader's request, which is not on its way yet.</summary>
    internal void SendFollowers()
    {
        var server = Server;
        server.Pool.TakeFollowers(this, reactor);
        _leader = null;
        foreach (var follower in _followers.AsSpan(0, _followerCount))
            FollowerGuard.WriteRequest(follower!, server, _isGuarded);

        _hasSample = TryWriteSample(server);
        if (_followerCount == 0 && !_hasSample)
        {
            Close();
            return;
        }

        _budget!.OnSent(_followerCount);
        Counters.Followers += _followerCount;
        TurnStartedAt = _sentAt = reactor.Now;
        WakeAfter(_budget.GetPatience(_roundTrip));
    }

    bool IReadPipeline.TryAdd(Waiter client)
    {
        if (
            _followerCount == _maxFollowers
            || _byteCount > PipelinedReads.MaxLength
            || client.Owner is not ClientSession session
            || !PipelinedReads.CanFollow(session, _leader!, Server)
        )
            return false;

        (client.Pipeline, client.FollowedAt) = (this, session.ConsumedBytes);
        _followers[_followerCount++] = session;
        _byteCount += session.PeekRequest().Length;
        return true;
    }

    /// <summary>Looks at the response to the present follower, and consumes nothing.</summary>
    internal GuardVerdict InspectResponse() =>
        _isGuarded ? FollowerGuard.Inspect(Server, _isGuardInText)
        : Server.Connection is { Input.IsEmpty: true, IsAlive: true } ? GuardVerdict.Pending
        : GuardVerdict.Accepted;

    /// <summary>Records that the present follower has the server.</summary>
    internal void OnLeaseBegun()
    {
        _turn = Turn.Leased;
        _guarded.Reset();
        Counters.FollowerTime += TurnStartedAt - _sentAt;
        Remove(_position);
    }

    /// <summary>Leaves the rest of the response to the present follower's lease.</summary>
    internal void AcceptResponse()
    {
        if (_isGuarded)
            Server.Connection!.Consume(FollowerGuard.MeasureBindReplies(Server.Connection.Input));
        Counters.FollowersServed++;
        _budget!.OnServed();
    }

    /// <summary>Takes the server back from a client, which is between two messages of its response.</summary>
    /// <param name="hasAccepted">False for a follower whose response has not passed the guard.</param>
    internal void OnLeaseEnded(bool hasAccepted)
    {
        Counters.FollowersWasted += hasAccepted ? 0 : 1;
        if (Server.Replies.IsBusy)
            BeginDrop();
        else
            BeginNextTurn();

        Advance();
    }

    /// <summary>Returns the present follower to the queue, because it cannot have its response.</summary>
    internal void RecallCurrent() => Recall(_position, _position + 1);

    public void RecallFollowers() => Recall(Math.Max(_position, 0), _followerCount);

    void IReadPipeline.Withdraw(Waiter follower)
    {
        Waste(Array.IndexOf(_followers, follower.Owner));
        _budget!.OnWithdrawn();
        DropIfUnwanted();
    }

    public void Abandon()
    {
        var (pool, hasRecalled) = (Server.Pool, Requeue(0, _followerCount));
        Close();
        if (hasRecalled)
            pool.GrowForWaiters();
    }

    void IConnectionOwner.OnActivity(Connection connection)
    {
        if (connection == _server?.Connection)
            Advance();
    }

    internal void OnTimer()
    {
        if (!IsOverdue && !_hasHadSlack && reactor.Elapsed(DueAt, reactor.Now) > s_timerSlack)
        {
            _hasHadSlack = true;
            WakeAfter(s_timerSlack);
            return;
        }

        // The running read keeps its server, unless its client has not taken it by the next look.
        var keepsTurn = _turn == Turn.Awaited && !IsOverdue;
        IsOverdue = true;
        DueAt = long.MaxValue;
        if (_turn != Turn.Leased)
            WakeAfter(s_checkInterval);
        if (keepsTurn)
            _followers[_position]!.Signal.Set();
        if (_turn == Turn.Dropped && !TryStopDroppedRead())
            return;

        Recall(keepsTurn ? _position + 1 : Math.Max(_position, 0), _followerCount);
    }

    /// <summary>Plain reads are only sampled, so one reading covers them all.</summary>
    private static bool TryWriteSample(ServerConnection server)
    {
        var refresh = server.Pool.Database.Schema.LeaseRefresh;
        if (server.Reactor.Now < refresh.NextSampleAt || !PoolFreshness.AppliesTo(server) || server.Detector.IsBlind)
            return false;

        refresh.OnSampled(server.Reactor);
        server.Detector.OnSent();
        FollowerGuard.WriteBind(server, ChangeCheck.Statement, ""u8);
        FrontendMessages.WriteExecute(server.Connection!, ""u8);
        FrontendMessages.WriteSync(server.Connection!);
        return true;
    }

    /// <summary>Drops responses until a client has the turn, more has to arrive, or the pipeline ends.</summary>
    private void Advance()
    {
        while (_server is { } server && _turn == Turn.Dropped)
        {
            var result = _dropped.Read(server);
            if (result == DropResult.NeedInput)
                return;
            if (result == DropResult.Failed)
                Discard();
            else
                BeginNextTurn();
        }
    }

    private void BeginNextTurn()
    {
        TurnStartedAt = reactor.Now;
        if (++_position == 0)
            _firstResponseAt = TurnStartedAt;
        if (_position == _followerCount + (_hasSample ? 1 : 0))
        {
            Finish();
        }
        else if (_position < _followerCount && _followers[_position] is { } follower)
        {
            (_turn, Server.Connection!.Owner) = (Turn.Awaited, follower.Signal);
            _isGuardInText = follower.PeekRequest().Shape == RequestShape.Query;
            if (Server.Connection is not { Input.IsEmpty: true, IsAlive: true })
                follower.Signal.Set();
        }
        else
        {
            BeginDrop();
        }
    }

    private void BeginDrop()
    {
        (_turn, _dropped, Server.Connection!.Owner) = (Turn.Dropped, new(isSample: _position == _followerCount), this);
        if (DueAt == long.MaxValue)
            WakeAfter(s_checkInterval);
    }

    private void DropIfUnwanted()
    {
        if (_turn != Turn.Awaited || _followers[_position] is not null)
            return;

        BeginDrop();
        Advance();
    }

    private void Recall(int start, int end)
    {
        var pool = Server.Pool;
        if (!Requeue(start, end))
            return;

        DropIfUnwanted();
        pool.GrowForWaiters();
    }

    /// <summary>False if none of these followers was left.</summary>
    private bool Requeue(int start, int end)
    {
        var hasAny = false;
        for (var i = end - 1; i >= start; i--)
        {
            if (_followers[i] is not { } follower)
                continue;

            Waste(i);
            Server.Pool.Requeue(follower.Waiter);
            follower.Signal.Set();
            hasAny = true;
        }

        return hasAny;
    }

    private void Waste(int position)
    {
        // The read still runs, and an operator or a cast may have code with a plan.
        var follower = _followers[position]!;
        Server.Residue.OnStoredPlansUsed(follower.StateTracker!.Planner.GetKey(follower));
        Counters.FollowersWasted++;
        Remove(position);
    }

    private void Remove(int position)
    {
        _followers[position]!.Waiter.Pipeline = null;
        _followers[position] = null;
        Counters.Followers--;
    }

    /// <summary>A dropped read must not hold its server, least of all behind a lock. False if it is closed.</summary>
    private bool TryStopDroppedRead()
    {
        var runTime = reactor.Elapsed(TurnStartedAt, reactor.Now) - _roundTrip;
        if (runTime > s_maxDropTime + (RoundTrip.PerLogin * _roundTrip))
        {
            Discard();
            return false;
        }

        if (Server.PendingCancelCount == 0 && runTime >= (_hasCanceled ? s_checkInterval : s_minRunTimeBeforeCancel))
        {
            _hasCanceled = true;
            _ = Server.Pool.PoolSet.Log.WatchAsync(CancelRequest.HoldAndSendAsync(Server), Server.LogName);
        }

        return _server is not null;
    }

    private void WakeAfter(TimeSpan delay) => set.WakeAt(DueAt = reactor.Now + reactor.ToClockTicks(delay));

    private void Discard() =>
        Server.Pool.Discard(Server, Server.Connection!.IsAlive ? CloseReason.NotInSync : CloseReason.ServerLost);

    private void Finish()
    {
        var (server, hasDoubt) = (Server, _dropped.HasDoubt);
        if (_followerCount > 0)
            _budget!.OnPacketEnded(
                reactor.Elapsed(_sentAt, reactor.Now) - _roundTrip,
                IsOverdue ? null : reactor.Elapsed(_firstResponseAt, reactor.Now) / _position
            );

        Close();
        if (hasDoubt && server.IsUsable && !server.Detector.IsCurrent)
            _ = server.Pool.PoolSet.Log.WatchAsync(ResetAfterChangeAsync(server), server.LogName);
        else
            ServerReset.Return(server);
    }

    /// <summary>Any of the reads may have run new code.</summary>
    private static async Task ResetAfterChangeAsync(ServerConnection server)
    {
        await server.Detector.CatchUpAsync(mayScan: false);
        await ServerReset.ReturnAsync(server, needsReset: true, keepSequences: true);
    }

    private void Close()
    {
        Server.Pipeline = null;
        (_server, _budget, DueAt) = (null, null, long.MaxValue);
        set.OnEnded(this);
    }
}
