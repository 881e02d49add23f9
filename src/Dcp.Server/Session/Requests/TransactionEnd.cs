using System.Runtime.CompilerServices;
using Dcp.Server.Pools;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>The steps of the <see cref="ClientLoop"/> from a transaction's end to its server's release.</summary>
internal static class TransactionEnd
{
    /// <summary>
    /// Ends the lease, because the server has no pending replies and is in no transaction, unless the client keeps it.
    /// </summary>
    internal static NextAction OnServerInSync(ClientSession session)
    {
        var server = session.Lease.ActiveServer;
        session.Lease.OnServerInSync();

        // No query can explain a report within a pipeline. The server is reset instead, and then leads none.
        if (server is { HasNewReports: true, Pipeline: null })
            ReportedParameters.ReconcileReports(session, server);

        // The relay reads that response, and the server is then in sync again.
        if (server.Replies.AwaitsAppended)
            return NextAction.Continue;

        if (session.Lease.Probes.PipelinedProbe is not null)
            return NextAction.CaptureState;

        // The next step finds out where the responses to a failed COPY end.
        if (server.Replies.NeedsResync)
            return NextAction.Continue;

        // The state query depends on the result of the change check.
        if (session.StateTracker is { ChangeCheck.IsDue: true } && TrySendQueries(session, server))
            return NextAction.Continue;
        if (NeedsReview(session))
            return NextAction.CaptureState;

        if (NeedsStateCapture(session))
        {
            if (!server.IsUsable)
            {
                session.Fail(SqlState.ConnectionFailure, CloseReason.StateLost);
                return NextAction.End;
            }

            // In the middle of a message, such as data of a failed COPY, the server would read dcp's probe as the rest
            // of that message. So the client has to complete its message first.
            return IsBetweenMessages(session) ? NextAction.CaptureState : NextAction.Continue;
        }

        if (NeedsSequenceFetch(session) || LacksSeed(session))
            return NextAction.CaptureState;

        if (!TrySendQueries(session, server))
            RetainOrReleaseServer(session);
        return NextAction.Continue;
    }

    internal static bool IsBetweenMessages(ClientSession session) =>
        !session.ToServer.IsMidMessage && session.ToClient.IsBetweenMessages;

    /// <summary>
    /// The server has aliases or unknown session state, which must be captured before another client gets it.
    /// </summary>
    internal static bool NeedsStateCapture(ClientSession session) =>
        session.ActiveStatements?.Aliases is { HasAny: true } || session.StateTracker is { IsCaptureDue: true };

    /// <summary>
    /// Runs the steps at the end of a lease. The reset comes last, when the server is given back, because it removes
    /// the session state.
    /// </summary>
    internal static async ValueTask<StepOutcome> CaptureStateAsync(ClientSession session)
    {
        // A pipelined probe brings the result of the change check, after which it may have to run again.
        do
        {
            if (session.Lease.Probes.PipelinedProbe is null && NeedsReview(session))
                await session.StateTracker!.ChangeCheck!.ReviewAsync(session.Lease.ActiveServer);
            if (await SessionStateCapture.RunIfNeededAsync(session) is not StepOutcome.Done and var outcome)
                return outcome;
        } while (NeedsReview(session));

        var server = session.Lease.ActiveServer;
        if (TrySendQueries(session, server))
            return StepOutcome.Done;

        if (LacksSeed(session) && await SessionSync.RunAsync(session) is not StepOutcome.Done and var syncOutcome)
            return syncOutcome;

        var donatesServer = PinnedListener.ShouldDonate(session);
        if (donatesServer ? session.Lease.Sequences.IsReadDue(session) : NeedsSequenceFetch(session))
        {
            await SequenceTracker.ReadAsync(session, server);
            if (!server.IsUsable && !session.RetainsServer)
            {
                session.DiscardServer(CloseReason.ServerLost);
                return StepOutcome.LeaseEnded;
            }
        }

        if (!donatesServer || !PinnedListener.TryDonate(session))
            RetainOrReleaseServer(session);
        return session.Lease.Server is null ? StepOutcome.LeaseEnded : StepOutcome.Done;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private static bool NeedsReview(ClientSession session) =>
        session is { StateTracker.ChangeCheck.NeedsReview: true, Lease.Server.IsUsable: true }
        && IsBetweenMessages(session);

    private static bool TrySendQueries(ClientSession session, ServerConnection server) =>
        session.StateTracker is { HasDueQueries: true }
        && IsBetweenMessages(session)
        && AppendedQueries.TrySendLate(session, server);

    /// <summary>The client has been pinned after dcp took its seed from the server.</summary>
    private static bool LacksSeed(ClientSession session) =>
        session is { StateTracker.Seed.IsOnServer: false, RetainsServer: true, Lease.Server.IsUsable: true }
        && IsBetweenMessages(session);

    private static bool NeedsSequenceFetch(ClientSession session) =>
        session.Lease.Sequences.IsReadDue(session)
        && session is { Lease.Server.IsUsable: true, RetainsServer: false }
        && IsBetweenMessages(session);

    private static void RetainOrReleaseServer(ClientSession session)
    {
        if (!session.RetainsServer)
        {
            session.ReleaseServer();
            return;
        }

        session.StateTracker?.OnTransactionEnded();

        // A capture that a timer has started must not restart the idle timeouts.
        if (session.Activity != Activity.Idle)
            session.BeginActivity(Activity.Idle);
    }
}
