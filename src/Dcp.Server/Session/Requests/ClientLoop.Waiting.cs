using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <content>
/// A client that waits for a server.
/// </content>
internal static partial class ClientLoop
{
    /// <summary>
    /// The SQLSTATE is that of statement_timeout, which drivers expect on a healthy connection. Npgsql closes its
    /// connection after 53300.
    /// </summary>
    private static readonly ErrorFields s_queueTimeoutError = ErrorFields.Error(
        SqlState.QueryCanceled,
        "queue_timeout: no server connection became available, so the request was not run"
    );

    private static NextAction StepWaiting(ClientSession session)
    {
        var waiter = session.Waiter;

        if (waiter.IsCancelRequested && RequestRejection.IgnoresCancel(session))
            waiter.IsCancelRequested = false;
        if (waiter.IsCancelRequested && TryLeaveQueue(session))
        {
            waiter.IsCancelRequested = false;
            RequestRejection.Reject(session);
            return NextAction.Continue;
        }

        if (waiter.Server is { } server)
        {
            waiter.Server = null;
            return LinkServer(session, server);
        }

        if (session.ReadRouter is { } router && StepWaitingForStandby(session, router) is { } next)
            return next;

        if (waiter.Failure is { } failure)
        {
            waiter.Failure = null;

            if (ServerSwitch.TryRejoinQueue(session))
                return NextAction.Continue;

            session.Fail(failure.SqlState, failure.Reason, failure.Detail);
            return NextAction.End;
        }

        if (session.Connection.Input.Length > MemoryLimit.MaxSmallBufferBytes)
            MemoryLimit.CheckBuffers(session);
        if (session.TryFinish())
            return NextAction.End;
        if (DriverPing.TryRespond(session))
        {
            session.BecomeIdle();
            return NextAction.Continue;
        }

        return waiter.HasQueueTimedOut && TryRejectOverdue(session) ? NextAction.Continue : NextAction.Wait;
    }

    /// <summary>
    /// Lets a request choose between the primary and the standbys again. Null if it stays in its queue.
    /// </summary>
    private static NextAction? StepWaitingForStandby(ClientSession session, ReadRouter router)
    {
        if (router.IsWaiting)
        {
            if (session.Waiter.HasQueueTimedOut && TryRejectOverdue(session))
                return NextAction.Continue;

            // The wait for a standby is part of the request's latency.
            var waitingSince = session.Waiter.WaitingSince;
            var next = AcquireServer(session);
            if (!router.IsWaiting)
                session.Lease.RequestedAt = waitingSince;
            return next;
        }

        if (!router.IsOnStandby || !router.TryLeaveStandbyQueue())
            return null;
        session.BecomeIdle();
        return NextAction.Continue;
    }

    /// <summary>Refuses a request after queue_timeout. A pipeline keeps waiting, as it cannot be refused.</summary>
    private static bool TryRejectOverdue(ClientSession session)
    {
        session.Waiter.HasQueueTimedOut = false;
        if (session.PeekRequest().CountPipelined() != 1 || !TryLeaveQueue(session))
            return false;
        AbandonmentTracker.RecordRejected(session);

        session.Host.Log.ClientError(session.LogName, s_queueTimeoutError.Message);
        RequestRejection.Reject(session, s_queueTimeoutError);
        return true;
    }

    /// <summary>
    /// Withdraws the client from the queue, so that its request can be refused. False if there is no request, or if a
    /// server is on its way. This is checked again when that server arrives.
    /// </summary>
    private static bool TryLeaveQueue(ClientSession session)
    {
        // A transaction that is moving to another host must not be rejected on the way.
        if (session.ToServer.HasRequest(session.Connection) && session.ReadRouter is not { MovedTransaction: not null })
            return session.ServerPool.TryCancelWait(session.Waiter);
        session.Waiter.IsCancelRequested = false;
        return false;
    }
}
