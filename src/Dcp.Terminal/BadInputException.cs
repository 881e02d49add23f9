namespace Dcp.Terminal;

/// <summary>
/// The user's input is invalid. The message gives the error and the allowed values. The command exits with code 1.
/// </summary>
internal sealed class BadInputException(string message, Exception? inner = null) : Exception(message, inner);
