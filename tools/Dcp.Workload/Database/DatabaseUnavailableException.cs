using Dcp.Terminal;

namespace Dcp.Workload.Database;

/// <summary>
/// A database could not be found, started or reached. The message gives the cause and the fix, and the command exits
/// with code 3 (external failure).
/// </summary>
internal sealed class DatabaseUnavailableException(string message, Exception? inner = null)
    : ExternalFailureException(message, inner);
