using Dcp.Server.Telemetry;

namespace Dcp.Server.Pools;

/// <summary>The reason why a client gets no server, with the text and SQLSTATE that the client receives.</summary>
internal sealed record PoolError(string SqlState, CloseReason Reason, string? Detail = null)
{
    internal PoolError(string sqlState, string message, string? detail = null)
        : this(sqlState, CloseReason.FromMessage(message), detail) { }

    internal string Message => Reason.Text;

    /// <summary>The database may accept the next login, for example because it is only starting or full.</summary>
    internal bool IsTransient => Wire.SqlState.IsTransient(SqlState);
}
