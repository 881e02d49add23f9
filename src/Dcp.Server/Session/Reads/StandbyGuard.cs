using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Stands between a request and a server on a standby that the client already has. The request waits until the standby
/// has the latest commits, or moves to the primary with its transaction, or is refused.
/// </summary>
internal static class StandbyGuard
{
    /// <summary>
    /// Exchange: the request may be sent now. NeedServer: it waits for the primary. InTransaction: it was canceled.
    /// Over: the session has ended.
    /// </summary>
    internal static async Task<RelayStep> RunAsync(ClientSession session, ServerConnection server, ReadRoute route)
    {
        var mayMove = route.Transaction.MayMove;
        if (mayMove && route.Transaction.NeedsPrimary)
            return Move(session, route, ReadPlace.Function);
        session.Begin(Activity.None);
        session.Waiter.IsCancelAsked = false;
        route.IsGuarding = true;
        route.Choice.BeginCheck();
        Readiness readiness;
        while ((readiness = route.Choice.Check(server, mayMove)) == Readiness.Soon && !IsCanceled(session))
        {
            if (!await session.PauseAsync())
                return RelayStep.Over;
        }

        route.IsGuarding = false;
        if (IsCanceled(session))
            return await CancelAsync(session, server);
        if (readiness == Readiness.Behind && mayMove)
            return Move(session, route, ReadPlace.Wrote);

        // A transaction that has read stays where it is, even if that standby has fallen behind.
        route.Clear();
        return RelayStep.Exchange;
    }

    /// <summary>
    /// The error for a statement that dcp refuses: one with an invalid setting of dcp's own, or one in a transaction
    /// that cannot move, which a standby would run although it must not. Null for all others. Also applies to
    /// statements on the primary.
    /// </summary>
    internal static ErrorFields? RefusalOf(
        ReadRoute route,
        ServerConnection server,
        ReadOnlySpan<byte> sql,
        in TextFacts facts
    )
    {
        if (server.Replies.Status == TransactionStatus.Failed)
            return null;
        if ((ReadSettings.RefusalOf(sql) ?? PositionRequest.RefusalOf(server, sql)) is { } refusal)
            return refusal;
        var locks = facts.Has(TextTraits.Advisory);
        if (!route.IsOnStandby || (!locks && (facts.All & StateEffects.Cursors) == 0))
            return null;
        // The request is about to move.
        if (route.NeedsGuard && route.MayMove)
            return null;
        route.UsePrimary();
        return ErrorFields.Create(
            "ERROR",
            SqlState.FeatureNotSupported,
            "cannot use advisory locks or cursors WITH HOLD in a read-only transaction on a standby",
            locks ? "The lock would not block clients on the primary." : "An open cursor would prevent writes.",
            "Retry the transaction. It will run on the primary."
        );
    }

    private static RelayStep Move(ClientSession session, ReadRoute route, ReadPlace why)
    {
        route.Recount(ReadPlace.Standby);
        route.SendToPrimary(why, route.Transaction.Begin);
        Serve.RollBack(session);
        return RelayStep.NeedServer;
    }

    /// <summary>A request that has not arrived whole cannot be dropped, so the server gets it.</summary>
    private static bool IsCanceled(ClientSession session) =>
        session.Waiter.IsCancelAsked && RetryRequest.LengthOfFirst(session.Connection.Input) > 0;

    /// <summary>Drops the request, and lets its transaction fail as if the server had canceled it.</summary>
    private static async Task<RelayStep> CancelAsync(ClientSession session, ServerConnection server)
    {
        session.Waiter.IsCancelAsked = false;
        if (server.Replies.IsInSync && !session.KeepsServer)
        {
            Serve.GiveBack(session);
            Serve.Refuse(session);
            return RelayStep.NeedServer;
        }

        var status = server.Replies.IsInSync ? TransactionStatus.Idle : TransactionStatus.Failed;
        if (!await Replay.TrySetStatusAsync(server, status))
        {
            session.Lease.Break("lost while a request was canceled", null);
            return RelayStep.Over;
        }

        var client = session.Connection;
        session.FollowedState?.Heard(RelayEvents.Failed);
        client.Consume(RetryRequest.LengthOfFirst(client.Input));
        session.Gears.Unread();
        BackendMessages.WriteErrorResponse(client, Serve.Canceled);
        BackendMessages.WriteReadyForQuery(client, status);
        client.Flush();
        return status == TransactionStatus.Idle ? RelayStep.InSync : RelayStep.InTransaction;
    }
}
