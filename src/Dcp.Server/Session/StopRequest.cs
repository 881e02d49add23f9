using Dcp.Server.Pools;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The reason why a session is to end, and the error for its client. The client gets none if <see cref="Error"/> is
/// null.
/// </summary>
internal sealed record StopRequest(CloseReason Reason, ErrorFields? Error)
{
    // The texts are PgBouncer's, and the SQLSTATEs are PostgreSQL's for the same case.
    internal static readonly StopRequest LoginTimeout = Fatal(SqlState.ProtocolViolation, "client_login_timeout");
    internal static readonly StopRequest IdleTimeout = Fatal(SqlState.IdleSessionTimeout, "client_idle_timeout");
    internal static readonly StopRequest PinnedIdleTimeout = Fatal(
        SqlState.IdleSessionTimeout,
        "pinned_idle_timeout: idle for too long while pinned to a server connection"
    );
    internal static readonly StopRequest QueryWaitTimeout = Fatal(SqlState.TooManyConnections, "query_wait_timeout");
    internal static readonly StopRequest QueryTimeoutInQueue = Fatal(SqlState.QueryCanceled, "query_timeout");
    internal static readonly StopRequest TransactionTimeout = Fatal(SqlState.TransactionTimeout, "transaction timeout");
    internal static readonly StopRequest IdleTransactionTimeout = Fatal(
        SqlState.IdleInTransactionTimeout,
        "idle transaction timeout"
    );
    internal static readonly StopRequest QueryTimeout = Fatal(SqlState.QueryCanceled, "query timeout");
    internal static readonly StopRequest ServerShutdown = Fatal(SqlState.AdminShutdown, "server shutting down");
    internal static readonly StopRequest AddressMoving = Fatal(SqlState.AdminShutdown, CloseReason.AddressMoving);
    internal static readonly StopRequest SuspendTimeout = Fatal(SqlState.AdminShutdown, "suspend_timeout");
    internal static readonly StopRequest LifetimeExpired = Fatal(
        SqlState.AdminShutdown,
        "client_lifetime: connect again"
    );
    internal static readonly StopRequest Reconnect = Fatal(SqlState.AdminShutdown, "RECONNECT_CLIENTS: connect again");
    internal static readonly StopRequest RoleChanged = Fatal(
        SqlState.AdminShutdown,
        "the database entry's user has changed: connect again"
    );
    internal static readonly StopRequest ConnectQueryChanged = Fatal(
        SqlState.AdminShutdown,
        "the database entry's connect_query has changed: connect again"
    );
    internal static readonly StopRequest Killed = Fatal(SqlState.AdminShutdown, "admin forced disconnect");
    internal static readonly StopRequest KilledAndCanceled = Killed with { CancelsStatement = true };
    internal static readonly StopRequest Terminated = Fatal(
        SqlState.AdminShutdown,
        "terminating connection due to administrator command"
    ) with
    {
        CancelsStatement = true,
    };
    internal static readonly StopRequest DatabaseRemoved = Fatal(SqlState.AdminShutdown, "database removed");

    /// <summary>The client's server is to be closed, and the client cannot continue without it.</summary>
    internal static StopRequest ServerClosing(CloseReason reason) => Fatal(SqlState.AdminShutdown, reason);

    /// <summary>The error message already states the cause, and needs no detail.</summary>
    internal bool DescribesCause { get; private init; }

    /// <summary>A running statement is canceled, whatever cancel_abandoned says.</summary>
    internal bool CancelsStatement { get; private init; }

    internal static StopRequest FromError(PoolError cause) =>
        Fatal(cause.SqlState, cause.Reason) with
        {
            DescribesCause = true,
        };

    /// <summary>Ends a session with the error for a request that must not fail alone.</summary>
    internal static StopRequest FromError(ErrorFields error) =>
        new(CloseReason.FromError(error), error.WithSeverity("FATAL"));

    /// <summary>Adds the cause as a detail for people.</summary>
    internal StopRequest WithDetail(string cause) =>
        Error is null ? this : this with { Error = ErrorFields.Create("FATAL", Error.SqlState, Error.Message, cause) };

    internal static StopRequest Fatal(string sqlState, string message) =>
        Fatal(sqlState, CloseReason.FromMessage(message));

    internal static StopRequest Fatal(string sqlState, CloseReason reason) =>
        new(reason, ErrorFields.Fatal(sqlState, reason.Text));
}
