namespace Dcp.Net.Tls;

/// <summary>The DHE key exchange of an accepting side, up to TLS 1.2. The values are OpenSSL's.</summary>
public enum TlsDhMode
{
    None = 0,

    /// <summary>As strong as the certificate.</summary>
    Automatic = 1,

    /// <summary>With 1,024 bits, for clients that do not support more.</summary>
    Weak = 2,
}
