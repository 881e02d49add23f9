namespace Dcp.Net.Tls;

/// <summary>An entry of OpenSSL's error queue.</summary>
/// <param name="Code">The library and the reason, as ERR_get_error packs them.</param>
internal sealed record OpenSslError(nuint Code, string Message)
{
    /// <summary>ERR_LIB_SSL.</summary>
    private const uint SslLibrary = 20;

    /// <summary>SSL_AD_REASON_OFFSET.</summary>
    private const int AlertOffset = 1000;

    /// <summary>
    /// The SSL_R_ code; 0 if the error is not from libssl. The library's number starts at bit 23 in OpenSSL 3, and at
    /// bit 24 in 1.1.1.
    /// </summary>
    internal int SslReason => (Code >> 23) == SslLibrary || (Code >> 24) == SslLibrary ? (int)(Code & 0xFFF) : 0;

    /// <summary>The alert that the other end has sent; null for any other error.</summary>
    internal byte? Alert => (SslReason - AlertOffset) is >= 0 and <= byte.MaxValue and var alert ? (byte)alert : null;
}
