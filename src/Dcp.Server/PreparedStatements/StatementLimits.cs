using Dcp.Server.Telemetry;

namespace Dcp.Server.PreparedStatements;

/// <summary>
/// Limits for prepared statements. A client that exceeds one of the first two is disconnected with an error that names
/// the limit.
/// </summary>
internal static class StatementLimits
{
    /// <summary>The longest statement, with its parameter types, in bytes.</summary>
    internal const int MaxLength = 16 * 1024 * 1024;

    /// <summary>Size of all statements of one client in bytes, as if none were shared.</summary>
    internal const long MaxTotalBytes = 64L * 1024 * 1024;

    /// <summary>An unnamed statement up to this length, in bytes, is kept until its client replaces it.</summary>
    internal const int MaxSmallLength = 4 * 1024;

    /// <summary>Size of all <see cref="IdleUnnamedStatements"/> of the process, in bytes.</summary>
    internal const int MaxIdleUnnamedBytes = 16 * 1024 * 1024;

    internal static readonly string TooLongMessage = $"prepared statement is longer than {MaxLength >> 20} MB";

    internal static readonly CloseReason MemoryExceededReason = CloseReason.StatementsTooLarge.Format(
        MaxTotalBytes >> 20
    );
}
