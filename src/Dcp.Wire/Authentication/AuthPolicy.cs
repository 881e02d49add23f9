namespace Dcp.Wire.Authentication;

/// <summary>
/// The conditions under which dcp logs in to a server: libpq's <c>require_auth</c> and <c>channel_binding</c>. They
/// keep an impostor from obtaining the password by asking for a weaker method.
/// </summary>
public sealed record AuthPolicy(AuthMethods AllowedMethods, ChannelBindingMode BindingMode)
{
    public const string MethodNames = "password, md5, scram-sha-256 or none";

    public static AuthPolicy Default { get; } = new(AuthMethods.All, ChannelBindingMode.Prefer);

    /// <summary>Parses a list of allowed methods, or of excluded ones with a <c>!</c> each. Null if invalid.</summary>
    public static AuthMethods? ParseMethods(string text)
    {
        var isNegated = text.StartsWith('!');
        AuthMethods listed = 0;
        foreach (var item in text.Split(','))
        {
            if (item.StartsWith('!') != isNegated || ParseMethod(isNegated ? item[1..] : item) is not { } method)
                return null;
            listed |= method;
        }

        return isNegated ? AuthMethods.All & ~listed : listed;
    }

    /// <summary>The reason to end a login that the server wants to authenticate this way; null to continue.</summary>
    internal string? FindViolation(AuthMethods method, bool isChannelBound)
    {
        var request = method switch
        {
            AuthMethods.NoPassword => "did not ask for a password",
            AuthMethods.Password => "asked for a clear-text password",
            AuthMethods.Md5 => "asked for an MD5 password",
            _ => "asked for SCRAM",
        };
        if ((AllowedMethods & method) == 0)
            return $"the server {request}, which require_auth does not allow";
        return BindingMode == ChannelBindingMode.Require && !isChannelBound
            ? $"the server {request}, but channel_binding=require needs SCRAM-SHA-256-PLUS over TLS"
            : null;
    }

    private static AuthMethods? ParseMethod(string name) =>
        name switch
        {
            "none" => AuthMethods.NoPassword,
            "password" => AuthMethods.Password,
            "md5" => AuthMethods.Md5,
            "scram-sha-256" => AuthMethods.Scram,

            // Valid in libpq. dcp never logs in with these, so they allow nothing.
            "gss" or "sspi" or "oauth" => 0,
            _ => null,
        };
}
