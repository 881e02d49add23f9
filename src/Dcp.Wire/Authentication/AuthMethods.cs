namespace Dcp.Wire.Authentication;

/// <summary>The ways in which a server can authenticate dcp.</summary>
[Flags]
public enum AuthMethods
{
    /// <summary>The server accepts the login without a password, as with trust and cert.</summary>
    NoPassword = 1,
    Password = 2,
    Md5 = 4,
    Scram = 8,
    All = NoPassword | Password | Md5 | Scram,
}
