namespace Dcp.Wire.Authentication;

/// <summary>The reason for a failed login.</summary>
/// <param name="Message">The text for the log, and for the client if <paramref name="ServerError"/> is null. Contains
/// no secret.</param>
/// <param name="SqlState">The SQLSTATE of the client's error.</param>
/// <param name="ServerError">The server's response, if the server has refused the login.</param>
public sealed record LoginFailure(string Message, string SqlState, ErrorFields? ServerError = null)
{
    /// <summary>
    /// Details about a protocol violation or mismatch. Only for the log: a client only gets the message.
    /// </summary>
    public string? Reason { get; init; }

    /// <summary>The server has refused the login after successful authentication.</summary>
    public bool IsAfterAuthentication { get; init; }

    /// <summary>The secret is missing, or its kind does not suit the server's method.</summary>
    public bool IsWrongPasswordType { get; init; }
}
