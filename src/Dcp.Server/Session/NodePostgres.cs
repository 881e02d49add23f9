using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The one place where dcp guesses a client's driver. Drizzle, and much code on node-postgres, never gives a connection
/// back to its pool if BEGIN fails. So a <see cref="PlannedDisconnect"/> answers that BEGIN, and refuses the next
/// request. Other drivers must not get this: Active Record silently repeats a failed BEGIN, and postgres.js 3 crashes
/// if the statement behind it is refused. A wrong guess changes no data, because nothing runs either way.
/// </summary>
internal static class NodePostgres
{
    /// <summary>
    /// node-postgres ends its startup packet with this encoding. lib/pq has a random order, but always a DateStyle.
    /// libpq matches too if its application has chosen this encoding.
    /// </summary>
    internal static bool MatchesStartup(IReadOnlyList<KeyValuePair<string, string>> parameters) =>
        parameters is [.., { Key: "client_encoding", Value: "UTF8" }]
        && !parameters.Any(parameter => StartupParameters.IsSameName(parameter.Key, "DateStyle"));

    /// <summary>
    /// This driver's whole input is a BEGIN. START TRANSACTION does not count: postgres_fdw sends it with the same
    /// startup packet, and silently repeats it if it is refused.
    /// </summary>
    internal static bool HasLoneBegin(ClientSession session)
    {
        if (
            !session.Identity.MayBeNodePostgres
            || session.PeekRequest() is not { Shape: RequestShape.Query, EndsInput: true, Sql: [.. var sql, 0] }
            || TransactionStart.Parse(sql) is null
        )
            return false;

        SqlLexer lexer = new(sql);
        lexer.Read();
        if (!lexer.Is("begin"u8))
            return false;
        lexer.SkipStatement();
        return !lexer.Read();
    }
}
