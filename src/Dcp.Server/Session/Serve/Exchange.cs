using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The slow gear: one whole request on a quiet server, with steps of dcp's own before and after it. This type defines
/// their order.
/// </summary>
/// <remarks>
/// The request is copied for a second run before its text is changed, because it is the client's text that runs again.
/// Parameters that a RESET removed are set again before notifications are sent, which must be readable in the client's
/// encoding. The client learns of the end of its request last. <see cref="Serve"/> then does the steps at the end of a
/// lease: lent names, session state, cleaning. dcp asks the server nothing while a COPY runs, and later requests wait
/// in the client's input.
/// </remarks>
internal static class Exchange
{
    /// <summary>
    /// Runs the request in front. InSync, InTransaction: the request is answered. NeedServer: the lease is over, and
    /// the request waits for another server. Exchange: the request is still in front, and the server is ready for it.
    /// Over: the session has ended.
    /// </summary>
    internal static async Task<RelayStep> RunAsync(ClientSession session)
    {
        var lease = session.Lease;
        var server = lease.Server!;
        var values = session.StartupValues;
        if (MustJoin(session, server))
            return await JoinAsync(session, server);

        if (
            session.Gears.NeedsNewServer
            && Prepare.TryAnotherServer(session, "temp_buffers cannot be changed", isSpoiled: true)
        )
            return RelayStep.NeedServer;

        if (lease.Prelude is not null && HasOwnSteps(session, server))
            return await Prepare.RunAsync(session) ? RelayStep.Exchange : RelayStep.Over;

        if (values?.CanGive(server) == true)
            return await values.GiveAgainAsync(session) ? RelayStep.Exchange : RelayStep.Over;

        if (session.Reads is { } reads)
        {
            if (reads.NeedsGuard)
                return await StandbyGuard.RunAsync(session, server, reads);
            if (reads.MustLeavePrimary(server))
                return await MovedTransaction.LeavePrimaryAsync(session, server);
            if (PositionRequest.TryReplace(session, server))
                return RelayStep.Exchange;
        }

        if (session.Gears.RecallsNumber)
            return await SequenceMemory.RecallAsync(session, server);

        if (session.Gears.ListsStatements)
            return await StatementView.PrepareAsync(session, server) ? RelayStep.Exchange : RelayStep.Over;

        lease.IsInExchange = true;
        RelayStep step;
        do
        {
            var rerun = session.MakeRerun().Begin(server) ? session.Rerun : null;
            await using var named = session.Gears.NamesClients ? await NamedClients.BeginAsync(session) : null;
            var before = session.Connection.Input.Length;
            lease.Prelude?.Send(server);
            session.ToServer.BeginExchange(isSent: Rewriting.Send(session, server));
            rerun?.Took(before - session.Connection.Input.Length);
            step = await RelayAsync(session, server, rerun);
        } while (step == RelayStep.NeedInput);

        return await FinishAsync(session, server, step);
    }

    /// <summary>
    /// The relay has sent a RESET that the beginning of its request did not show, so an exchange takes over the rest.
    /// </summary>
    internal static bool MustJoin(ClientSession session, ServerConnection server) =>
        session.StartupValues is { HasPendingReset: true }
        && server.Replies.IsBusy
        && session.Lease is { AskedAhead: null, AskedWithin: null, Joined: null }
        && session.Reads is not { IsRelaying: true };

    private static async Task<RelayStep> JoinAsync(ClientSession session, ServerConnection server)
    {
        session.Lease.IsInExchange = true;
        session.ToServer.BeginExchange(isSent: true);
        return await FinishAsync(session, server, await RelayAsync(session, server, rerun: null));
    }

    /// <summary>Runs the steps after the request, and tells the client of its end.</summary>
    private static async ValueTask<RelayStep> FinishAsync(
        ClientSession session,
        ServerConnection server,
        RelayStep step
    )
    {
        session.Lease.IsInExchange = false;
        session.StartupValues?.HasPendingReset = false;
        if (step != RelayStep.Answered)
            return step;
        Relay.ApplyEvents(session, server);
        var status = server.Replies.Status;
        if (!await SettleParametersAsync(session, server, status))
            return RelayStep.Over;
        if (session.Subscription is { } subscription && !await Listening.SendOwnAsync(session, subscription))
            return RelayStep.Over;
        BackendMessages.WriteReadyForQuery(session.Connection, status);
        var end = status == TransactionStatus.Idle ? RelayStep.InSync : RelayStep.InTransaction;
        end = Relay.TakeNotifications(session, end);
        session.Connection.Flush();
        return end;
    }

    /// <summary>
    /// dcp sends statements of its own for the request in front, which need the client's settings too.
    /// </summary>
    private static bool HasOwnSteps(ClientSession session, ServerConnection server) =>
        session.Gears is { RecallsNumber: true } or { ListsStatements: true } or { NamesClients: true }
        || session.StartupValues is { AreLost: true }
        || Rewriting.MayChange(session, server);

    /// <summary>
    /// Sets startup parameters again that a RESET has removed, and tells the client of changed parameters. If the lease
    /// ends now, the next server gets the startup parameters, and this one is asked for its state. False if the session
    /// has ended.
    /// </summary>
    private static async Task<bool> SettleParametersAsync(
        ClientSession session,
        ServerConnection server,
        TransactionStatus status
    )
    {
        if (session.StartupValues is { } values && values.CanGive(server))
        {
            if (status == TransactionStatus.Idle && !session.KeepsServer && session.FollowedState is { MustLook: true })
                return await StateQuery.RunAsync(session);
            if (!await values.GiveAgainAsync(session))
                return false;
        }

        ReportedParameters.Tell(session, server.Reported, server.Superuser);
        return true;
    }

    /// <summary>
    /// Relays one request up to its end, of which the client is not told yet. NeedInput: the request has failed, and is
    /// in front again.
    /// </summary>
    private static async Task<RelayStep> RelayAsync(ClientSession session, ServerConnection server, Rerun? rerun)
    {
        while (true)
        {
            var before = session.Connection.Input.Length;
            if (Relay.ToServer(session, isExchange: true) == RelayStep.Over)
                return RelayStep.Over;
            rerun?.Took(before - session.Connection.Input.Length);
            // The answer to a Sync that asks for a sign of life comes before those of the prelude.
            var verdict = rerun?.LookForLife(server) ?? Rerun.Verdict.Pass;
            if (verdict == Rerun.Verdict.Pass && session.Lease.Prelude is { } prelude)
            {
                if (prelude.Receive(server) is not { } unfinished)
                    continue;

                if (unfinished == RelayStep.NeedServer)
                    return unfinished;

                verdict = Rerun.Verdict.Wait;
            }

            // Its answer cannot be held until a ReadyForQuery that may never come.
            if (verdict == Rerun.Verdict.Pass && server.Replies.MaySkipQuery)
            {
                rerun?.Break();
                rerun = null;
            }

            if (verdict == Rerun.Verdict.Pass)
                verdict = rerun?.Look(server) ?? verdict;

            if (verdict == Rerun.Verdict.Again)
                return await rerun!.RunAsync(server);
            if (verdict == Rerun.Verdict.Pass)
            {
                // In a batch without its Sync, the server has only answered dcp's own questions. The next messages wait
                // for those answers.
                if (!server.Replies.IsBatchOpen)
                {
                    rerun?.End();
                    rerun = null;
                }

                var owed = server.Replies.Count;
                var step = Relay.ToClient(session, isExchange: true);
                if (step is RelayStep.Over or RelayStep.Answered)
                    return step;
                // Messages that waited for an answer can now be sent.
                if (server.Replies.Count != owed)
                    continue;
            }

            if (session.IsOver())
                return RelayStep.Over;
            await session.Signal.WaitAsync();
        }
    }
}
