using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Checks a request before it is sent to a standby server that the client already holds. The request waits until the
/// standby has the latest commits, or moves to the primary with its transaction, or is refused.
/// </summary>
internal static class StandbyGuard
{
    private const string NeedsPrimaryMessage =
        "cannot use advisory locks or cursors WITH HOLD in a read-only transaction on a standby";
    private const string RetryHint = "Retry the transaction. It will run on the primary.";

    private static readonly ErrorFields s_lockError = CreateError("The lock would not block clients on the primary.");
    private static readonly ErrorFields s_cursorError = CreateError("An open cursor would prevent writes.");

    private static readonly ErrorFields s_lagError = ErrorFields.Create(
        "ERROR",
        SqlState.SerializationFailure,
        "the standby of this transaction has fallen behind",
        "The statement could miss a commit.",
        "Retry the transaction. If this is frequent, check that the standby has hot_standby_feedback = on."
    );

    internal static async Task<StepOutcome> RunAsync(ClientSession session, ServerConnection server, ReadRouter router)
    {
        var canFallBack = router.Transaction.CanFallBack;
        if (canFallBack && router.Transaction.NeedsPrimary)
            return FallBackToPrimary(session, router, RouteReason.Function);
        session.BeginActivity(Activity.None);
        session.Waiter.IsCancelRequested = false;
        router.IsWaitingInGuard = true;
        router.Selector.BeginCheck();
        StandbyReadiness readiness;
        while (
            (readiness = router.Selector.CheckReadiness(server, canFallBack)) == StandbyReadiness.CatchingUp
            && !IsCanceled(session)
        )
        {
            if (!await session.WaitForEventAsync())
                return StepOutcome.SessionEnded;
        }

        router.IsWaitingInGuard = false;
        if (IsCanceled(session))
            return await RejectAsync(session, server, RequestRejection.CanceledError);
        if (readiness == StandbyReadiness.Behind && canFallBack)
            return FallBackToPrimary(session, router, RouteReason.ReadYourWrites);

        // A transaction that has read stays where it is. It may continue with its old snapshot, or end.
        if (
            readiness == StandbyReadiness.Behind
            && router is { Transaction.TakesSnapshot: true, Selector.MustBeCurrent: true }
        )
            return await RejectAsync(session, server, s_lagError);

        router.ApproveRequest();
        return StepOutcome.PlanAgain;
    }

    /// <summary>
    /// The error for a statement that dcp refuses: one with an invalid setting of dcp's own, or one that needs the
    /// primary, in a transaction that cannot leave its standby. Null for all others. Also applies to statements on the
    /// primary.
    /// </summary>
    internal static ErrorFields? GetRejection(
        ReadRouter router,
        ServerConnection server,
        ReadOnlySpan<byte> sql,
        in SqlAnalysis analysis
    )
    {
        if (server.Replies.Status == TransactionStatus.Failed)
            return null;
        if ((ReadSettings.GetRejection(sql) ?? WalPositionRequest.GetRejection(server, sql)) is { } rejection)
            return rejection;
        var usesAdvisoryLocks = analysis.HasAny(SqlTraits.UsesAdvisoryLock);
        if (!router.IsOnStandby || (!usesAdvisoryLocks && (analysis.AllEffects & StateEffects.HeldCursors) == 0))
            return null;
        // The request is about to move to the primary.
        if (router.RequiresGuard(server) && router.CanFallBack)
            return null;
        return usesAdvisoryLocks ? s_lockError : s_cursorError;
    }

    /// <summary>The primary would have run the rejected statement.</summary>
    internal static bool IsStandbyOnlyRejection(ErrorFields error) => error == s_lockError || error == s_cursorError;

    private static ErrorFields CreateError(string detail) =>
        ErrorFields.Create("ERROR", SqlState.FeatureNotSupported, NeedsPrimaryMessage, detail, RetryHint);

    private static StepOutcome FallBackToPrimary(ClientSession session, ReadRouter router, RouteReason reason)
    {
        router.UndoRouteCount(RouteReason.Standby);
        router.SendToPrimary(reason, router.Transaction.TransactionToRestart);
        session.RollBackAndRelease();
        return StepOutcome.LeaseEnded;
    }

    /// <summary>A request that has not arrived whole cannot be dropped, so the server gets it.</summary>
    private static bool IsCanceled(ClientSession session) =>
        session.Waiter.IsCancelRequested
        && session.PeekRequest().Length > 0
        && !RequestRejection.IgnoresCancel(session);

    /// <summary>Drops the request, and lets its transaction fail as if the server had sent this error.</summary>
    private static async Task<StepOutcome> RejectAsync(
        ClientSession session,
        ServerConnection server,
        ErrorFields error
    )
    {
        session.Waiter.IsCancelRequested = false;
        if (session.PeekRequest().Length == 0 || !RequestRejection.CanKeepConnection(session))
            return session.Fail(error.WithSeverity("FATAL"));

        if (server.Replies.IsInSync && !session.RetainsServer)
        {
            session.ReleaseServer();
            RequestRejection.Reject(session, error == s_lagError ? error : null);
            return StepOutcome.LeaseEnded;
        }

        var status = server.Replies.IsInSync ? TransactionStatus.Idle : TransactionStatus.Failed;
        if (!await ServerQuery.TrySetStatusAsync(server, status))
            return session.Lease.Fail(CloseReason.LostDuringCancel, null);

        var client = session.Connection;
        session.StateTracker?.OnEvents(ServerEvents.Failed);
        session.ConsumeInput(session.PeekRequest().Length);
        BackendMessages.WriteErrorResponse(client, error);
        BackendMessages.WriteReadyForQuery(client, status);
        client.Flush();
        return StepOutcome.Answered;
    }
}
