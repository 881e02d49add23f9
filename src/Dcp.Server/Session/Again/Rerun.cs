using System.Security.Cryptography;
using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The reasons to run a request again. <see cref="RetryRequest.ReasonsFor"/> knows the requests, and
/// <see cref="Rerun"/> the signs in their answers.
/// </summary>
/// <remarks>
/// <code>
/// reason       request                              sign in the answer                 runs again          at most
/// Ended        first on a server that was idle      the end, before any sign of life;  on another server   5 times
///                                                   or 57P05 first, then the end
/// Drained      on CockroachDB, nothing behind it    57P01 alone, then the end          on another server   5 times
/// Refused      on a standby, in a transaction       an error of standbys, or the end   on the primary      once
///              that has read nothing
/// Stale        prepares or describes a statement    0A000                              with a new one      once
///              that the server has already
/// Evicted      uses a statement on CockroachDB      26000                              prepared again      once
/// Statement    a single SELECT, INSERT or similar   40001                              after a pause       by setting
/// Transaction  in a transaction block               40001                              from the beginning  by setting
/// </code>
/// </remarks>
[Flags]
internal enum RerunReasons : byte
{
    None = 0,
    Ended = 1,
    Drained = 2,
    Refused = 4,
    Stale = 8,
    Evicted = 16,
    Statement = 32,
    Transaction = 64,
}

/// <summary>
/// Runs a client's request again, if its answer has one of the <see cref="RerunReasons"/>. The answer stays unread
/// until all are ruled out, so the client has received nothing of it. A single statement is a transaction with one
/// request: for a longer one, the record also has the earlier requests. One for each client that needed one; on its
/// reactor.
/// </summary>
internal sealed class Rerun(ClientSession session)
{
    /// <summary>Limit of servers that end before they begin a request. More do not drain at the same time.</summary>
    private const int MostMoves = 5;

    private const RerunReasons Conflicts = RerunReasons.Statement | RerunReasons.Transaction;

    private readonly RequestRecord _record = new();
    private readonly UnbegunRequest _unbegun = new(session);
    private IncrementalHash? _hash;

    /// <summary>The reasons that may apply to the present request, and the one that does.</summary>
    private RerunReasons _possible;
    private RerunReasons _reason;
    private ErrorFields? _error;
    private TransactionStatus _status;

    /// <summary>Bytes of the client's input that were sent since the request began.</summary>
    private int _taken;

    /// <summary>The request is in front again.</summary>
    private bool _isPutBack;

    /// <summary>The server has prepared the request's statement again.</summary>
    private bool _isRenewed;

    /// <summary>The number of servers that have ended before they began the request.</summary>
    private int _moves;

    /// <summary>The number of times that the transaction or single statement has run again after 40001.</summary>
    private int _runs;

    /// <summary>The verdict on the part of an answer that has arrived.</summary>
    internal enum Verdict : byte
    {
        /// <summary>The answer is for the client.</summary>
        Pass,

        /// <summary>More of the answer is needed to decide.</summary>
        Wait,

        /// <summary>The request has to run again.</summary>
        Again,
    }

    /// <inheritdoc cref="UnbegunRequest.AwaitsLife"/>
    internal bool AwaitsLife => _unbegun.AwaitsLife;

    /// <summary>
    /// The client has received nothing of the answer to the present request, of which there is a copy.
    /// </summary>
    internal bool IsHolding { get; private set; }

    /// <summary>A pause between two runs. Meanwhile the client keeps the server, which has nothing to do.</summary>
    internal bool IsPausing { get; private set; }

    /// <summary>Copies the request in front, which is about to be sent. False if it cannot run again.</summary>
    internal bool Begin(ServerConnection server)
    {
        var input = session.Connection.Input;
        var possible = RetryRequest.ReasonsFor(session, server, input);
        // Requests may have arrived behind it since it ran first.
        if (_isPutBack)
            possible |= _possible & (RerunReasons.Drained | RerunReasons.Statement);
        else if (server.Replies.Status == TransactionStatus.Idle)
            Forget();
        if (_isRenewed)
            possible &= ~(RerunReasons.Stale | RerunReasons.Evicted);
        _isPutBack = false;
        _possible = possible;
        var length = possible == RerunReasons.None ? 0 : RetryRequest.LengthOfFirst(input);
        if (length == 0 || !_record.TryBegin(input[..length]))
        {
            Break();
            return false;
        }

        (_taken, IsHolding) = (0, true);
        session.Recording = Has(RerunReasons.Transaction) ? this : null;
        _unbegun.Begin(server, Has(RerunReasons.Ended));
        return true;
    }

    /// <summary>
    /// Copies the read in front, which the relay sends to a standby. False if it needs an exchange, or cannot run
    /// again.
    /// </summary>
    internal bool BeginRead(ServerConnection server)
    {
        var reasons = RetryRequest.ReasonsFor(session, server, session.Connection.Input);
        if ((reasons & ~RerunReasons.Ended) != RerunReasons.Refused)
            return false;
        // If the server has ended unnoticed, the copy runs on the primary.
        session.Lease.Tried();
        if (!Begin(server))
            return false;
        _taken = _record.Present.Length;
        return true;
    }

    /// <summary>Counts bytes of the client's input that went to the server.</summary>
    internal void Took(int count) => _taken += count;

    /// <summary>Looks for the sign of life, if the server was asked for one.</summary>
    internal Verdict LookForLife(ServerConnection server) =>
        AwaitsLife ? LookForEnd(server, RerunReasons.Ended) : Verdict.Pass;

    /// <summary>Looks at the part of the answer that has arrived, without consuming it.</summary>
    internal Verdict Look(ServerConnection server)
    {
        if (AwaitsLife)
        {
            var verdict = LookForEnd(server, RerunReasons.Ended);
            if (AwaitsLife || verdict != Verdict.Pass)
                return verdict;
        }

        // In a batch without its Sync, the server has only answered dcp's own questions.
        if (server.Replies.IsBatchOpen)
            return Verdict.Pass;
        if (Has(RerunReasons.Ended) && LookForEnd(server, RerunReasons.Ended) is var timeout and not Verdict.Pass)
            return timeout;
        if (Has(RerunReasons.Drained) && LookForEnd(server, RerunReasons.Drained) is var end and not Verdict.Pass)
            return end;
        if ((_possible & ~(RerunReasons.Ended | RerunReasons.Drained)) == 0)
            return Verdict.Pass;
        var hash = Has(RerunReasons.Transaction)
            ? _hash ??= IncrementalHash.CreateHash(HashAlgorithmName.SHA256)
            : null;
        var isQuery = _record.Present[0] == (byte)FrontendCode.Query;
        var mayMove = Has(RerunReasons.Refused) && session.Reads!.MayMove;
        var answer = HeldAnswer.Read(server, isQuery, hash, withResults: mayMove || Has(Conflicts));
        if (answer.IsPartial && (mayMove || IsUndecided(answer)))
            return Verdict.Wait;
        (_reason, _error, _status) = (ReasonIn(server, answer, mayMove), answer.Error, answer.Status);
        if (_reason != RerunReasons.None)
            return Verdict.Again;
        Passes(answer);
        return Verdict.Pass;
    }

    /// <summary>
    /// Puts the request in front again. NeedInput: it runs on this server. NeedServer: it waits for another one.
    /// Answered: the client has been told of the failure after all. Over: the session has ended.
    /// </summary>
    internal async Task<RelayStep> RunAsync(ServerConnection server)
    {
        switch (_reason)
        {
            case RerunReasons.Ended:
                return Move(server, "closed while idle: retrying on another connection");
            case RerunReasons.Drained:
                server.HasSentShutdown = true;
                return Move(server, "node is draining: retrying on another connection");
            case RerunReasons.Refused:
                return LeaveStandby(server);
        }

        session.FollowedState?.Heard(RelayEvents.Failed);
        var isDropped = HeldAnswer.Drop(server);
        if ((_reason & Conflicts) != 0)
            return isDropped && await RetryAsync(server) is { } step ? step : await GiveUpAsync(server);
        Renew(server);
        PutBack();
        return RelayStep.NeedInput;
    }

    /// <summary>The answer goes to the client.</summary>
    internal void End()
    {
        _unbegun.End();
        _isPutBack = IsHolding = false;
        if (session.Recording is null)
            _record.Clear();
    }

    /// <summary>Drops the record, because the server received something that is not in it.</summary>
    internal void Break()
    {
        session.Recording = null;
        End();
    }

    /// <summary>Frees everything at the end of the session.</summary>
    internal void Release()
    {
        Break();
        _hash?.Dispose();
        _hash = null;
    }

    private bool Has(RerunReasons reason) => (_possible & reason) != 0;

    private void Forget()
    {
        _record.Clear();
        (_runs, _moves, _isRenewed) = (0, 0, false);
    }

    /// <summary>Checks whether the server has ended without beginning the request.</summary>
    private Verdict LookForEnd(ServerConnection server, RerunReasons reason)
    {
        _reason = reason;
        var verdict = _unbegun.Look(server, reason);
        // Data of a COPY behind the request cannot be put back.
        var mayMove = _moves < MostMoves && _taken <= _record.Present.Length;
        return verdict == Verdict.Again && !mayMove ? Verdict.Pass : verdict;
    }

    /// <summary>An answer with results can only be taken back if all of it is held, which is for conflicts.</summary>
    private bool IsUndecided(in HeldAnswer answer) =>
        answer.Error is not { IsFatal: true } && (Has(Conflicts) || !answer.HasResults);

    private RerunReasons ReasonIn(ServerConnection server, in HeldAnswer answer, bool mayMove)
    {
        var reason = !answer.IsWhole
            ? RerunReasons.None
            : answer.Error?.SqlState switch
            {
                SqlState.SerializationFailure when _runs < MostRuns(ConflictOf(answer)) => ConflictOf(answer),
                SqlState.FeatureNotSupported => _possible & RerunReasons.Stale,
                SqlState.InvalidStatementName => _possible & RerunReasons.Evicted,
                _ => RerunReasons.None,
            };
        if (reason != RerunReasons.None || !Has(RerunReasons.Refused))
            return reason;
        if (mayMove)
            return StandbyRead.IsFailed(server, answer) ? RerunReasons.Refused : RerunReasons.None;
        StandbyRead.Note(session.Reads!, answer);
        return RerunReasons.None;
    }

    /// <summary>
    /// The kind of conflict, if the answer is one. None if something may be committed: a part of several statements
    /// outside of a transaction block, or a transaction before this one.
    /// </summary>
    private RerunReasons ConflictOf(in HeldAnswer answer) =>
        Has(RerunReasons.Statement) ? RerunReasons.Statement
        : answer.HasCommitted || (answer.Status == TransactionStatus.Idle && _record.Earlier == 0) ? RerunReasons.None
        : _possible & RerunReasons.Transaction;

    private int MostRuns(RerunReasons conflict) =>
        conflict switch
        {
            not RerunReasons.None when RetryPause.IsSuspended(session) => 0,
            RerunReasons.Statement => session.Pool!.Settings.RetrySerialization,
            RerunReasons.Transaction => session.Pool!.Settings.RetryTransactions,
            _ => 0,
        };

    private void CountFailure(RerunReasons conflict)
    {
        if (conflict == RerunReasons.Statement)
            session.Counters.RetriesExhausted++;
        else if (conflict == RerunReasons.Transaction)
            session.Counters.TransactionsGivenUp++;
    }

    /// <summary>Counts the outcome, and keeps the answer's hash if the transaction continues.</summary>
    private void Passes(in HeldAnswer answer)
    {
        if (answer.Error?.SqlState == SqlState.SerializationFailure)
            CountFailure(ConflictOf(answer));
        else if (_runs > 0 && answer.Error is null && Has(RerunReasons.Statement))
            session.Counters.RetriesSucceeded++;
        else if (_runs > 0 && answer.HasCommitted)
            session.Counters.TransactionsRecovered++;

        // What is committed must not run twice.
        if (answer is { IsWhole: true, HasCommitted: false, Hash: { } hash, Status: not TransactionStatus.Idle })
            _record.Answered(hash);
        else
            session.Recording = null;
    }

    /// <summary>
    /// Leaves the server, which has not begun the request. Changes to prepared statements that were expected from the
    /// request are undone, as after any error.
    /// </summary>
    private RelayStep Move(ServerConnection server, string reason)
    {
        server.Replies.Received(BackendCode.ErrorResponse);
        _moves++;
        return RunElsewhere(reason);
    }

    /// <summary>Ends the lease. The request then waits for another server, as if it had just arrived.</summary>
    private RelayStep RunElsewhere(string reason)
    {
        PutBack();
        session.Counters.Reruns++;
        Serve.LeaveServer(session, reason);
        return RelayStep.NeedServer;
    }

    /// <summary>Sends the request to the primary, because the standby has not answered it.</summary>
    internal RelayStep LeaveStandby(ServerConnection server)
    {
        var isWell = server.Connection!.IsAlive && HeldAnswer.Drop(server) && server.IsQuiet;
        StandbyRead.Leave(session, server, _record.Present, _error);
        Replay.ForgetPrepared(session, null, _record.Present);
        PutBack();
        if (isWell)
            Serve.RollBack(session);
        else
            Serve.LeaveServer(session, "standby did not complete a read");
        return RelayStep.NeedServer;
    }

    /// <summary>Makes the server prepare the statement again that the request begins with.</summary>
    private void Renew(ServerConnection server)
    {
        _isRenewed = true;
        RetryRequest.TryNext(_record.Present, out var type, out var body, out _);
        StatementHead.TryRead(type, body, out var head);
        if (session.FollowedStatements is not { } statements || statements.Mine.Find(head.Name) is not { } named)
            return;
        if (_reason == RerunReasons.Evicted)
        {
            server.Statements.Doubt(named.Statement);
            return;
        }

        named.Statement.IsRetired = true;
        named.Statement = statements.Scope.Intern(named.Statement.Body);
        Replay.ForgetPrepared(session, server, _record.Present);
    }

    /// <summary>
    /// Runs the transaction again up to the failed request, which is then in front again. Null if that is not possible.
    /// </summary>
    private async Task<RelayStep?> RetryAsync(ServerConnection server)
    {
        var isStatement = _reason == RerunReasons.Statement;
        while (_runs < MostRuns(_reason))
        {
            _runs++;
            if (isStatement)
                session.Counters.Retries++;
            else
                session.Counters.TransactionReruns++;
            // Nothing of a single statement is left on the server, so any other will do.
            var mayLeave = isStatement && !session.KeepsServer;
            await PauseAsync(server, mayLeave);
            if (session.IsOver())
                return RelayStep.Over;
            if (session.Waiter.IsCancelAsked)
                return null;
            if (mayLeave && IsToBeLeft(server))
            {
                Replay.ForgetPrepared(session, null, _record.Present);
                return RunElsewhere(server.CloseNeeded ?? "server closed the connection");
            }

            switch (await Replay.RunAsync(session, server, _record, _hash))
            {
                case Replay.Outcome.Same:
                    Replay.ForgetPrepared(session, server, _record.Present);
                    PutBack();
                    return RelayStep.NeedInput;
                case Replay.Outcome.Different:
                    return null;
                case Replay.Outcome.Over:
                    return RelayStep.Over;
            }
        }

        return null;
    }

    private async Task PauseAsync(ServerConnection server, bool mayLeave)
    {
        using Deadline end = new(session.Signal, RetryPause.Of(session.Id, _runs));
        IsPausing = true;
        while (!end.IsOver && !session.Waiter.IsCancelAsked && !session.IsOver() && !(mayLeave && IsToBeLeft(server)))
            await session.Signal.WaitAsync();
        IsPausing = false;
    }

    private static bool IsToBeLeft(ServerConnection server) => server.CloseNeeded is not null || !server.IsUsable;

    /// <summary>
    /// Gives the client the original error, or that of its cancel request, and puts the server in the state that the
    /// client expects.
    /// </summary>
    private async Task<RelayStep> GiveUpAsync(ServerConnection server)
    {
        CountFailure(_reason);
        if (!await Replay.TrySetStatusAsync(server, _status))
        {
            session.Lease.Break("lost during a transaction retry", null);
            return RelayStep.Over;
        }

        if (_record.Present[0] == (byte)FrontendCode.Parse)
            BackendMessages.WriteParseComplete(session.Connection);
        BackendMessages.WriteErrorResponse(session.Connection, session.Waiter.IsCancelAsked ? Serve.Canceled : _error!);
        session.Waiter.IsCancelAsked = false;
        Break();
        return RelayStep.Answered;
    }

    /// <summary>Puts the part of the request in front again that was taken from there.</summary>
    private void PutBack()
    {
        session.Connection.PutBack(_record.Present[..Math.Min(_taken, _record.Present.Length)]);
        session.Gears.Unread();
        (_isPutBack, IsHolding) = (true, false);
    }
}
