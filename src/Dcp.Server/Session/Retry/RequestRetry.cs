using System.Security.Cryptography;
using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The reasons to run a request again. <see cref="RetryEligibility.GetPossibleReasons"/> knows the requests, and
/// <see cref="RequestRetry"/> the signs in their responses. <see cref="ServerLoss"/> handles a missing response.
/// </summary>
/// <remarks>
/// <code>
/// reason               request                    sign in the response          runs again          at most
/// StandbyRejected      on a standby, before its   a standby's error             on the primary      once
///                      transaction has read
/// StalePlan            prepares or describes a    0A000                         with a new one      once
///                      statement of the server
/// StatementEvicted     binds on CockroachDB       26000                         prepared again      once
/// StatementConflict    a single statement         40001                         after a pause       by setting
/// TransactionConflict  in a transaction block     40001                         from the beginning  by setting
/// </code>
/// </remarks>
[Flags]
internal enum RetryReasons : byte
{
    None = 0,
    StandbyRejected = 1,
    StalePlan = 2,
    StatementEvicted = 4,
    StatementConflict = 8,
    TransactionConflict = 16,
}

/// <summary>
/// Runs a client's request again, if its response has one of the <see cref="RetryReasons"/>. The response stays unread
/// until all are ruled out, so the client has received nothing of it. A single statement is a transaction with one
/// request: for a longer one, the journal also has the earlier requests. Created per client on first use; on its
/// reactor.
/// </summary>
internal sealed class RequestRetry(ClientSession session)
{
    private const RetryReasons ConflictReasons = RetryReasons.StatementConflict | RetryReasons.TransactionConflict;

    private IncrementalHash? _responseHasher;

    /// <summary>The reasons that may apply to the present request, and the one that does.</summary>
    private RetryReasons _possibleReasons;
    private RetryReasons _reason;
    private BufferedResponse _response;
    private Resend _resend;

    private FrontendCode _firstMessageType;

    /// <summary>The request is back in the input.</summary>
    private bool _isRequeued;

    /// <summary>The server has prepared the request's statement again.</summary>
    private bool _isReprepared;

    /// <summary>The number of times that the transaction or single statement has run again after 40001.</summary>
    private int _retryCount;

    /// <summary>
    /// The response to the present request is held until it is clear that the request does not run again.
    /// </summary>
    internal bool IsBuffering { get; private set; }

    /// <summary>All requests of the present transaction are recorded, so it may run again.</summary>
    internal bool IsRecording { get; private set; }

    /// <summary>A pause between two runs. Meanwhile the client keeps the server, which has nothing to do.</summary>
    internal bool IsBackingOff { get; private set; }

    /// <summary>Adds the next request to the journal, before it is sent. False if it cannot run again.</summary>
    internal bool TryBegin(ServerConnection server, ClientRequest request)
    {
        var possibleReasons = RetryEligibility.GetPossibleReasons(session, server, request);
        // A requeued request keeps this reason, even if more requests have arrived behind it.
        if (_isRequeued)
            possibleReasons |= _possibleReasons & RetryReasons.StatementConflict;
        else if (server.Replies.Status == TransactionStatus.Idle)
            Reset();
        if (_isReprepared)
            possibleReasons &= ~(RetryReasons.StalePlan | RetryReasons.StatementEvicted);
        _isRequeued = false;
        _possibleReasons = possibleReasons;
        var length = possibleReasons == RetryReasons.None ? 0 : request.Length;
        if (length == 0 || session.Lease.Journal.AnsweredLength + length > RequestJournal.MaxLength)
        {
            StopRecording();
            return false;
        }

        session.Lease.Journal.Add(session, server, request.Input[..length]);
        (_firstMessageType, IsBuffering) = (request.FirstMessageType, true);
        IsRecording = IsReasonPossible(RetryReasons.TransactionConflict);

        return true;
    }

    /// <summary>
    /// Looks at the part of the response that has arrived, without consuming it. Accepted: it may go to the client.
    /// </summary>
    internal RelayResult InspectResponse(ServerConnection server)
    {
        // The client has a part of the response, the server has more than the journal, or ReadyForQuery may never come.
        if (!session.Lease.Journal.HasAllSent(session) || server.Replies.MaySkipQuery)
        {
            StopRecording();
            return RelayResult.Accepted;
        }

        // In a batch without its Sync, the server has only answered dcp's own queries. ServerLoss handles a lost
        // server, and needs the journal.
        if (server.Replies.IsBatchOpen || FinalMessages.IsServerLost(server))
            return RelayResult.Accepted;
        var hash = IsReasonPossible(RetryReasons.TransactionConflict)
            ? _responseHasher ??= IncrementalHash.CreateHash(HashAlgorithmName.SHA256)
            : null;
        var isQuery = _firstMessageType == FrontendCode.Query;
        var canSwitchServer = IsReasonPossible(RetryReasons.StandbyRejected) && session.ReadRouter!.CanFallBack;
        var includeResults = canSwitchServer || IsReasonPossible(ConflictReasons);
        var response = BufferedResponse.Peek(server, isQuery, hash, includeResults);
        if (response.IsPartial && (canSwitchServer || IsUndecided(response)))
            return RelayResult.NeedInput;
        _resend = ResendRule.Decide(session, ClassifyFailure(response));
        _reason = _resend == Resend.Never ? RetryReasons.None : FindReason(response, canSwitchServer);
        _response = response;
        if (_reason != RetryReasons.None)
            return _reason == RetryReasons.StandbyRejected ? RetryOnPrimary(server) : RelayResult.RetryDue;
        RecordOutcome(server, response);
        End();
        return RelayResult.Accepted;
    }

    /// <summary>
    /// Puts the request back into the input. NextRequest: it runs on this server. NeedServer: it waits for another one.
    /// ResponseComplete: the client has been told of the failure after all. SessionEnded: the session has ended.
    /// </summary>
    internal async Task<RelayResult> RunAsync(ServerConnection server)
    {
        session.StateTracker?.OnEvents(ServerEvents.Failed);
        var isDiscarded = BufferedResponse.TryDiscard(server);
        if ((_reason & ConflictReasons) != 0)
            return isDiscarded ? await RetryConflictAsync(server) : await GiveUpAsync(server);
        Reprepare(server);
        Requeue(server);
        return RelayResult.NextRequest;
    }

    /// <summary>Counts a replay after the loss of a server. False if retry_transactions allows no more.</summary>
    internal bool TryCountReplay()
    {
        if (_retryCount >= session.Pool!.Settings.MaxTransactionRetries)
            return false;
        _retryCount++;
        return true;
    }

    /// <summary>Records that the present request is back in the input.</summary>
    internal void OnRequeued() => (_isRequeued, IsBuffering) = (IsBuffering, false);

    /// <summary>Records that a statement of the transaction would not mean the same if it ran again.</summary>
    internal void ForbidReplay() =>
        (IsRecording, _possibleReasons) = (false, _possibleReasons & ~RetryReasons.TransactionConflict);

    /// <summary>Ends buffering, so that the response goes to the client.</summary>
    internal void End()
    {
        _isRequeued = IsBuffering = false;
        if (!IsRecording)
            session.Lease.Journal.ClearAnswered();
    }

    /// <summary>Drops the record, because the server received something that is not in it.</summary>
    internal void StopRecording()
    {
        IsRecording = false;
        End();
    }

    /// <summary>Records that the server has received input that was not intercepted.</summary>
    internal void OnUnrecordedInput()
    {
        if (IsRecording)
            StopRecording();
    }

    /// <summary>Frees everything at the end of the session.</summary>
    internal void Release()
    {
        StopRecording();
        _responseHasher?.Dispose();
        _responseHasher = null;
    }

    private bool IsReasonPossible(RetryReasons reason) => (_possibleReasons & reason) != 0;

    private void Reset()
    {
        session.Lease.Journal.ClearAnswered();
        (_retryCount, _isReprepared) = (0, false);
    }

    /// <summary>
    /// A partial response may still lead to a retry. Once its statement runs, only a conflict can cause one.
    /// </summary>
    private bool IsUndecided(in BufferedResponse response) =>
        response.Error is not { IsFatal: true }
        && (IsReasonPossible(ConflictReasons) || response is { HasResults: false, HasNoticeAfterBind: false });

    /// <summary>The meaning of a response, if it has an error.</summary>
    private Attempt ClassifyFailure(in BufferedResponse response) =>
        response.HasCommitted ? Attempt.Committed
        : response is { HasBound: false, HasResults: false } && StatementHeader.AppliesTo((byte)_firstMessageType)
            ? Attempt.NotStarted
        : Attempt.Failed;

    private RetryReasons FindReason(in BufferedResponse response, bool canSwitchServer)
    {
        var reason = !response.IsComplete
            ? RetryReasons.None
            : response.Error?.SqlState switch
            {
                SqlState.SerializationFailure when _retryCount < GetMaxRetries(ClassifyConflict(response)) =>
                    ClassifyConflict(response),
                // A request that has begun a block has left it failed.
                _ when response.Status != TransactionStatus.Idle => RetryReasons.None,
                SqlState.FeatureNotSupported => _possibleReasons & RetryReasons.StalePlan,
                SqlState.InvalidStatementName => _possibleReasons & RetryReasons.StatementEvicted,
                _ => RetryReasons.None,
            };
        if (reason != RetryReasons.None || !IsReasonPossible(RetryReasons.StandbyRejected))
            return reason;
        if (canSwitchServer)
            return PrimaryFallback.IsRequired(response) ? RetryReasons.StandbyRejected : RetryReasons.None;
        PrimaryFallback.RecordResponse(session, response);
        return RetryReasons.None;
    }

    /// <summary>
    /// The kind of conflict, if the response is one. None for several statements outside of a transaction block, and
    /// if the client can roll back to a savepoint: after a replay that fails halfway, it would find another one.
    /// </summary>
    private RetryReasons ClassifyConflict(in BufferedResponse response) =>
        IsReasonPossible(RetryReasons.StatementConflict) ? RetryReasons.StatementConflict
        : response.HasCommitted
        || (
            response.Status == TransactionStatus.Idle
                ? session.Lease.Journal.Answered.Count == 0
                : (session.Lease.PendingCommit.Traits & SqlTraits.UsesSavepoint) != 0
        )
            ? RetryReasons.None
        : _possibleReasons & RetryReasons.TransactionConflict;

    private int GetMaxRetries(RetryReasons conflict) =>
        conflict switch
        {
            not RetryReasons.None when RetryBackoff.AreRetriesSuspended(session.ServerPool) => 0,
            RetryReasons.StatementConflict => session.Pool!.Settings.MaxSerializationRetries,
            RetryReasons.TransactionConflict => session.Pool!.Settings.MaxTransactionRetries,
            _ => 0,
        };

    private void CountRetriesExhausted(RetryReasons conflict)
    {
        if (conflict == RetryReasons.StatementConflict)
            session.Counters.RetriesExhausted++;
        else if (conflict == RetryReasons.TransactionConflict)
            session.Counters.TransactionRetriesExhausted++;
    }

    /// <summary>Counts the outcome, and keeps the response's hash if the transaction continues.</summary>
    private void RecordOutcome(ServerConnection server, in BufferedResponse response)
    {
        if (response.Error?.SqlState == SqlState.SerializationFailure)
            CountRetriesExhausted(ClassifyConflict(response));
        else if (_retryCount > 0 && response.Error is null && IsReasonPossible(RetryReasons.StatementConflict))
            session.Counters.RetriesSucceeded++;
        else if (_retryCount > 0 && response.HasCommitted)
            session.Counters.TransactionsRecovered++;

        // A replay may get further than the first attempt, so this response proves nothing about it.
        if (
            response is { HasReadyForQuery: true, Hash: { } hash, Status: not TransactionStatus.Idle }
            && ResendRule.Decide(session, response.HasCommitted ? Attempt.Committed : Attempt.Unconfirmed)
                == Resend.Unchanged
        )
            session.Lease.Journal.KeepForReplay(server, hash);
        else
            IsRecording = false;
    }

    /// <summary>Ends the lease. The request then waits for another server, as if it had just arrived.</summary>
    private RelayResult RetryOnAnotherServer(CloseReason reason)
    {
        Requeue(null);
        session.Counters.RequestRetries++;
        session.DiscardServer(reason);
        return RelayResult.NeedServer;
    }

    /// <summary>Sends the request to the primary, because the standby has failed it.</summary>
    private RelayResult RetryOnPrimary(ServerConnection server)
    {
        var isReusable =
            server.Connection!.IsAlive
            && BufferedResponse.TryDiscard(server)
            && (server.CanRunQuery || server.Pipeline is not null);
        PrimaryFallback.RouteToPrimary(session, server, session.Lease.Journal.GetUnanswered(server), _response.Error);
        Requeue(null);
        if (isReusable)
            session.RollBackAndRelease();
        else
            session.DiscardServer(CloseReason.StandbyReadFailed);
        return RelayResult.NeedServer;
    }

    /// <summary>Makes the server prepare the statement again that the request begins with.</summary>
    private void Reprepare(ServerConnection server)
    {
        _isReprepared = true;
        var request = session.Lease.Journal.GetUnanswered(server);
        StatementHeader.TryRead(_firstMessageType, request[MessageScanner.HeaderSize..], out var header);
        if (
            session.TrackedStatements is not { } statements
            || statements.ClientStatements.Find(header.Name) is not { } clientStatement
        )
            return;
        if (_reason == RetryReasons.StatementEvicted)
        {
            server.Statements.Invalidate(clientStatement.Statement);
            return;
        }

        clientStatement.Statement.IsRetired = true;
        clientStatement.Statement = statements.Scope.Intern(clientStatement.Statement.Body);
    }

    /// <summary>
    /// Runs the transaction again up to the failed request, which is then back in the input, or gives up.
    /// </summary>
    private async Task<RelayResult> RetryConflictAsync(ServerConnection server)
    {
        var isStatement = _reason == RetryReasons.StatementConflict;
        while (_retryCount < GetMaxRetries(_reason))
        {
            _retryCount++;
            if (isStatement)
                session.Counters.StatementRetries++;
            else
                session.Counters.TransactionRetries++;
            // Nothing of a single statement is left on the server, so any other will do.
            var canSwitchServer = isStatement && !session.RetainsServer;
            await BackOffAsync(server, canSwitchServer);
            if (session.TryFinish())
                return RelayResult.SessionEnded;
            if (session.Waiter.IsCancelRequested)
                break;
            if (canSwitchServer && ShouldSwitchServer(server))
                return RetryOnAnotherServer(server.CloseReason ?? CloseReason.ServerClosed);

            switch (await TransactionReplay.RunAsync(session, server))
            {
                case TransactionReplay.Outcome.Same:
                    Requeue(server);
                    return RelayResult.NextRequest;
                case TransactionReplay.Outcome.Different or TransactionReplay.Outcome.ServerLost:
                    return await GiveUpAsync(server);
                case TransactionReplay.Outcome.SessionEnded:
                    return RelayResult.SessionEnded;
            }
        }

        return await GiveUpAsync(server);
    }

    private async Task BackOffAsync(ServerConnection server, bool canSwitchServer)
    {
        using Deadline delay = new(session.Signal, RetryBackoff.GetDelay(session.Id, _retryCount));
        IsBackingOff = true;
        while (
            !delay.IsExpired
            && !session.Waiter.IsCancelRequested
            && !session.TryFinish()
            && !(canSwitchServer && ShouldSwitchServer(server))
        )
            await session.Signal.WaitAsync();
        IsBackingOff = false;
    }

    private static bool ShouldSwitchServer(ServerConnection server) =>
        server.CloseReason is not null || !server.IsUsable;

    /// <summary>
    /// Gives the client the original error, or that of its cancel request, and puts the server in the state that the
    /// client expects.
    /// </summary>
    private async Task<RelayResult> GiveUpAsync(ServerConnection server)
    {
        CountRetriesExhausted(_reason);
        var error = session.Waiter.IsCancelRequested ? RequestRejection.CanceledError : _response.Error!;

        // The results before the error are gone. Without them, it would blame another statement, such as a BEGIN.
        if (_response.HasCompletedStatement)
        {
            session.Lease.Fail(CloseReason.LostDuringRetry, error);
            return RelayResult.SessionEnded;
        }

        if (!await ServerQuery.TrySetStatusAsync(server, _response.Status))
        {
            session.Lease.Fail(CloseReason.LostDuringRetry, LossErrors.CreateFatal(server, LossOutcome.RolledBack));
            return RelayResult.SessionEnded;
        }

        if (_firstMessageType == FrontendCode.Parse)
            BackendMessages.WriteParseComplete(session.Connection);
        BackendMessages.WriteErrorResponse(session.Connection, error);
        session.Waiter.IsCancelRequested = false;
        StopRecording();
        return RelayResult.ResponseComplete;
    }

    /// <summary>Puts the sent part of the request back into the input.</summary>
    /// <param name="server">The server that runs it again; null if that is another one.</param>
    private void Requeue(ServerConnection? server)
    {
        var sentBytes = session.Lease.Journal.GetSent(session, session.Lease.ActiveServer);
        ResendRule.Requeue(session, sentBytes, _resend, server);
        OnRequeued();
    }
}

/// <summary>The pause before a request that failed with 40001 runs again.</summary>
internal static class RetryBackoff
{
    private static readonly TimeSpan s_initialDelay = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan s_maxDelay = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// Nothing runs again while the pool is overloaded. A retry keeps its server through the pause and the next run,
    /// while other clients give up waiting for one.
    /// </summary>
    internal static bool AreRetriesSuspended(Pool pool) => pool.IsShedding;

    /// <summary>
    /// The pause doubles with each attempt, and differs between clients, so that those that collided do not collide
    /// again. It uses no random numbers, so that simulations can be repeated.
    /// </summary>
    internal static TimeSpan GetDelay(long clientId, int attempt)
    {
        var delay = s_initialDelay * (1 << Math.Min(attempt - 1, 10));
        if (delay > s_maxDelay)
            delay = s_maxDelay;
        var jitter = (uint)((clientId * 0x9E3779B9) + (attempt * 0x85EBCA6B)) / (double)uint.MaxValue;
        return delay * (0.5 + (jitter / 2));
    }
}
