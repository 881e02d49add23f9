using Dcp.Server.Pools;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Continues a <see cref="LostTransaction"/> at its client's next request. The transaction is replayed on another
/// server. If that fails, so does every request but a rollback, because applications ignore some errors, and many
/// drivers report success if a COMMIT gets the tag ROLLBACK.
/// </summary>
internal static class TransactionRecovery
{
    private static readonly ErrorFields s_abortedError = ErrorFields.Error(
        SqlState.InFailedTransaction,
        "current transaction is aborted, commands ignored until end of transaction block"
    );

    /// <summary>
    /// A request has arrived, and the replay must start before any part of it is consumed, because the recorded
    /// requests are put in front of it.
    /// </summary>
    internal static bool IsReplayDue(ClientSession session) =>
        session.Lease.LostTransaction is { CanReplay: true }
        && session.PeekRequest() is { CanPlan: true, FirstMessageType: not FrontendCode.Sync };

    /// <summary>
    /// Answers the next request with the error that is due, or disconnects. False if the request needs a server.
    /// </summary>
    internal static bool TryReject(ClientSession session)
    {
        var (lost, request) = (session.Lease.LostTransaction!, session.PeekRequest());
        if (request is { IsRollback: true, RunsFirstStatement: true })
        {
            session.Lease.SetLostTransaction(lost.AsFailed());
            return false;
        }

        if (lost.CanReplay && session.ToServer.IsBetweenMessages)
            return false;
        var isFirstError = lost.Status != TransactionStatus.Failed;
        var error =
            isFirstError || request.IsCommit || !RequestRejection.CanKeepConnection(session)
                ? lost.Error
                : s_abortedError;
        session.Counters.TransactionRetriesExhausted +=
            isFirstError && error.SqlState == SqlState.SerializationFailure ? 1 : 0;
        session.Host.Log.ClientError(session.LogName, error.Message);
        RequestRejection.Reject(session, error);
        return true;
    }

    /// <summary>
    /// Brings a new server, which has the client's settings, into the transaction that the client expects.
    /// </summary>
    internal static async Task<StepOutcome> RestoreAsync(ClientSession session, LostTransaction lostTransaction)
    {
        var server = session.Lease.ActiveServer;
        var result = lostTransaction.CanReplay
            ? await ReplayAsync(session, server, lostTransaction)
            : await EnterFailedTransactionAsync(session, server);
        if (result == StepOutcome.Done)
            session.Lease.SetLostTransaction(null);
        return result;
    }

    private static async Task<StepOutcome> EnterFailedTransactionAsync(ClientSession session, ServerConnection server)
    {
        if (await ServerQuery.TrySetStatusAsync(server, TransactionStatus.Failed))
        {
            session.Lease.MarkUsed();
            return StepOutcome.Done;
        }

        return ServerSwitch.Try(session, CloseReason.LostDuringRetry)
            ? StepOutcome.LeaseEnded
            : session.Lease.Fail(CloseReason.LostDuringRetry, null);
    }

    private static async Task<StepOutcome> ReplayAsync(
        ClientSession session,
        ServerConnection server,
        LostTransaction lostTransaction
    )
    {
        session.Counters.TransactionRetries++;
        session.Lease.ChangePath(RequestPath.Intercept);
        var outcome = await TransactionReplay.RunAsync(session, server);
        session.Lease.ChangePath(RequestPath.Relay);
        switch (outcome)
        {
            case TransactionReplay.Outcome.SessionEnded:
                return StepOutcome.SessionEnded;
            case TransactionReplay.Outcome.ServerLost:
                return StepOutcome.ServerLost;
            case TransactionReplay.Outcome.Same:
                return StepOutcome.Done;
        }

        // The server may have statements for tables that the rollback removes.
        session.SettingLog.OnTransactionEnded();
        var error = session.Waiter.IsCancelRequested ? RequestRejection.CanceledError : lostTransaction.Error;
        session.Waiter.IsCancelRequested = false;
        session.Lease.SetLostTransaction(lostTransaction with { CanReplay = false, Error = error });
        session.DiscardServer(CloseReason.ReplayDiffered);
        return StepOutcome.LeaseEnded;
    }
}
