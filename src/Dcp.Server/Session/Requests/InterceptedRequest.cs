using Dcp.Server.Pools;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The slow path: one whole request on a server without pending replies, with steps of dcp's own before and after it.
/// This type defines their order.
/// </summary>
/// <remarks>
/// The request is copied for a second run before its text is changed, because it is the client's text that runs again.
/// Parameters that a RESET removed are set again before notifications are sent, which must be readable in the client's
/// encoding. The client learns of the end of its request last. <see cref="ClientLoop"/> then does the steps at the end
/// of a lease: aliases, session state, reset. dcp asks the server nothing while a COPY runs, and later requests wait
/// in the client's input.
/// </remarks>
internal static class InterceptedRequest
{
    /// <summary>The steps in which dcp sends statements of its own, which need the client's settings too.</summary>
    private const RequestSteps StepsWithInternalQueries =
        RequestSteps.RestoreDefaults
        | RequestSteps.IsolateSequences
        | RequestSteps.PrepareStatementsView
        | RequestSteps.RewritePids
        | RequestSteps.Rewrite
        | RequestSteps.RepeatReadOnly;

    /// <summary>
    /// Runs the next request, or one of the steps before it. InSync, InTransaction: the request is answered.
    /// NeedServer, NextRequest: it is still in the input, and has to be planned again. Otherwise ServerLost or
    /// SessionEnded.
    /// </summary>
    internal static async Task<RelayResult> RunAsync(ClientSession session, RequestSteps steps)
    {
        var lease = session.Lease;
        var server = lease.Server!;
        if (
            HasAny(steps, RequestSteps.ReplaceServer)
            && SessionSync.TryAnotherServer(session, CloseReason.TempBuffersFixed, isTainted: true)
        )
            return RelayResult.NeedServer;
        if (HasAny(steps, StepsWithInternalQueries) && lease.PrependedSync is not null)
            return ToResult(await SessionSync.RunAsync(session));
        if (HasAny(steps, RequestSteps.RestoreDefaults))
            return ToResult(await session.StartupDefaults!.RestoreAsync(session));
        if (HasAny(steps, RequestSteps.GuardStandby))
            return await StandbyGuard.RunAsync(session, server, session.ReadRouter!);
        if (HasAny(steps, RequestSteps.LeavePrimary) && session.ReadRouter!.TryLeavePrimary(server))
            return await MovedTransaction.LeavePrimaryAsync(session, server);
        if (HasAny(steps, RequestSteps.ShowWalPosition) && WalPositionRequest.TryReplace(session, server))
            return RelayResult.NextRequest;
        if (HasAny(steps, RequestSteps.IsolateSequences))
            return await SequenceIsolation.PrepareForCurrvalAsync(session, server);
        if (HasAny(steps, RequestSteps.PrepareStatementsView))
            return ToResult(await PreparedStatementsView.SetUpAsync(session, server));

        if (
            HasAny(steps, RequestSteps.RepeatReadOnly)
            && await ReadOnlyRepeat.BeginAsync(session, server) is { } failure
        )
            return failure;

        lease.ChangePath(RequestPath.Intercept);
        session.ReadRouter?.ClearRelayedRetry();
        PreparedStatementsView.OnRequest(session, session.PeekRequest().Analysis);
        RelayResult result;
        do
        {
            var retry = session.EnsureRetry().TryBegin(server, session.PeekRequest()) ? session.Retry : null;
            if (HasAny(steps, RequestSteps.CopyRequest))
                lease.RequestCopy.Save(session, server, session.PeekRequest().Input);
            await using var pidRewriter = HasAny(steps, RequestSteps.RewritePids)
                ? await BackendPidRewriter.BeginAsync(session)
                : null;
            var inputLengthBefore = session.Connection.Input.Length;
            lease.PrependedSync?.Send(server, session.PeekRequest());
            session.ToServer.BeginIntercepted(
                isSent: HasAny(steps, RequestSteps.Rewrite) && QueryRewriter.TrySend(session, server)
            );
            retry?.OnBytesSent(inputLengthBefore - session.Connection.Input.Length);
            result = await RelayAsync(session, server, retry);
        } while (result == RelayResult.NextRequest);

        return await FinishAsync(session, server, result);
    }

    private static bool HasAny(RequestSteps steps, RequestSteps mask) => (steps & mask) != 0;

    private static RelayResult ToResult(bool isSessionAlive) =>
        isSessionAlive ? RelayResult.NextRequest : RelayResult.SessionEnded;

    /// <summary>
    /// The relay has sent a RESET that planning did not see, so the rest of the request must be intercepted.
    /// </summary>
    internal static bool MustInterceptRest(ClientSession session, ServerConnection server) =>
        session.StartupDefaults is { HasPendingReset: true }
        && server.Replies.IsBusy
        && session.Lease is { Probes.HasAny: false, ParametersBeforeSync: null }
        && session.ReadRouter is not { IsRelaying: true };

    internal static async Task<RelayResult> InterceptRestAsync(ClientSession session)
    {
        var server = session.Lease.Server!;
        session.Lease.ChangePath(RequestPath.Intercept);
        session.ToServer.BeginIntercepted(isSent: true);
        return await FinishAsync(session, server, await RelayAsync(session, server, retry: null));
    }

    /// <summary>Runs the steps after the request, and tells the client of its end.</summary>
    private static async ValueTask<RelayResult> FinishAsync(
        ClientSession session,
        ServerConnection server,
        RelayResult result
    )
    {
        session.Lease.ChangePath(RequestPath.Relay);
        session.StartupDefaults?.HasPendingReset = false;
        if (result != RelayResult.ResponseComplete)
            return result;
        var hasCommitted = (Relay.ApplyEvents(session, server) & RelayEvents.Committed) != 0;
        if (session.ToClient.HasLastRequestFailed && !hasCommitted && server.Dialect.HasTransactionalSet)
            session.StartupDefaults?.OnRolledBack(session.Overrides, server);

        if (session.Lease.IsInReadOnlyRepeat && !await ReadOnlyRepeat.EndAsync(session, server))
            return RelayResult.SessionEnded;
        var status = server.Replies.Status;
        if (!await SyncParametersAsync(session, server, status))
            return RelayResult.SessionEnded;
        if (
            session.Subscription is { } subscription
            && !await NotificationRelay.SendSelfNotificationsAsync(session, subscription)
        )
            return RelayResult.SessionEnded;
        BackendMessages.WriteReadyForQuery(session.Connection, status);
        var finalResult = status == TransactionStatus.Idle ? RelayResult.InSync : RelayResult.InTransaction;
        finalResult = Relay.ForwardNotifications(session, finalResult);
        session.Connection.Flush();
        return finalResult;
    }

    /// <summary>
    /// Sets startup parameters again that a RESET has removed, and tells the client of changed parameters. If the lease
    /// ends now, the next server gets the startup parameters, and this one is asked for its state. False if the session
    /// has ended.
    /// </summary>
    private static async Task<bool> SyncParametersAsync(
        ClientSession session,
        ServerConnection server,
        TransactionStatus status
    )
    {
        if (session.StartupDefaults is { } defaults && defaults.CanRestoreNow(server))
        {
            if (
                status == TransactionStatus.Idle
                && !session.RetainsServer
                && session.StateTracker is { NeedsCapture: true }
            )
                return await SessionStateCapture.RunAsync(session);
            if (!await defaults.RestoreAsync(session))
                return false;
        }

        ReportedParameters.SendChanges(session, server.Reported, server.ReportedSuperuser);
        return true;
    }

    /// <summary>
    /// Relays one request up to its end, of which the client is not told yet. NextRequest: the request has failed, and
    /// is back in the input.
    /// </summary>
    private static async Task<RelayResult> RelayAsync(
        ClientSession session,
        ServerConnection server,
        RequestRetry? retry
    )
    {
        while (true)
        {
            var inputLengthBefore = session.Connection.Input.Length;
            if (Relay.SendIntercepted(session) == RelayResult.SessionEnded)
                return RelayResult.SessionEnded;
            retry?.OnBytesSent(inputLengthBefore - session.Connection.Input.Length);
            var decision = RequestRetry.Decision.Forward;
            if (session.Lease.PrependedSync is { } prependedSync)
            {
                if (prependedSync.DrainResponses(server) is not { } prependedResult)
                    continue;

                if (prependedResult == RelayResult.NeedServer)
                    return prependedResult;

                decision = RequestRetry.Decision.Wait;
            }

            // The response cannot be held until a ReadyForQuery that may never come.
            if (decision == RequestRetry.Decision.Forward && server.Replies.MaySkipQuery)
            {
                retry?.StopRecording();
                retry = null;
            }

            if (decision == RequestRetry.Decision.Forward)
                decision = retry?.InspectResponse(server) ?? decision;

            if (decision == RequestRetry.Decision.Retry)
                return await retry!.RunAsync(server);
            if (decision == RequestRetry.Decision.Forward)
            {
                var pendingCount = server.Replies.Count;
                if (ForwardResponse(session, server, ref retry) is { } result)
                    return result;
                // Messages that waited for a response can now be sent.
                if (server.Replies.Count != pendingCount)
                    continue;
            }

            if (session.TryFinish())
                return RelayResult.SessionEnded;
            await session.Signal.WaitAsync();
        }
    }

    /// <summary>Passes on the part of the response that has arrived. Null if more is to come.</summary>
    /// <param name="retry">Becomes null once the request cannot run again.</param>
    private static RelayResult? ForwardResponse(ClientSession session, ServerConnection server, ref RequestRetry? retry)
    {
        // Forwarding part of a response from a lost server would prevent a retry.
        if (retry is not null && FinalMessages.IsServerLost(server))
            return RelayResult.ServerLost;

        // The rest of a batch without its Sync waits for the responses to dcp's own queries.
        if (!server.Replies.IsBatchOpen)
        {
            retry?.End();
            retry = null;
        }

        var unsentBefore = session.Connection.UnsentBytes;
        var result = Relay.ForwardToClient(session);
        if (retry is not null && session.Connection.UnsentBytes != unsentBefore)
        {
            // Responses to the batch's earlier statements have reached the client, so no retry is possible.
            retry.StopRecording();
            retry = null;
        }

        return result is RelayResult.SessionEnded or RelayResult.ServerLost or RelayResult.ResponseComplete
            ? result
            : null;
    }
}
