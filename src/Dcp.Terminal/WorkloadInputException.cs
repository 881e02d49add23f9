namespace Dcp.Terminal;

/// <summary>
/// The user's input is invalid. The message has the error and the allowed values; commands end with exit code 1.
/// </summary>
internal sealed class WorkloadInputException(string message, Exception? inner = null) : Exception(message, inner);
