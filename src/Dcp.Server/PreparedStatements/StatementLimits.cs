using Dcp.Server.Telemetry;

namespace Dcp.Server.PreparedStatements;

/// <summary>
/// Limits for the named prepared statements of a client. A client that exceeds one is disconnected with an error that
/// names the limit.
/// </summary>
internal static class StatementLimits
{
    /// <summary>The longest statement, with its parameter types, in bytes.</summary>
    internal const int MaxLength = 16 * 1024 * 1024;

    /// <summary>Size of all statements of one client in bytes, as if none were shared.</summary>
    internal const long MaxTotalBytes = 64L * 1024 * 1024;

    internal static readonly string TooLongMessage = $"prepared statement is longer than {MaxLength >> 20} MB";

    internal static readonly CloseReason MemoryExceededReason = CloseReason.StatementsTooLarge.Format(
        MaxTotalBytes >> 20
    );
}
