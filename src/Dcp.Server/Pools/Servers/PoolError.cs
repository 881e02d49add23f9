using Dcp.Server.Telemetry;

namespace Dcp.Server.Pools;

/// <summary>The reason why a client gets no server, with the text and SQLSTATE that the client receives.</summary>
internal sealed record PoolError(string SqlState, CloseReason Reason, string? Detail = null)
{
    internal PoolError(string sqlState, string message, string? detail = null)
        : this(sqlState, CloseReason.FromMessage(message), detail) { }

    internal string Message => Reason.Text;

    /// <summary>The database is starting, stopping or full, and may accept the next login.</summary>
    internal bool IsTransient =>
        SqlState is Wire.SqlState.CannotConnectNow or Wire.SqlState.AdminShutdown or Wire.SqlState.TooManyConnections;
}
