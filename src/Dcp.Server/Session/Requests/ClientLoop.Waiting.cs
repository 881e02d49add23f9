namespace Dcp.Server.Session;

/// <content>
/// A client that waits for a server.
/// </content>
internal static partial class ClientLoop
{
    private static NextAction StepWaiting(ClientSession session)
    {
        var waiter = session.Waiter;

        if (waiter.IsCancelRequested && RequestRejection.IgnoresCancel(session))
            waiter.IsCancelRequested = false;
        if (waiter.IsCancelRequested && RequestRejection.TryLeaveQueue(session))
        {
            waiter.IsCancelRequested = false;
            RequestRejection.Reject(session);
            return NextAction.Continue;
        }

        if (waiter.Server is { } server)
        {
            waiter.Server = null;
            return LeaseStart.Link(session, server);
        }

        if (
            waiter.Pipeline is ReadPipeline pipeline
            && pipeline.IsTurnOf(session)
            && PipelinedRequest.TryFollow(session, pipeline)
        )
            return NextAction.Continue;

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

        // A follower's request is on a server, so only the pipeline's deadline limits its wait.
        return waiter is { HasQueueTimedOut: true, Pipeline: null } && RequestRejection.TryRejectOverdue(session)
            ? NextAction.Continue
            : NextAction.Wait;
    }

    /// <summary>
    /// Lets a request choose between the primary and the standbys again. Null if it stays in its queue.
    /// </summary>
    private static NextAction? StepWaitingForStandby(ClientSession session, ReadRouter router)
    {
        if (router.IsWaiting)
        {
            if (session.Waiter.HasQueueTimedOut && RequestRejection.TryRejectOverdue(session))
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
}
