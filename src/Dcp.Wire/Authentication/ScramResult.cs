namespace Dcp.Wire.Authentication;

/// <summary>The result of a client's SCRAM exchange.</summary>
public enum ScramResult
{
    Accepted,

    /// <summary>The proof is wrong, or there is no such user. The client cannot tell the difference.</summary>
    WrongPassword,

    /// <summary>The message violates the protocol.</summary>
    Malformed,
}
