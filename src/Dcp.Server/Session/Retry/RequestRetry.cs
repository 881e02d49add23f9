using System.Security.Cryptography;
using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The reasons to run a request again. <see cref="RetryEligibility.GetPossibleReasons"/> knows the requests, and
/// <see cref="RequestRetry"/> the signs in their responses.
/// </summary>
/// <remarks>
/// <code>
/// reason               request                    sign in the response          runs again          at most
/// ClosedWhileIdle      first on an idle server    the end, before the probe's   on another server   5 times
///                                                 reply; or 57P05, then the end
/// NodeDraining         alone, on CockroachDB      57P01 alone, then the end     on another server   5 times
/// StandbyRejected      on a standby, before its   a standby's error, or the     on the primary      once
///                      transaction has read       end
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
    ClosedWhileIdle = 1,
    NodeDraining = 2,
    StandbyRejected = 4,
    StalePlan = 8,
    StatementEvicted = 16,
    StatementConflict = 32,
    TransactionConflict = 64,
}

/// <summary>
/// Runs a client's request again, if its response has one of the <see cref="RetryReasons"/>. The response stays unread
/// until all are ruled out, so the client has received nothing of it. A single statement is a transaction with one
/// request: for a longer one, the record also has the earlier requests. Created per client on first use; on its
/// reactor.
/// </summary>
internal sealed class RequestRetry(ClientSession session)
{
    /// <summary>Maximum number of server switches for one request. More nodes than this do not drain at once.</summary>
    private const int MaxServerSwitches = 5;

    private const RetryReasons ConflictReasons = RetryReasons.StatementConflict | RetryReasons.TransactionConflict;

    private readonly RecordedRequests _recordedRequests = new();
    private readonly LivenessProbe _livenessProbe = new(session);
    private IncrementalHash? _responseHasher;

    /// <summary>The reasons that may apply to the present request, and the one that does.</summary>
    private RetryReasons _possibleReasons;
    private RetryReasons _reason;
    private ErrorFields? _responseError;
    private TransactionStatus _responseStatus;

    /// <summary>Bytes of the client's input that were sent since the request began.</summary>
    private int _sentBytes;

    /// <summary>The request is back in the input.</summary>
    private bool _isRequeued;

    /// <summary>The server has prepared the request's statement again.</summary>
    private bool _isReprepared;

    /// <summary>The number of servers that have ended before they began the request.</summary>
    private int _serverSwitchCount;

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

    /// <inheritdoc cref="LivenessProbe.IsPending"/>
    internal bool AwaitsLivenessProbe => _livenessProbe.IsPending;

    /// <summary>
    /// The request was only recorded in case its server had ended while idle, and that server has answered the probe.
    /// </summary>
    internal bool IsRuledOut => _possibleReasons == RetryReasons.ClosedWhileIdle && !AwaitsLivenessProbe;

    /// <summary>
    /// The client has received nothing of the response to the present request, of which there is a copy.
    /// </summary>
    internal bool IsBuffering { get; private set; }

    /// <summary>All requests of the present transaction are recorded, so it may run again.</summary>
    internal bool IsRecording { get; private set; }

    /// <summary>A pause between two runs. Meanwhile the client keeps the server, which has nothing to do.</summary>
    internal bool IsBackingOff { get; private set; }

    /// <summary>Copies the next request, which is about to be sent. False if it cannot run again.</summary>
    internal bool TryBegin(ServerConnection server, ClientRequest request)
    {
        var possibleReasons = RetryEligibility.GetPossibleReasons(session, server, request);
        // A requeued request keeps these reasons, even if more requests have arrived behind it.
        if (_isRequeued)
            possibleReasons |= _possibleReasons & (RetryReasons.NodeDraining | RetryReasons.StatementConflict);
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
        _livenessProbe.Begin(server, IsReasonPossible(RetryReasons.ClosedWhileIdle));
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

    /// <summary>Checks the reply to the liveness probe, if one was sent.</summary>
    internal Decision CheckLiveness(ServerConnection server) =>
        AwaitsLivenessProbe ? CheckServerClosed(server, RetryReasons.ClosedWhileIdle) : Decision.Forward;

    /// <summary>Looks at the part of the response that has arrived, without consuming it.</summary>
    internal Decision InspectResponse(ServerConnection server)
    {
        if (AwaitsLivenessProbe)
        {
            var decision = CheckServerClosed(server, RetryReasons.ClosedWhileIdle);
            if (AwaitsLivenessProbe || decision != Decision.Forward)
                return decision;
        }

        // In a batch without its Sync, the server has only answered dcp's own queries.
        if (server.Replies.IsBatchOpen)
            return Decision.Forward;
        if (
            IsReasonPossible(RetryReasons.ClosedWhileIdle)
            && CheckServerClosed(server, RetryReasons.ClosedWhileIdle) is var idleDecision and not Decision.Forward
        )
            return idleDecision;
        if (
            IsReasonPossible(RetryReasons.NodeDraining)
            && CheckServerClosed(server, RetryReasons.NodeDraining) is var drainDecision and not Decision.Forward
        )
            return drainDecision;
        if ((_possibleReasons & ~(RetryReasons.ClosedWhileIdle | RetryReasons.NodeDraining)) == 0)
            return Decision.Forward;

        // ServerLoss handles a lost server, and needs the recorded requests.
        if (!IsReasonPossible(RetryReasons.StandbyRejected) && FinalMessages.IsServerLost(server))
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
        (_reason, _responseError, _responseStatus) = (
            FindReason(server, response, canSwitchServer),
            response.Error,
            response.Status
        );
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
        switch (_reason)
        {
            case RetryReasons.ClosedWhileIdle:
                return RetryUnstarted(server, CloseReason.ClosedWhileIdle);
            case RetryReasons.NodeDraining:
                server.OnError(isShutdown: true);
                return RetryUnstarted(server, CloseReason.NodeDraining);
            case RetryReasons.StandbyRejected:
                return RetryOnPrimary(server);
        }

        session.StateTracker?.OnEvents(RelayEvents.Failed);
        var isDiscarded = BufferedResponse.TryDiscard(server);
        if ((_reason & ConflictReasons) != 0)
            return isDiscarded && await RetryConflictAsync(server) is { } result ? result : await GiveUpAsync(server);
        Reprepare(server);
        Requeue();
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

    /// <summary>Puts the request of a lost server back into the input. False if it cannot run again.</summary>
    internal bool TryRequeueAfterLoss()
    {
        if (!IsBuffering || _sentBytes > _recordedRequests.Current.Length || !TryCountReplay())
            return false;
        session.Counters.RequestRetries += _recordedRequests.CompletedCount == 0 ? 1 : 0;
        RepeatedRequest.ForgetPrepared(session, null, _recordedRequests.Current[.._sentBytes]);
        _livenessProbe.End();
        Requeue();
        return true;
    }

    /// <inheritdoc cref="TransactionReplay.RunAsync"/>
    internal Task<TransactionReplay.Outcome> ReplayAsync(ServerConnection server) =>
        TransactionReplay.RunAsync(session, server, _recordedRequests, _responseHasher);

    /// <summary>Ends buffering, so that the response goes to the client.</summary>
    internal void End()
    {
        _livenessProbe.End();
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
        (_retryCount, _serverSwitchCount, _isReprepared) = (0, 0, false);
    }

    /// <summary>Checks whether the server has ended without beginning the request.</summary>
    private Decision CheckServerClosed(ServerConnection server, RetryReasons reason)
    {
        _reason = reason;
        var decision = _livenessProbe.Check(server, reason);
        // Data of a COPY behind the request cannot be put back.
        var canSwitchServer = _serverSwitchCount < MaxServerSwitches && _sentBytes <= _recordedRequests.Current.Length;
        return decision == Decision.Retry && !canSwitchServer ? Decision.Forward : decision;
    }

    /// <summary>
    /// A partial response may still lead to a retry. Once it has results, only a conflict can cause one.
    /// </summary>
    private bool IsUndecided(in BufferedResponse response) =>
        response.Error is not { IsFatal: true } && (IsReasonPossible(ConflictReasons) || !response.HasResults);

    private RetryReasons FindReason(ServerConnection server, in BufferedResponse response, bool canSwitchServer)
    {
        var reason = !response.IsComplete
            ? RetryReasons.None
            : response.Error?.SqlState switch
            {
                SqlState.SerializationFailure when _retryCount < GetMaxRetries(ClassifyConflict(response)) =>
                    ClassifyConflict(response),
                SqlState.FeatureNotSupported => _possibleReasons & RetryReasons.StalePlan,
                SqlState.InvalidStatementName => _possibleReasons & RetryReasons.StatementEvicted,
                _ => RetryReasons.None,
            };
        if (reason != RetryReasons.None || !IsReasonPossible(RetryReasons.StandbyRejected))
            return reason;
        if (canSwitchServer)
            return PrimaryFallback.IsRequired(server, response) ? RetryReasons.StandbyRejected : RetryReasons.None;
        PrimaryFallback.RecordResponse(session, response);
        return RetryReasons.None;
    }

    /// <summary>
    /// The kind of conflict, if the response is one. None if something may be committed: a part of several statements
    /// outside of a transaction block, or a transaction before this one.
    /// </summary>
    private RetryReasons ClassifyConflict(in BufferedResponse response) =>
        IsReasonPossible(RetryReasons.StatementConflict) ? RetryReasons.StatementConflict
        : response.HasCommitted || (response.Status == TransactionStatus.Idle && _recordedRequests.CompletedCount == 0)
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

        // What is committed must not run twice.
        if (
            response is
            { HasReadyForQuery: true, HasCommitted: false, Hash: { } hash, Status: not TransactionStatus.Idle }
        )
            _recordedRequests.CompleteCurrent(hash);
        else
            IsRecording = false;
    }

    /// <summary>
    /// Leaves the server, which has not begun the request. Changes to prepared statements that were expected from the
    /// request are undone, as after any error.
    /// </summary>
    private RelayResult RetryUnstarted(ServerConnection server, CloseReason reason)
    {
        server.Replies.OnResponse(BackendCode.ErrorResponse);
        _serverSwitchCount++;
        return RetryOnAnotherServer(reason);
    }

    /// <summary>Ends the lease. The request then waits for another server, as if it had just arrived.</summary>
    private RelayResult RetryOnAnotherServer(CloseReason reason)
    {
        Requeue();
        session.Counters.RequestRetries++;
        session.DiscardServer(reason);
        return RelayResult.NeedServer;
    }

    /// <summary>Sends the request to the primary, because the standby has not answered it.</summary>
    internal RelayResult RetryOnPrimary(ServerConnection server)
    {
        var isReusable = server.Connection!.IsAlive && BufferedResponse.TryDiscard(server) && server.CanRunQuery;
        PrimaryFallback.RouteToPrimary(session, server, _recordedRequests.Current, _responseError);
        RepeatedRequest.ForgetPrepared(session, null, _recordedRequests.Current);
        Requeue();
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
        RepeatedRequest.ForgetPrepared(session, server, _recordedRequests.Current);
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
            {
                RepeatedRequest.ForgetPrepared(session, null, _recordedRequests.Current);
                return RetryOnAnotherServer(server.CloseReason ?? CloseReason.ServerClosed);
            }

            switch (await ReplayAsync(server))
            {
                case TransactionReplay.Outcome.Same:
                    RepeatedRequest.ForgetPrepared(session, server, _recordedRequests.Current);
                    Requeue();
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
        if (!await TransactionReplay.TrySetStatusAsync(server, _responseStatus))
        {
            session.Lease.Fail(CloseReason.LostDuringRetry, null);
            return RelayResult.SessionEnded;
        }

        if (_recordedRequests.Current[0] == (byte)FrontendCode.Parse)
            BackendMessages.WriteParseComplete(session.Connection);
        BackendMessages.WriteErrorResponse(
            session.Connection,
            session.Waiter.IsCancelRequested ? ClientSession.CanceledError : _responseError!
        );
        session.Waiter.IsCancelRequested = false;
        StopRecording();
        return RelayResult.ResponseComplete;
    }

    /// <summary>Puts the sent part of the request back into the input.</summary>
    private void Requeue()
    {
        session.PrependInput(_recordedRequests.Current[..Math.Min(_sentBytes, _recordedRequests.Current.Length)]);
        (_isRequeued, IsBuffering) = (true, false);
    }
}
