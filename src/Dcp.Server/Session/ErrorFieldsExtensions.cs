using Dcp.Wire;

namespace Dcp.Server.Session;

internal static class ErrorFieldsExtensions
{
    /// <summary>Copies only the SQLSTATE, message, detail and hint, and gives them another severity.</summary>
    internal static ErrorFields WithSeverity(this ErrorFields error, string severity) =>
        ErrorFields.Create(severity, error.SqlState, error.Message, error.Detail, error.Hint);

    /// <summary>
    /// PostgreSQL reports errors of these classes (database, parameters, privileges) only after the password. An error
    /// before the password means that the server accepts no clients, and a client may then try its next host.
    /// </summary>
    internal static bool FollowsAuthentication(this ErrorFields error) =>
        error.SqlState is ['2', '2', ..] or ['3', 'D', ..] or ['4', '2', ..] or ['5', '5', ..];
}
