using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The stage in which a client runs its queries: idle without a server, in the queue, with a server, and idle again.
/// Each step does everything that is possible without waiting.
/// </summary>
internal static partial class ClientLoop
{
    private static readonly Action<object?> s_resumeCallback = state =>
    {
        var session = (ClientSession)state!;
        session.Signal.Reset();
        Run(session);
    };

    /// <summary>Begins the stage. It continues by itself until the session ends.</summary>
    internal static void Start(ClientSession session) => Run(session, isNewClient: true);

    /// <summary>Begins with the server that the client brought along from another process.</summary>
    internal static void AttachServer(ClientSession session, ServerConnection server)
    {
        session.BecomeActive(server);
        session.Lease.HasClientSettings = true;
        session.BeginActivity(Activity.Idle);
    }

    /// <summary>
    /// Does everything that is possible now, then waits for the next event. Not an async method: that would need memory
    /// for each idle client, and time for each request.
    /// </summary>
    private static void Run(ClientSession session, bool isNewClient = false)
    {
        var next = NextAction.End;
        Exception? failure = null;
        try
        {
            if (isNewClient)
                BeginSession(session);
            next = RunSteps(session);
        }
        catch (Exception exception)
        {
            failure = exception;
        }

        if (next == NextAction.Wait)
            session.Signal.Wait(s_resumeCallback, session);
        else
            _ = RunActionsAsync(session, next, failure);
    }

    private static void BeginSession(ClientSession session)
    {
        session.EnsureReadRouter(isNewClient: true);
        if (session.Lease.Server is null)
            session.BecomeIdle();
        PlannedDisconnect.Check(session);
    }

    /// <summary>Runs steps until the session has to wait, or to await an action.</summary>
    private static NextAction RunSteps(ClientSession session)
    {
        while (true)
        {
            if (session.Host.TakeoverSender is not null && session.IsReadyForTransfer)
                return StepTransfer(session);
            var next = Step(session);
            if (next != NextAction.Continue)
                return next;
        }
    }

    /// <summary>Runs the actions that have to be awaited, with the steps between them, and ends the session.</summary>
    private static async Task RunActionsAsync(ClientSession session, NextAction next, Exception? failure)
    {
        try
        {
            if (failure is not null)
                session.FailOnInternalError(failure);
            while (next is not (NextAction.Wait or NextAction.End))
            {
                next = next switch
                {
                    NextAction.RespondLocally => await LocalResponder.RespondAsync(session) switch
                    {
                        StepOutcome.Answered => OnResponded(session),
                        StepOutcome.NotHandled => AcquireServer(session),
                        var outcome => GetNextAction(outcome),
                    },
                    NextAction.SyncSession => GetNextAction(await SyncSessionAsync(session)),
                    NextAction.Intercept => GetNextAction(
                        session,
                        await InterceptedRequest.RunAsync(session, session.Lease.PlannedSteps)
                    ),
                    NextAction.InterceptRest => GetNextAction(
                        session,
                        await InterceptedRequest.InterceptRestAsync(session)
                    ),
                    NextAction.HandleLoss => GetNextAction(await ServerLoss.HandleAsync(session)),
                    NextAction.CaptureState => GetNextAction(await TransactionEnd.CaptureStateAsync(session)),
                    NextAction.Migrate => GetNextAction(await SessionMigration.ExportAsync(session)),
                    NextAction.Transfer => GetNextAction(await session.Host.GetTransfers(session).RunAsync(session)),
                    NextAction.Continue => RunSteps(session),
                    NextAction.Wait or NextAction.End => next,
                };
            }
        }
        catch (Exception exception)
        {
            session.FailOnInternalError(exception);
            next = NextAction.End;
        }

        if (next == NextAction.Wait)
            session.Signal.Wait(s_resumeCallback, session);
        else
            session.Host.End(session);
    }

    /// <summary>
    /// Restores the client's session on a new server, and the transaction that was lost with the previous server.
    /// </summary>
    private static async ValueTask<StepOutcome> SyncSessionAsync(ClientSession session)
    {
        var server = session.Lease.ActiveServer;
        var outcome = KeptDefaults.NeedsReading(session, server)
            ? await KeptDefaults.ReadAsync(session, server)
            : StepOutcome.Done;
        if (outcome == StepOutcome.Done)
            outcome = await SessionSync.RunAsync(session);
        return outcome == StepOutcome.Done && session.Lease.LostTransaction is { } lostTransaction
            ? await TransactionRecovery.RestoreAsync(session, lostTransaction)
            : outcome;
    }

    private static NextAction GetNextAction(StepOutcome outcome) =>
        outcome switch
        {
            StepOutcome.SessionEnded => NextAction.End,
            StepOutcome.ServerLost => NextAction.HandleLoss,
            StepOutcome.Done
            or StepOutcome.NotHandled
            or StepOutcome.PlanAgain
            or StepOutcome.Answered
            or StepOutcome.LeaseEnded => NextAction.Continue,
        };

    private static NextAction StepTransfer(ClientSession session) =>
        session.Host.GetTransfers(session).TryAdmit(session) ? NextAction.Transfer
        : session.TryFinish() ? NextAction.End
        : NextAction.Wait;

    private static NextAction Step(ClientSession session)
    {
        if (session.Subscription is not null)
            NotificationRelay.DeliverQueued(session);
        if (session.PlannedDisconnect is { } disconnect && disconnect.TryReplaceStep())
            return session.TryFinish() ? NextAction.End : NextAction.Wait;
        return session.State switch
        {
            ClientState.Idle => StepIdle(session),
            ClientState.Waiting => StepWaiting(session),
            _ => StepActive(session),
        };
    }

    private static NextAction StepIdle(ClientSession session)
    {
        if (session.Host.IsSuspended || session.HasNoInput)
            return session.TryFinish() ? NextAction.End : NextAction.Wait;

        var request = session.PeekRequest();
        if (LocalResponder.TryRespond(session, request))
            return OnResponded(session);
        if (request.IsSingleStatement)
            return LocalResponder.MayRespondLater(request.Analysis)
                ? NextAction.RespondLocally
                : AcquireServer(session);

        switch (TransactionRecovery.IsReplayDue(session) ? RelayResult.NeedServer : session.ToServer.Run(session))
        {
            case RelayResult.NeedServer:
                return AcquireServer(session);
            case RelayResult.Rejected:
                BackendMessages.WriteReadyForQuery(session.Connection, session.Lease.StatusWithoutServer);
                session.Connection.Flush();
                session.BecomeIdle();
                return NextAction.Continue;
            case var result:
                return Relay.TryEndSession(session, result) || session.TryFinish() ? NextAction.End : NextAction.Wait;
        }
    }

    private static NextAction OnResponded(ClientSession session)
    {
        session.BecomeIdle();
        return session.TryFinish() ? NextAction.End : NextAction.Continue;
    }

    private static NextAction AcquireServer(ClientSession session)
    {
        if (session.TryFinish())
            return NextAction.End;
        if (session.Lease.LostTransaction is not null)
        {
            if (LocalResponder.TryRollBack(session) || TransactionRecovery.TryReject(session))
                return NextAction.Continue;
            session.ReadRouter?.SendToPrimary(RouteReason.Transaction, movedTransaction: null);
        }

        if (session.Host.ListenHubs.IsUsed && ListenGate.TryHold(session))
            return NextAction.Wait;
        if (session.ReadRouter is { } router && !router.TrySelectPool())
            return NextAction.Wait;
        session.OnRequest();
        session.Lease.RequestedAt = session.RequestedAt;
        if (!ReferenceEquals(session.Waiter.Parameters, session.Overrides))
            session.Waiter.Parameters = session.Overrides;

        // Stored code finds the client's sequence values only there, and so does the pool's first call.
        if (session.Lease.Sequences.ServerId is var serverId and not 0)
            session.Waiter.PreferredServerId =
                (session.PeekRequest().Analysis.AllEffects & StateEffects.ReadsCurrval) != 0 ? serverId : 0;

        TaintTracker.BeforeRent(session);
        if (session.ServerPool.Rent(session.Waiter) is { } server)
            return LeaseStart.Link(session, server);
        session.BecomeWaiting();
        return NextAction.Continue;
    }

    /// <summary>Runs one step for a client with a server.</summary>
    private static NextAction StepActive(ClientSession session)
    {
        var server = session.Lease.ActiveServer;
        if (session.Lease.IsUnused && !server.Connection!.IsAlive && ServerSwitch.Try(session, CloseReason.ServerLost))
            return NextAction.Continue;

        if (
            session.Lease.PrependedSync is { IsSent: true } prependedSync
            && prependedSync.DrainResponses(server) is not RelayResult.Accepted and var prependedResult
        )
            return GetNextAction(session, prependedResult);

        if (IsResyncDue(session, server))
            Resynchronize(server);

        if (
            server.CloseReason is not null
            && SessionMigration.IsDue(session, server)
            && TransactionEnd.IsBetweenMessages(session)
        )
            return NextAction.Migrate;

        if (session.Lease.Path == RequestPath.Fast)
        {
            session.Lease.ChangePath(RequestPath.Relay);
            if (FastPath.TryForwardResponse(session, server))
                return GetNextAction(session, server.Replies.IsInSync ? RelayResult.InSync : RelayResult.InTransaction);
        }
        else if (session.Lease.Path == RequestPath.Guarded)
        {
            return PipelinedRequest.StepGuarded(session, server);
        }

        if (
            session.HasNoInput
            || !server.CanRunQuery
            || Relay.GetBlockingReason(session, server) != RelayResult.Accepted
            || session.PeekRequest() is not (({ IsSingleStatement: true } or { CanPlan: true }) and var request)
        )
            return StepRelay(session, server, isPlanned: false);

        var plan = PlanRequest(session, server, request);
        if (server.Pool.MayHaveWaiters && PipelinedRequest.TryLead(session, server, request, plan))
            return session.TryFinish() ? NextAction.End : NextAction.Wait;

        switch (plan.Path)
        {
            case RequestPath.Fast:
                FastPath.Send(session, server, request, plan.Steps);
                session.Lease.ChangePath(RequestPath.Fast);
                return session.TryFinish() ? NextAction.End : NextAction.Wait;
            case RequestPath.Intercept:
                session.Lease.PlannedSteps = plan.Steps;
                return NextAction.Intercept;
            default:
                session.Lease.PrependedSync?.Send(server, request);
                return StepRelay(session, server, isPlanned: true);
        }
    }

    /// <summary>Plans a request. Unless it is intercepted, it has to be sent now.</summary>
    internal static RequestPlan PlanRequest(ClientSession session, ServerConnection server, ClientRequest request)
    {
        request.Revalidate();
        session.PlannedDisconnect?.OnRequest(request);
        session.ReadRouter?.ObserveRequest(server, request);
        session.Lease.Taints?.ObserveRequest(server, request);
        var plan = RequestPlanner.Plan(session, server, request);
        if (plan.Path == RequestPath.Intercept)
            return plan;

        PreparedStatementsView.OnRequest(session, request.Analysis);
        if ((plan.Steps & RequestSteps.JournalRead) != 0)
        {
            // If the server has ended unnoticed, the request runs on the primary.
            session.Lease.MarkUsed();
            session.EnsureRetry().TryBegin(server, request);
        }
        else if (plan is { Steps: RequestSteps.JournalRequest, Path: RequestPath.Relay })
        {
            session.Lease.Journal.Add(session, server, request.Input);
        }

        return plan;
    }

    /// <summary>
    /// Plans a request in a pipeline, or a statement in a batch. False if it has to wait, or to be intercepted.
    /// </summary>
    private static bool TryPlanPipelined(ClientSession session)
    {
        var (server, request) = (session.Lease.ActiveServer, session.PeekRequest());
        if (server.Replies.IsBatchOpen)
            return InterceptedRequest.NeedsNoStep(session);
        if (
            session.PlannedDisconnect?.HoldsPipelined(request) is true
            || PlanRequest(session, server, request).Path == RequestPath.Intercept
        )
            return false;

        session.Lease.PrependedSync?.Send(server, request);
        return true;
    }

    /// <summary>Passes on data both ways, message by message.</summary>
    /// <param name="isPlanned">The next request has been planned.</param>
    private static NextAction StepRelay(ClientSession session, ServerConnection server, bool isPlanned)
    {
        // The loss is detected before sending, so that the request's outcome is not in doubt.
        if (!isPlanned && !server.Replies.IsBusy && IsLostBetweenRequests(session, server))
            return NextAction.HandleLoss;

        var requestResult = session.HasNoInput
            ? RelayResult.NeedInput
            : Relay.ForwardToServer(session, isPlanned, TryPlanPipelined);
        if (requestResult == RelayResult.SessionEnded)
            return NextAction.End;

        // The first part of a split batch has failed, and the second is dropped.
        if (requestResult == RelayResult.Rejected)
        {
            BackendMessages.WriteReadyForQuery(session.Connection, server.Replies.Status);
            session.Connection.Flush();
            return OnServerInTransaction(session);
        }

        // A statement waits until the earlier requests are answered, but for its own batch no answer would come.
        if (requestResult == RelayResult.NextRequest && server.Replies is { IsBatchOpen: true, HasEarlierBatch: false })
            return NextAction.InterceptRest;
        if ((requestResult == RelayResult.NextRequest && server.CanRunQuery) || IsResyncDue(session, server))
            return NextAction.Continue;
        if (TransactionEnd.NeedsStateCapture(session) && server.IsUsable && TransactionEnd.IsBetweenMessages(session))
            return NextAction.CaptureState;
        var pendingCount = server.Replies.Count;
        var responseResult = HasResponse(session, server) ? Relay.ForwardToClient(session) : RelayResult.NeedInput;
        var next = GetNextAction(session, responseResult);
        // Each response may let a waiting message continue.
        var isBlocked = requestResult is RelayResult.NeedResponses or RelayResult.NextRequest;
        return
            next == NextAction.Wait
            && isBlocked
            && (server.Replies.Count != pendingCount || server.Replies.IsIgnoringRequests)
            ? NextAction.Continue
            : next;
    }

    /// <summary>
    /// A COPY has failed, and dcp can find out where its responses end. Later requests wait.
    /// </summary>
    private static bool IsResyncDue(ClientSession session, ServerConnection server) =>
        server.Replies is { NeedsResync: true, IsBusy: false } && TransactionEnd.IsBetweenMessages(session);

    /// <summary>Sends the requests of <see cref="ReplyQueue.Resynchronize"/>.</summary>
    private static void Resynchronize(ServerConnection server)
    {
        server.Replies.Resynchronize();
        server.Own.ClosePortal();
        server.Own.Sync();
        server.Connection!.Flush();
    }

    private static bool IsLostBetweenRequests(ClientSession session, ServerConnection server) =>
        !server.CanRunQuery
        && session.CanSurviveServerLoss
        && session.ToClient.IsBetweenMessages
        && FinalMessages.IsServerLost(server);

    /// <summary>There is something for the client, or the server is lost.</summary>
    private static bool HasResponse(ClientSession session, ServerConnection server) =>
        !server.Connection!.Input.IsEmpty
        || !server.Connection.IsAlive
        || server.Replies.HasSyntheticReply
        || session.Lease.AwaitsNotification;

    /// <summary>Decides what follows after the server's input was handled.</summary>
    private static NextAction GetNextAction(ClientSession session, RelayResult result) =>
        result switch
        {
            RelayResult.SessionEnded => NextAction.End,
            RelayResult.ServerLost => NextAction.HandleLoss,
            RelayResult.InSync => TransactionEnd.OnServerInSync(session),
            RelayResult.InTransaction => OnServerInTransaction(session),
            RelayResult.NeedServer or RelayResult.NextRequest => NextAction.Continue,

            // The client may have sent its last request, and disconnected, while dcp's own query held that request up.
            RelayResult.NeedInput when session is { Lease.Server.Replies.AwaitsAppended: true, IsStopped: false } =>
                NextAction.Wait,
            RelayResult.Accepted
            or RelayResult.NeedInput
            or RelayResult.Blocked
            or RelayResult.NeedResponses
            or RelayResult.RetryDue
            or RelayResult.ResponseComplete
            or RelayResult.Rejected
            or RelayResult.Terminated
            or RelayResult.ClientViolation
            or RelayResult.BadLength
            or RelayResult.ServerViolation => session.TryFinish() ? NextAction.End : NextAction.Wait,
        };

    private static NextAction OnServerInTransaction(ClientSession session)
    {
        if (session.Mode == PoolMode.Statement)
        {
            session.Fail(SqlState.FeatureNotSupported, "transaction blocks not allowed in statement pooling mode");
            return NextAction.End;
        }

        session.BeginActivity(Activity.InTransaction);
        return NextAction.Continue;
    }
}
