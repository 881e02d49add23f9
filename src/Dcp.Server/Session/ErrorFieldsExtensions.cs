using Dcp.Wire;

namespace Dcp.Server.Session;

internal static class ErrorFieldsExtensions
{
    /// <summary>Copies only the SQLSTATE, message, detail and hint, and gives them another severity.</summary>
    internal static ErrorFields WithSeverity(this ErrorFields error, string severity) =>
        ErrorFields.Create(severity, error.SqlState, error.Message, error.Detail, error.Hint);
}
