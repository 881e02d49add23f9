namespace Dcp.Terminal;

/// <summary>
/// Something outside this process failed: a database is unreachable or rejects the login, or another program failed.
/// The message is shown to the user, and the command exits with code 3.
/// </summary>
internal class ExternalFailureException(string message, Exception? inner = null) : Exception(message, inner);
