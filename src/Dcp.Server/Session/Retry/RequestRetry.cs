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
/// request: for a longer one, the record also has the earlier requests. Created per client on first use; on its
/// reactor.
/// </summary>
internal sealed class RequestRetry(ClientSession session)
{
    private const RetryReasons ConflictReasons = RetryReasons.StatementConflict | RetryReasons.TransactionConflict;

    private readonly RecordedRequests _recordedRequests = new();

    private IncrementalHash? _responseHasher;

    /// <summary>The reasons that may apply to the present request, and the one that does.</summary>
    private RetryReasons _possibleReasons;
    private RetryReasons _reason;
    private BufferedResponse _response;
    private Resend _resend;

    /// <summary>Bytes of the client's input that were sent since the request began.</summary>
    private int _sentBytes;

    /// <summary>The request is back in the input.</summary>
    private bool _isRequeued;

    /// <summary>The server has prepared the request's statement again.</summary>
    private bool _isReprepared;

    /// <summary>The number of times that the transaction or single statement has run again after 40001.</summary>
    private int _retryCount;

    /// <summary>The verdict on the part of a response that has arrived.</summary>
    internal enum Decision : byte
    {
        /// <summary>The response is for the client.</summary>
        Forward,

        /// <summary>More of the response is needed to decide.</summary>
        Wait,

        /// <summary>The request has to run again.</summary>
        Retry,
    }

    /// <summary>
    /// The client has received nothing of the response to the present request, of which there is a copy.
    /// </summary>
    internal bool IsBuffering { get; private set; }

    /// <summary>All requests of the present transaction are recorded, so it may run again.</summary>
    internal bool IsRecording { get; private set; }

    /// <summary>A pause between two runs. Meanwhile the client keeps the server, which has nothing to do.</summary>
    internal bool IsBackingOff { get; private set; }

    /// <summary>The part of the present request that the server has; empty if it cannot be put back.</summary>
    internal ReadOnlySpan<byte> SentBytes =>
        IsBuffering && _sentBytes <= _recordedRequests.Current.Length
            ? _recordedRequests.Current[.._sentBytes]
            : default;

    /// <summary>Copies the next request, which is about to be sent. False if it cannot run again.</summary>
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
        if (length == 0 || !_recordedRequests.TryBegin(request.Input[..length]))
        {
            StopRecording();
            return false;
        }

        (_sentBytes, IsBuffering) = (0, true);
        IsRecording = IsReasonPossible(RetryReasons.TransactionConflict);

        return true;
    }

    /// <summary>Copies a read that is not intercepted. See <see cref="RetryEligibility.NeedsOnlyCopy"/>.</summary>
    internal bool TryBeginRead(ServerConnection server, ClientRequest request)
    {
        // If the server has ended unnoticed, the copy runs on the primary.
        session.Lease.MarkUsed();
        if (!TryBegin(server, request))
            return false;
        _sentBytes = request.Length;
        return true;
    }

    /// <summary>Counts bytes of the client's input that went to the server.</summary>
    internal void OnBytesSent(int count) => _sentBytes += count;

    /// <summary>Looks at the part of the response that has arrived, without consuming it.</summary>
    internal Decision InspectResponse(ServerConnection server)
    {
        // In a batch without its Sync, the server has only answered dcp's own queries. ServerLoss handles a lost
        // server, and needs the recorded requests.
        if (server.Replies.IsBatchOpen || FinalMessages.IsServerLost(server))
            return Decision.Forward;
        var hash = IsReasonPossible(RetryReasons.TransactionConflict)
            ? _responseHasher ??= IncrementalHash.CreateHash(HashAlgorithmName.SHA256)
            : null;
        var isQuery = _recordedRequests.Current[0] == (byte)FrontendCode.Query;
        var canSwitchServer = IsReasonPossible(RetryReasons.StandbyRejected) && session.ReadRouter!.CanFallBack;
        var response = BufferedResponse.Peek(
            server,
            isQuery,
            hash,
            includeResults: canSwitchServer || IsReasonPossible(ConflictReasons)
        );
        if (response.IsPartial && (canSwitchServer || IsUndecided(response)))
            return Decision.Wait;
        _resend = ResendRule.Decide(session, ClassifyFailure(response));
        _reason = _resend == Resend.Never ? RetryReasons.None : FindReason(response, canSwitchServer);
        _response = response;
        if (_reason != RetryReasons.None)
            return Decision.Retry;
        RecordOutcome(response);
        return Decision.Forward;
    }

    /// <summary>
    /// Puts the request back into the input. NextRequest: it runs on this server. NeedServer: it waits for another one.
    /// ResponseComplete: the client has been told of the failure after all. SessionEnded: the session has ended.
    /// </summary>
    internal async Task<RelayResult> RunAsync(ServerConnection server)
    {
        if (_reason == RetryReasons.StandbyRejected)
            return RetryOnPrimary(server);

        session.StateTracker?.OnEvents(RelayEvents.Failed);
        var isDiscarded = BufferedResponse.TryDiscard(server);
        if ((_reason & ConflictReasons) != 0)
            return isDiscarded && await RetryConflictAsync(server) is { } result ? result : await GiveUpAsync(server);
        Reprepare(server);
        Requeue(server);
        return RelayResult.NextRequest;
    }

    /// <summary>Counts a replay after the loss of a server. False if the transaction cannot run again.</summary>
    internal bool TryCountReplay()
    {
        if (!IsRecording || _retryCount >= session.Pool!.Settings.MaxTransactionRetries)
            return false;
        _retryCount++;
        return true;
    }

    /// <summary>Records that the present request is back in the input.</summary>
    internal void OnRequeued() => (_isRequeued, IsBuffering) = (IsBuffering, false);

    /// <inheritdoc cref="TransactionReplay.RunAsync"/>
    internal Task<TransactionReplay.Outcome> ReplayAsync(ServerConnection server) =>
        TransactionReplay.RunAsync(session, server, _recordedRequests, _responseHasher);

    /// <summary>Ends buffering, so that the response goes to the client.</summary>
    internal void End()
    {
        _isRequeued = IsBuffering = false;
        if (!IsRecording)
            _recordedRequests.Clear();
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
        _recordedRequests.Clear();
        (_retryCount, _isReprepared) = (0, false);
    }

    /// <summary>
    /// A partial response may still lead to a retry. Once it has results, only a conflict can cause one.
    /// </summary>
    private bool IsUndecided(in BufferedResponse response) =>
        response.Error is not { IsFatal: true } && (IsReasonPossible(ConflictReasons) || !response.HasResults);

    /// <summary>The meaning of a response, if it has an error.</summary>
    private Attempt ClassifyFailure(in BufferedResponse response) =>
        response.HasCommitted ? Attempt.Committed
        : response is { HasBound: false, HasResults: false } && StatementHeader.AppliesTo(_recordedRequests.Current[0])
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
                ? _recordedRequests.CompletedCount == 0
                : (session.Lease.PendingCommit.Traits & SqlTraits.UsesSavepoint) != 0
        )
            ? RetryReasons.None
        : _possibleReasons & RetryReasons.TransactionConflict;

    private int GetMaxRetries(RetryReasons conflict) =>
        conflict switch
        {
            not RetryReasons.None when RetryBackoff.AreRetriesSuspended(session) => 0,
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
    private void RecordOutcome(in BufferedResponse response)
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
            _recordedRequests.CompleteCurrent(hash);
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
    internal RelayResult RetryOnPrimary(ServerConnection server)
    {
        var isReusable = server.Connection!.IsAlive && BufferedResponse.TryDiscard(server) && server.CanRunQuery;
        PrimaryFallback.RouteToPrimary(session, server, _recordedRequests.Current, _response.Error);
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
        new MessageCursor(_recordedRequests.Current).TryRead(out var type, out var body);
        StatementHeader.TryRead(type, body, out var header);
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
    /// Runs the transaction again up to the failed request, which is then back in the input. Null if that is not
    /// possible.
    /// </summary>
    private async Task<RelayResult?> RetryConflictAsync(ServerConnection server)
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
                return null;
            if (canSwitchServer && ShouldSwitchServer(server))
                return RetryOnAnotherServer(server.CloseReason ?? CloseReason.ServerClosed);

            switch (await ReplayAsync(server))
            {
                case TransactionReplay.Outcome.Same:
                    Requeue(server);
                    return RelayResult.NextRequest;
                case TransactionReplay.Outcome.Different or TransactionReplay.Outcome.ServerLost:
                    return null;
                case TransactionReplay.Outcome.SessionEnded:
                    return RelayResult.SessionEnded;
            }
        }

        return null;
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
            session.Lease.Fail(
                CloseReason.LostDuringRetry,
                ErrorFields.Create("FATAL", error.SqlState, error.Message, error.Detail, error.Hint)
            );
            return RelayResult.SessionEnded;
        }

        if (!await TransactionReplay.TrySetStatusAsync(server, _response.Status))
        {
            session.Lease.Fail(CloseReason.LostDuringRetry, LossErrors.CreateFatal(server, LossOutcome.RolledBack));
            return RelayResult.SessionEnded;
        }

        if (_recordedRequests.Current[0] == (byte)FrontendCode.Parse)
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
        var request = _recordedRequests.Current;
        ResendRule.Requeue(session, request[..Math.Min(_sentBytes, request.Length)], _resend, server);
        OnRequeued();
    }
}
