using Dcp.Terminal;

namespace Dcp.Workload.Database;

/// <summary>
/// A database could not be found, started or reached. The message tells the user the reason and the remedy, and
/// commands end with exit code 3 (a failure outside of this program).
/// </summary>
internal sealed class DatabaseUnavailableException(string message, Exception? inner = null) : WorkloadFailedException(message, inner);
