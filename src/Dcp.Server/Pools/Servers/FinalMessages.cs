using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>
/// The error that a server sends before it closes a connection because it shuts down (57P01, admin_shutdown).
/// </summary>
internal static class ShutdownError
{
    internal static bool Matches(ReadOnlySpan<byte> body) => ErrorFields.HasSqlState(body, SqlState.AdminShutdown);
}

/// <summary>
/// The message with which a server ends its session: a fatal error, or the warning of a PostgreSQL process that has to
/// quit at once. Nothing follows it, so the server counts as lost before its connection closes.
/// </summary>
internal static class FinalMessages
{
    /// <summary>Records the message in <see cref="ServerConnection.FinalMessage"/>, if it is a final one.</summary>
    /// <param name="closedByDrain">The node has closed the connection after a shutdown error that is not fatal.</param>
    internal static bool TryRecord(
        ServerConnection server,
        BackendCode code,
        ReadOnlySpan<byte> body,
        bool closedByDrain = false
    )
    {
        // Text searches come first, because errors and notices may be frequent.
        var isShutdown = code == BackendCode.ErrorResponse && ShutdownError.Matches(body);
        var isCandidate =
            code == BackendCode.NoticeResponse
                ? body.IndexOf("\0Rquickdie\0"u8) >= 0
                : code == BackendCode.ErrorResponse
                    && (isShutdown || body.IndexOf("FATAL\0"u8) >= 0 || body.IndexOf("PANIC\0"u8) >= 0);
        if (!isCandidate || !ErrorFields.TryParse(body, out var message))
            return false;
        if (
            code == BackendCode.ErrorResponse
            && !message!.IsFatal
            && !(isShutdown && closedByDrain)
            && !IsDrainError(server, message)
        )
            return false;

        server.OnError(isShutdown);
        server.FinalMessage = message!;
        return true;
    }

    /// <summary>
    /// The server is lost, and its input has no further ReadyForQuery. Consumes nothing. The input must begin with a
    /// message.
    /// </summary>
    internal static bool IsServerLost(ServerConnection server) =>
        IsUnread(server) ?? (server.FinalMessage is not null || !server.Connection!.IsAlive);

    /// <summary>True if the input has the final message, false if ReadyForQuery comes first; else null.</summary>
    internal static bool? IsUnread(ServerConnection server)
    {
        for (
            MessageCursor messages = new(server.Connection!.Input);
            messages.TryReadResponse(out var code, out var body);

        )
        {
            if (code == BackendCode.ReadyForQuery)
                return false;
            if (TryRecord(server, code, body, closedByDrain: !server.Connection.IsAlive && server.Dialect.DrainsNodes))
                return true;
        }

        return null;
    }

    /// <summary>
    /// The lost server has said that it did not begin the request, of whose response the client has received nothing.
    /// </summary>
    /// <remarks>
    /// PostgreSQL stops idle_session_timeout before it begins a request. A draining CockroachDB node ends a session
    /// only between transactions, and answers an interrupted statement first. PostgreSQL's own 57P01 proves nothing.
    /// </remarks>
    internal static bool ShowsUnstarted(ServerConnection server)
    {
        for (
            MessageCursor messages = new(server.Connection!.Input);
            messages.TryReadResponse(out var code, out var body);

        )
        {
            if (TryRecord(server, code, body))
                break;
            if (
                code
                is not (BackendCode.ParameterStatus or BackendCode.NotificationResponse or BackendCode.NoticeResponse)
            )
                return false;
        }

        return server.FinalMessage is { } message
            && (message.SqlState == SqlState.IdleSessionTimeout || IsDrainError(server, message));
    }

    /// <summary>The message counts too, because CockroachDB's SQL proxy sends the same code by itself.</summary>
    private static bool IsDrainError(ServerConnection server, ErrorFields error) =>
        server.Dialect.DrainsNodes && error is { SqlState: SqlState.AdminShutdown, Message: "server is shutting down" };
}
