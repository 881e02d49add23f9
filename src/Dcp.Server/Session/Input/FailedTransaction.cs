using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>A failed transaction accepts none of the statements that dcp runs before a request.</summary>
internal static class FailedTransaction
{
    /// <summary>
    /// Rolls back as far as the next request begins by doing, because another failure then serves as well. Returns the
    /// status that the caller has to restore.
    /// </summary>
    internal static async Task<TransactionStatus> LeaveAsync(ClientSession session, ServerConnection server)
    {
        var status = server.Replies.Status;
        if (status != TransactionStatus.Failed || session.PeekRequest().Analysis.Details?.Steps is not [var first, ..])
            return status;

        if (first.Kind == StepKind.End)
            await ServerQuery.TrySetStatusAsync(server, TransactionStatus.Idle);
        else if (first.Kind == StepKind.RollbackToSavepoint)
            await RunFirstStatementAsync(session, server);
        return status;
    }

    /// <summary>Runs a statement in advance that the client's request can run again, such as ROLLBACK TO.</summary>
    internal static async Task RunFirstStatementAsync(ClientSession session, ServerConnection server)
    {
        var sql = session.PeekRequest().Sql;
        SqlLexer lexer = new(sql, session.LexerRules);
        while (lexer.Read() && lexer.Kind == SqlTokenKind.Semicolon) { }
        var length = 0;
        for (; !lexer.IsStatementEnd; lexer.Read())
            length = lexer.TokenEnd;

        server.Own.Query(sql[..length]);
        var error = await ServerQuery.DiscardResponseAsync(server, session.Settings!.QueryTimeout);

        // Any other error will stop the client's request at the same statement.
        if (error?.SqlState == SqlState.QueryCanceled)
            server.Connection!.MarkBroken();
    }
}
