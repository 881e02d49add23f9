using System.Buffers;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// <c>SHOW dcp.position</c>: the WAL position that another client needs to see what this one has
/// written (<c>SET dcp.min_position</c>). dcp replaces the SHOW with a query that the primary understands.
/// </summary>
internal static class WalPositionRequest
{
    internal const string SettingName = "dcp.position";

    private static ReadOnlySpan<byte> Sql =>
        "SELECT pg_catalog.pg_current_wal_insert_lsn()::pg_catalog.text AS \"dcp.position\""u8;

    internal static bool Matches(ReadOnlySpan<byte> sql)
    {
        // Nearly all texts begin with another word.
        if (sql.Length > 1 && (sql[0] | 0x20) is >= 'a' and <= 'z' && (sql[1] | 0x20) != 'h')
            return false;
        SqlLexer lexer = new(sql);
        return lexer.Read()
            && lexer.Is("show"u8)
            && lexer.Read()
            && lexer.IsNamed("dcp"u8)
            && lexer.Read()
            && lexer.IsSymbol('.')
            && lexer.Read()
            && lexer.IsNamed("position"u8);
    }

    /// <summary>
    /// The error for this request in a transaction, whose writes have no position yet; null for all other texts.
    /// </summary>
    internal static ErrorFields? GetRejection(ServerConnection server, ReadOnlySpan<byte> sql) =>
        server.Replies.Status == TransactionStatus.InTransaction && Matches(sql)
            ? ErrorFields.Create(
                "ERROR",
                SqlState.ActiveTransaction,
                $"SHOW {SettingName} cannot run inside a transaction block",
                "A transaction's writes have no WAL position until it commits."
            )
            : null;

    /// <summary>
    /// Replaces the next request, which asks for the position. False if the server cannot tell it now.
    /// </summary>
    internal static bool TryReplace(ClientSession session, ServerConnection server)
    {
        var request = session.PeekRequest();
        if (!server.Replies.IsInSync || !server.Dialect.HasStandbys)
            return false;

        var body = request.FirstBody;
        ArrayBufferWriter<byte> replacement = new();
        if (request.FirstMessageType == FrontendCode.Query)
            FrontendMessages.WriteQuery(replacement, Sql);
        else if (request.FirstMessageType == FrontendCode.Parse)
            FrontendMessages.WriteParse(replacement, body[..body.IndexOf((byte)0)], [.. Sql, 0, 0, 0]);
        else
            return false;

        session.ConsumeInput(MessageScanner.HeaderSize + body.Length);
        session.PrependInput(replacement.WrittenSpan);
        return true;
    }
}
