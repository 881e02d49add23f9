using System.Net.Security;
using System.Security.Cryptography.X509Certificates;

namespace Dcp.Net.Tls;

/// <summary>The accepting side of TLS. Loaded once, and then used for any number of connections. Any thread.</summary>
public sealed class TlsServerSettings
{
    private readonly X509Certificate2 _certificate;

    internal TlsServerSettings(
        SslContext context,
        X509Certificate2 certificate,
        CertificateVerifier? verifier,
        SslApplicationProtocol? protocol
    )
    {
        Context = context;
        Verifier = verifier;
        AlpnProtocol = protocol;
        _certificate = certificate;
        ChannelBinding = EndPointBinding.Hash(certificate);
    }

    /// <summary>The period in which dcp's own certificate is valid.</summary>
    public (DateTimeOffset From, DateTimeOffset To) Validity =>
        (new DateTimeOffset(_certificate.NotBefore), new DateTimeOffset(_certificate.NotAfter));

    internal SslContext Context { get; }

    internal CertificateVerifier? Verifier { get; }

    internal SslApplicationProtocol? AlpnProtocol { get; }

    /// <summary>The certificate's binding (tls-server-end-point), or null.</summary>
    internal byte[]? ChannelBinding { get; }
}
