using Dcp.Server.Pools;

namespace Dcp.Server.Session;

/// <summary>
/// The steps of the <see cref="ClientLoop"/> for a read that leads or follows others in a <see cref="ReadPipeline"/>.
/// </summary>
internal static class PipelinedRequest
{
    /// <summary>Sends a planned request, with waiting clients' reads behind it. False if it cannot lead any.</summary>
    internal static bool TryLead(
        ClientSession session,
        ServerConnection server,
        ClientRequest request,
        RequestPlan plan
    )
    {
        if (
            plan.Path == RequestPath.Intercept
            || !PipelinedReads.CanLead(session, server, request)
            || session.Host.GetPipelines(session.Reactor).TryOpen(session, server) is not { } pipeline
        )
            return false;

        StartRead(session, server, request, plan.Steps, writtenBy: null);
        session.Lease.ChangePath(GetResponsePath(session));
        pipeline.SendFollowers();
        return true;
    }

    /// <summary>Gives a follower its lease once its response has begun or is overdue. False if it waits.</summary>
    internal static bool TryFollow(ClientSession session, ReadPipeline pipeline)
    {
        var verdict = pipeline.InspectResponse();
        if (verdict == GuardVerdict.Pending && !pipeline.IsOverdue)
            return false;

        if (verdict == GuardVerdict.Refused || !TryLeaseAsFollower(session, pipeline))
        {
            pipeline.RecallCurrent();
            return false;
        }

        pipeline.OnLeaseBegun();
        if (verdict == GuardVerdict.Accepted)
            pipeline.AcceptResponse();
        session.Lease.ChangePath(verdict == GuardVerdict.Accepted ? GetResponsePath(session) : RequestPath.Guarded);
        return true;
    }

    /// <summary>
    /// Begins an ordinary lease, and records the request. False if that lease would have sent anything else.
    /// </summary>
    private static bool TryLeaseAsFollower(ClientSession session, ReadPipeline pipeline)
    {
        var (server, startedAt) = (pipeline.Server, pipeline.TurnStartedAt);
        if (!PipelinedReads.StillFits(session, server))
            return false;

        var (request, unsentBytes) = (session.PeekRequest(), server.Connection!.UnsentBytes);
        if (
            LeaseStart.Begin(session, server) != NextAction.Continue
            || !session.Lease.HasClientSettings
            || ClientLoop.PlanRequest(session, server, request) is not (not RequestPath.Intercept, var steps)
            || !PipelinedReads.IsPlainRead(request)
        )
        {
            session.Retry?.End();
            session.Lease.Detach();
            session.BecomeWaiting(isQueued: false);
            return false;
        }

        LeaseStart.CountAssignment(session, startedAt);
        StartRead(session, server, request, steps, writtenBy: pipeline);
        if (server.Connection.UnsentBytes != unsentBytes)
            throw new InvalidOperationException("A follower's lease must send nothing.");

        session.Lease.Backdate(startedAt);
        return true;
    }

    /// <summary>Continues a follower whose lease has begun before its response.</summary>
    internal static NextAction StepGuarded(ClientSession session, ServerConnection server)
    {
        var (lease, pipeline) = (session.Lease, (ReadPipeline)server.Pipeline!);
        switch (pipeline.InspectResponse())
        {
            case GuardVerdict.Pending:
                return session.TryFinish() ? NextAction.End : NextAction.Wait;
            case GuardVerdict.Accepted:
                pipeline.AcceptResponse();
                lease.ChangePath(RequestPath.Relay);
                return NextAction.Continue;
            default:
                // The guard has undone what the request has changed, so it runs again, alone.
                var sent = lease.Journal.GetSent(session, server);
                ResendRule.Requeue(session, sent, ResendRule.Decide(session, Attempt.NotStarted));
                session.ReleaseServer();
                return NextAction.Continue;
        }
    }

    private static void StartRead(
        ClientSession session,
        ServerConnection server,
        ClientRequest request,
        RequestSteps steps,
        ReadPipeline? writtenBy
    )
    {
        if (session.Lease.StatementTimer is { } timer)
        {
            timer.OnClientInput(request.Input[..request.Length], isServerIdle: true);
            timer.OnBytesSent(request.Length);
        }

        FastPath.Send(session, server, request, steps, writtenBy);
    }

    /// <summary>Only the relay counts the rows of a timed statement.</summary>
    private static RequestPath GetResponsePath(ClientSession session) =>
        session.Lease.StatementTimer is null ? RequestPath.Fast : RequestPath.Relay;
}
