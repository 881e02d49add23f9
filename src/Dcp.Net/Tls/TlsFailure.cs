namespace Dcp.Net.Tls;

/// <summary>The reason why there is no TLS connection.</summary>
public enum TlsFailure
{
    None,

    /// <summary>The handshake took too long.</summary>
    Timeout,

    /// <summary>The other end does not speak TLS.</summary>
    NotTls,

    /// <summary>The connection was closed or lost during the handshake.</summary>
    Closed,

    /// <summary>The other end's certificate is missing, has expired, or is not from a trusted authority.</summary>
    Certificate,

    /// <summary>The other end's certificate is valid, but for another name.</summary>
    Name,

    /// <summary>The other end has rejected the connection with a TLS alert.</summary>
    Alert,

    /// <summary>There is no common version or cipher, or a message was invalid.</summary>
    Protocol,
}
