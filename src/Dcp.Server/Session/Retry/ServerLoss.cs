using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Handles the loss of a client's server. The first of these that is safe applies: the request or its transaction runs
/// again on another server, the client gets an error and stays connected, or the session ends. Nothing runs again that
/// may have committed, that the database has terminated, or that may have crashed its host.
/// </summary>
internal sealed class ServerLoss
{
    /// <summary>Effects that a rollback does not undo, so that the client would miss them on another server.</summary>
    private const StateEffects LastingEffects =
        StateEffects.AdvisoryLocks
        | StateEffects.Prepares
        | StateEffects.Deallocates
        | StateEffects.NotObservable
        | StateEffects.NotResettable
        | StateEffects.NotRestorable;

    private readonly ClientSession _session;
    private readonly ServerConnection _server;
    private readonly PendingCommit _pendingCommit;
    private readonly LossOutcome _outcome;
    private readonly TransactionStatus _transactionStatus;
    private readonly bool _wasBusy;

    private ServerLoss(ClientSession session)
    {
        (_session, _server, _pendingCommit) = (session, session.Lease.Server!, session.Lease.PendingCommit);
        (_transactionStatus, _wasBusy) = (_server.Replies.Status, _server.Replies.IsBusy);
        _outcome = FindOutcome();
    }

    /// <summary>The reason in the log and in SHOW CLOSES.</summary>
    private CloseReason Reason => _server.AbortReason ?? CloseReason.ServerLost;

    /// <summary>The client's session does not depend on one server, and dcp sees all its statements.</summary>
    internal static bool CanSwitchServer(ClientSession session) =>
        session
            is {
                StateTracker.IsPinned: false,
                TrackedStatements: not null,
                Subscription: null,
                ReadRouter: not { IsOnStandby: true },
            };

    /// <summary>NeedServer: the lease is over, and the client is idle. Otherwise SessionEnded.</summary>
    internal static async Task<RelayResult> HandleAsync(ClientSession session)
    {
        ServerLoss loss = new(session);
        if (session.Lease.IsUnused && loss._outcome == LossOutcome.NoWork && session.Lease.TryCountLostServer())
            return loss.DiscardServer();
        if (!loss.CanKeepSession())
            return loss.EndSession();

        var cause = await LossInvestigator.FindCauseAsync(loss._server);
        return session.TryFinish() || cause == LossCause.Terminated ? loss.EndSession() : loss.Recover(cause);
    }

    private LossOutcome FindOutcome()
    {
        var isInBlock = _transactionStatus != TransactionStatus.Idle;
        if (_session.Lease.LostTransaction is not null)
            return LossOutcome.RolledBack;
        if (!_wasBusy && !isInBlock)
            return LossOutcome.NoWork;

        // A Bind can name a statement that was prepared by SQL, and so has no analysis.
        var mayHaveCommitted = _session is { StateTracker: { } tracker, TrackedStatements: not null }
            ? _pendingCommit.MayHaveCommitted(_transactionStatus, _server.Dialect)
                || (!isInBlock && (tracker.PendingEffects & StateEffects.Executes) != 0)
            : _wasBusy || _server.Dialect.CommitsWithinBlocks;
        return mayHaveCommitted ? LossOutcome.Unknown : LossOutcome.RolledBack;
    }

    /// <summary>No message is incomplete, the client has no error yet, and its session state is known.</summary>
    private bool CanKeepSession()
    {
        if (
            !CanSwitchServer(_session)
            || _session
                is not { ToServer.IsBetweenMessages: true, ToClient: { CanInsertMessage: true, EndedWithError: false } }
        )
            return false;

        // Only a recorded transaction shows that all uncaptured state belongs to the transaction that was rolled back.
        return _session.StateTracker is not { NeedsCapture: true } tracker
            || (
                _session.Retry is { IsRecording: true }
                && _outcome == LossOutcome.RolledBack
                && _server.Dialect.HasTransactionalSet
                && (tracker.PendingEffects & LastingEffects) == 0
            );
    }

    private RelayResult Recover(LossCause cause)
    {
        // The host's other servers are about to end too, and must not get the request.
        if (_server is { FinalMessage: not null, Dialect.DrainsNodes: false, TargetState: { } host })
            _server.Pool.DrainTarget(host, CloseReason.ServerLost, abortsBusy: false);
        if (_outcome == LossOutcome.NoWork)
            return _session.Lease.TryCountLostServer() ? DiscardServer() : EndSession();

        // A proxy in front of the database can hide a crash, so a statement gets one chance after a network failure.
        var isFirstLoss = _session.Lease.TryRecordFirstLoss();
        var mayHaveCausedLoss =
            _wasBusy
            && !_pendingCommit.IsOnlyBlockControl(_transactionStatus)
            && (cause == LossCause.Crash || (cause == LossCause.Network && !isFirstLoss));
        var isCanceled = _server.PendingCancelCount > 0 || _server.CloseReason == CloseReason.CancelUnconfirmed;
        var mayRepeat = _outcome == LossOutcome.RolledBack && !mayHaveCausedLoss && !isCanceled;
        var isInBlock = _transactionStatus != TransactionStatus.Idle || _session.Lease.LostTransaction is not null;
        var error = LossErrors.CreateError(
            _server,
            _outcome,
            invitesRetry: mayRepeat && isInBlock && _session.Pool!.Settings.MaxTransactionRetries > 0
        );
        if (!_wasBusy || _session.Lease.LostTransaction is not null)
        {
            var canReplay = mayRepeat && _session.Retry?.TryCountReplay() == true;
            return DiscardServer(new(_session.Lease.LostTransaction?.Status ?? _transactionStatus, error, canReplay));
        }

        // This undoes the request's changes to the client's prepared statements.
        _server.Replies.OnResponse(BackendCode.ErrorResponse);
        if (mayRepeat && _session.Retry?.TryRequeueAfterLoss() == true)
            return DiscardServer(isInBlock ? new(_transactionStatus, error, CanReplay: true) : null);

        _session.Retry?.StopRecording();
        return mayRepeat && isFirstLoss && TryRequeueCopy() ? DiscardServer() : FailRequest(error);
    }

    private bool TryRequeueCopy()
    {
        var sentBytes = _session.Lease.RequestCopy.GetSentBytes(_session, _server);
        if (sentBytes.IsEmpty || !_session.Pool!.Settings.RetriesUnstarted)
            return false;
        RepeatedRequest.ForgetPrepared(_session, null, sentBytes);
        _session.PrependInput(sentBytes);
        _session.Counters.RequestRetries++;
        return true;
    }

    /// <summary>
    /// Answers the request with the error. A FATAL error would not reach every application: psycopg drops it when it
    /// finds the connection closed. The session still ends unless one ReadyForQuery is due, with a known status.
    /// </summary>
    private RelayResult FailRequest(ErrorFields error)
    {
        if (
            _server.Replies
                is not { Count: 1, OldestKind: RequestKind.Query or RequestKind.Sync, OldestRequest.IsInternal: false }
            || _pendingCommit.GetStatusAfterError(_transactionStatus) is not { } status
        )
            return EndSession();

        _session.Host.Log.ClientError(_session.LogName, error.Message);
        _session.Counters.TransactionRetriesExhausted += error.SqlState == SqlState.SerializationFailure ? 1 : 0;
        BackendMessages.WriteErrorResponse(_session.Connection, error);
        BackendMessages.WriteReadyForQuery(_session.Connection, status);
        _session.Connection.Flush();
        _session.Lease.OnQueryLost();
        return DiscardServer(status == TransactionStatus.Idle ? null : LostTransaction.Failed);
    }

    private RelayResult DiscardServer(LostTransaction? transaction = null)
    {
        _session.ToClient.OnServerLost();
        _session.ActiveStatements?.OnTransactionEnded();
        _session.Lease.SetLostTransaction(transaction);
        _session.DiscardServer(Reason);
        return RelayResult.NeedServer;
    }

    private RelayResult EndSession()
    {
        var reason = CloseReason.FromError(_server.ConnectionLostError);
        if (_session.ToClient.EndedWithError && _server.FinalMessage is null && _outcome != LossOutcome.Unknown)
            _session.Finish(reason);
        else
            _session.Fail(LossErrors.CreateFatal(_server, _outcome), reason);
        _session.Lease.OnQueryLost();
        _session.Lease.Discard(Reason);
        return RelayResult.SessionEnded;
    }
}
