using Dcp.Server.Sql;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Fails a request that no server has begun, but only where PostgreSQL could. Drivers count transactions and savepoints
/// without looking at the result, because those statements fail only together with the connection. Requests behind a
/// failed one would run without it, perhaps outside of their transaction.
/// </summary>
internal static class RequestRejection
{
    /// <summary>
    /// The SQLSTATE is that of statement_timeout, which drivers expect on a healthy connection. Npgsql closes its
    /// connection after 53300.
    /// </summary>
    private static readonly ErrorFields s_queueTimeoutError = ErrorFields.Error(
        SqlState.QueryCanceled,
        "queue_timeout: no server connection became available, so the request was not run"
    );

    internal static ErrorFields CanceledError { get; } =
        ErrorFields.Error(SqlState.QueryCanceled, "canceling statement due to user request");

    /// <summary>
    /// A BEGIN by itself ignores a cancel request, as it nearly always does in PostgreSQL. Some drivers wait for the
    /// response after a cancel request, and do not notice a disconnect.
    /// </summary>
    internal static bool IgnoresCancel(ClientSession session) =>
        session.PeekRequest() is { IsSingleStatement: true, EndsInput: true, Analysis: var analysis }
        && analysis.Steps is [{ Kind: StepKind.Begin }, ..]
        && analysis.HasAny(SqlTraits.Ordinary);

    /// <summary>Answers the next request of a client without a server with an error, or disconnects.</summary>
    /// <param name="error">Null if the request was canceled.</param>
    internal static void Reject(ClientSession session, ErrorFields? error = null)
    {
        var (lease, client) = (session.Lease, session.Connection);
        if (error is null && IgnoresCancel(session))
            return;

        // The first attempt of a repeated read has reached the database.
        var isRepeat = session.IsRepeatingRead;
        if (isRepeat || !CanKeepConnection(session))
        {
            error = isRepeat ? ErrorFields.Error(SqlState.ConnectionFailure, CloseReason.ServerLost.Text) : error;
            session.Stop(StopRequest.FromError(error ?? CanceledError));
            session.BecomeIdle();
            return;
        }

        session.Retry?.StopRecording();
        if (lease.LostTransaction is { } lost)
            lease.SetLostTransaction(session.PeekRequest().IsCommit ? null : lost.AsFailed());
        else if (lease.MovedTransaction is not null)
            lease.SetLostTransaction(new(TransactionStatus.Failed, error ?? CanceledError, CanReplay: false));
        lease.MovedTransaction = null;
        session.ReadRouter?.CancelRequest();
        var isQuery = session.ToServer.DropRequest(client);
        BackendMessages.WriteErrorResponse(client, error ?? CanceledError);
        if (isQuery)
            BackendMessages.WriteReadyForQuery(client, lease.StatusWithoutServer);
        client.Flush();
        session.BecomeIdle();
    }

    internal static bool CanKeepConnection(ClientSession session)
    {
        // The statement that takes a transaction to a standby only sets its mode, which drivers expect to succeed.
        if (session is { Lease.MovedTransaction: not null, ReadRouter: { IsOnStandby: true } or { IsWaiting: true } })
            return false;
        if (!session.ToServer.IsBetweenMessages)
            return session.ToServer.IsHoldingStatementMessage;

        // A COMMIT can fail, and ends its transaction even then.
        var request = session.PeekRequest();
        if (request.IsCommit)
            return session.Lease.LostTransaction is not null
                && request.RunsFirstStatement
                && request.CountPipelined() == 1;

        var statement = request.Statements;
        while (statement.Read())
        {
            if (!statement.BindsListed && statement.Analysis.ControlsTransaction)
                return false;
        }

        // A query that has not arrived whole may contain anything.
        return statement.Remaining is not [var nextType, ..]
            || (statement.HasEnded ? !ClientRequest.CanBeginWith(nextType) : nextType != (byte)FrontendCode.Query);
    }

    /// <summary>Refuses a request after queue_timeout. A pipeline keeps waiting, as it cannot be refused.</summary>
    internal static bool TryRejectOverdue(ClientSession session)
    {
        session.Waiter.HasQueueTimedOut = false;
        if (session.PeekRequest().CountPipelined() != 1 || !TryLeaveQueue(session))
            return false;
        AbandonmentTracker.RecordRejected(session);
        QueueTimeouts.OnTimedOut(session);

        session.Host.Log.ClientError(session.LogName, s_queueTimeoutError.Message);
        Reject(session, s_queueTimeoutError);
        return true;
    }

    /// <summary>
    /// Withdraws the client from the queue, so that its request can be refused. False if there is no request, or if a
    /// server is on its way. This is checked again when that server arrives.
    /// </summary>
    internal static bool TryLeaveQueue(ClientSession session)
    {
        // The client of a moving transaction has had a server, and does not expect to be disconnected for a wait.
        if (
            session.ToServer.HasRequest(session.Connection)
            && (session.Lease.MovedTransaction is null || CanKeepConnection(session))
        )
            return session.ServerPool.TryCancelWait(session.Waiter);
        session.Waiter.IsCancelRequested = false;
        return false;
    }
}
