using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Statements;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Makes pg_prepared_statements show the client's own statements. A server has the statements of all its clients, under
/// dcp's names. Before a request that reads this view, dcp makes the server have this client's statements only, under
/// the client's names. For later requests the server prepares statements again as needed.
/// </summary>
internal static class StatementView
{
    /// <summary>The request in front reads the view, and has to wait until the server is ready for it.</summary>
    internal static bool Wants(ClientSession session, ServerConnection server, StateEffects effects)
    {
        var loans = session.Statements?.Loans;
        if ((effects & StateEffects.Lists) == 0)
        {
            loans?.View = StatementViewState.Closed;
            return false;
        }

        if (loans is { View: StatementViewState.Ready })
        {
            loans.View = StatementViewState.InUse;
            return false;
        }

        return session.FollowedStatements is { } statements
            && server.Replies.Status != TransactionStatus.Failed
            && (statements.Mine.Count > 0 || server.Statements.Count > 0);
    }

    /// <summary>Makes the server ready. False if the session has ended; the server is then closed.</summary>
    internal static async Task<bool> PrepareAsync(ClientSession session, ServerConnection server)
    {
        var loans = session.FollowedStatements!.MakeLoans();
        CloseAll(server, loans);
        var error = await ServerQuery.SyncAsync(server);
        var lent = error is null ? loans.LendAll(server) : [];
        if (error is null && await LendAsync(server, lent) is not null)
        {
            // A statement that can no longer be prepared, for example because its table is gone, must not hide the
            // others.
            foreach (var one in lent)
            {
                if (server.IsQuiet)
                    await LendAsync(server, [one]);
            }
        }

        if (error is not null || !server.IsQuiet)
            return session.Lease.Break("could not restore prepared statements", error);
        loans.View = StatementViewState.Ready;
        return true;
    }

    /// <summary>
    /// Makes the server ready in the middle of a batch, whose first statement did not read the view. dcp cannot wait
    /// for answers there, so the batch fails if one of the client's statements can no longer be prepared.
    /// </summary>
    internal static void ShowWithin(ClientSession session, ServerConnection server)
    {
        var loans = session.Statements!.MakeLoans();
        if (loans.View != StatementViewState.Closed || session.FollowedState is null || server.Replies.HasEarlier)
            return;
        CloseAll(server, loans);
        Prepare(server, loans.LendAll(server));
        loans.View = StatementViewState.InUse;
    }

    /// <summary>Closes the statements of all clients.</summary>
    private static void CloseAll(ServerConnection server, StatementLoans loans)
    {
        loans.CloseAll(server);
        server.CloseOldestStatements(limit: 0);
    }

    /// <summary>Prepares the statements under the client's names, up to the first that fails.</summary>
    private static void Prepare(ServerConnection server, IEnumerable<ClientStatement> statements)
    {
        foreach (var named in statements)
        {
            FrontendMessages.WriteParse(server.Connection!, named.Name, named.Statement.Body);
            server.Replies.Sent(new PendingRequest { Request = Request.Parse, IsHidden = true });
        }
    }

    private static async Task<ErrorFields?> LendAsync(
        ServerConnection server,
        IReadOnlyCollection<ClientStatement> statements
    )
    {
        // An error here must not fail the client's transaction.
        var isInBlock = server.Replies.Status != TransactionStatus.Idle;
        if (isInBlock && await ServerQuery.RunAsync(server, "SAVEPOINT dcp_view") is { } refusal)
            return refusal;
        Prepare(server, statements);
        var error = await ServerQuery.SyncAsync(server);
        if (!isInBlock || !server.IsQuiet)
            return error;
        var end = error is null ? "" : "ROLLBACK TO SAVEPOINT dcp_view;";
        return await ServerQuery.RunAsync(server, $"{end}RELEASE SAVEPOINT dcp_view") ?? error;
    }
}
