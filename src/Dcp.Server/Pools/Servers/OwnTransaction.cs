using Dcp.Server.Targets;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>
/// Makes dcp's own transactions independent of the session's default modes and its time limit. A standby rejects
/// serializable transactions, and one that is also read-only and deferrable waits for all serializable writers.
/// </summary>
internal static class OwnTransaction
{
    /// <summary>
    /// Takes no snapshot. Without LOCAL, pg_settings would show it to later clients as set by the session.
    /// </summary>
    private const string IsolationSql = "SET LOCAL transaction_isolation TO 'read committed'";

    internal static bool NeedsIsolation(ServerConnection server) => server.InRecovery == true || MayBeDeferred(server);

    /// <summary>
    /// The next transaction may wait for its snapshot. Of the three modes that cause this, servers report only one.
    /// The report of a prepended sync comes after the request that shares its packet.
    /// </summary>
    internal static bool MayBeDeferred(ServerConnection server) =>
        (
            server.Reported[TargetRole.DefaultReadOnlyParameter] is not (null or "off")
            || server.Overrides[TargetRole.DefaultReadOnlyParameter] is not (null or "off")
        ) && server.Dialect.HasDeferrableTransactions;

    internal static string GetBeginSql(ServerConnection server) =>
        NeedsIsolation(server) ? TargetRole.BeginOnStandby : "BEGIN";

    /// <summary>The text to send for a simple query.</summary>
    internal static string Wrap(ServerConnection server, string sql) => BeginsDeferred(server) ? Isolate(sql) : sql;

    /// <summary>The text for a query outside a block that must not use the session's isolation level.</summary>
    internal static string Isolate(string sql) => $"{IsolationSql};{sql}";

    /// <summary>
    /// Writes the messages that have to precede a batch. The unnamed statement remains. The database logs a warning
    /// about the missing block, so frequent queries use <see cref="Wrap"/>.
    /// </summary>
    internal static void BeginBatch(ServerConnection server)
    {
        if (BeginsDeferred(server))
            server.Own.Run(IsolationSql);
    }

    /// <summary>
    /// Exempts a query from the session's transaction_timeout, which would end the connection. Within a client's
    /// transaction that would stop the client's own timer, so the text then stays as it is.
    /// </summary>
    internal static string LiftTimeout(ServerConnection server, string sql) =>
        server.Replies is { Status: TransactionStatus.Idle, IsBatchOpen: false } && HasTimeout(server)
            ? $"SET LOCAL transaction_timeout=0;{sql}"
            : sql;

    /// <summary>The server knows transaction_timeout.</summary>
    internal static bool HasTimeout(ServerConnection server) =>
        server.Dialect.HasNativeCatalog
        && ServerVersion.GetMajor(server.LoginParameters) >= ServerVersion.TransactionTimeout;

    internal static bool BeginsDeferred(ServerConnection server) =>
        server.Replies is { Status: TransactionStatus.Idle, IsBatchOpen: false } && MayBeDeferred(server);
}
