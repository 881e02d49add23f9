namespace Dcp.Terminal;

/// <summary>
/// The database or a worker process failed: it cannot be reached, refuses the login, or lacks a table. The message is
/// for the user; commands end with exit code 3.
/// </summary>
internal class WorkloadFailedException(string message, Exception? inner = null) : Exception(message, inner);
