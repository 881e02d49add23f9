using Dcp.Server.Telemetry;

namespace Dcp.Server.Session;

/// <summary>The result of a request to a directory server (RFC 4511, 4.1.9).</summary>
/// <param name="Diagnostic">The server's own text, which may be empty. Only there does Active Directory tell an
/// expired or locked account from a wrong password.</param>
internal readonly record struct LdapResult(LdapResultCode Code, string Diagnostic)
{
    private const int MaxDiagnosticLength = 300;

    /// <summary>One line for the log.</summary>
    public override string ToString()
    {
        var meaning = Code switch
        {
            LdapResultCode.StrongerAuthRequired or LdapResultCode.ConfidentialityRequired => "encryption required",
            LdapResultCode.NoSuchObject => "no such object",
            LdapResultCode.InvalidCredentials => "invalid credentials",
            LdapResultCode.Busy => "server is busy",
            LdapResultCode.Unavailable => "server is unavailable",
            _ => $"result {(int)Code}",
        };

        // Active Directory ends its text with a zero byte.
        var text = Diagnostic[..Math.Min(Diagnostic.Length, MaxDiagnosticLength)].Trim('\0', '\n', ' ');
        return text.Length == 0 ? meaning : $"{meaning} ({Printable.Sanitize(text)})";
    }
}

/// <summary>The results that dcp distinguishes. Servers send others too.</summary>
internal enum LdapResultCode
{
    Success = 0,
    SizeLimitExceeded = 4,
    StrongerAuthRequired = 8,
    ConfidentialityRequired = 13,
    NoSuchObject = 32,
    InvalidCredentials = 49,
    Busy = 51,
    Unavailable = 52,
}
