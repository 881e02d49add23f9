namespace Dcp.Terminal;

/// <summary>
/// The database or a worker process failed, for example because it is unreachable, rejects the login or lacks a table.
/// The message is shown to the user, and the command exits with code 3.
/// </summary>
internal class WorkloadFailedException(string message, Exception? inner = null) : Exception(message, inner);
