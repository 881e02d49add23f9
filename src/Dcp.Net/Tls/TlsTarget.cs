using System.Net.Security;

namespace Dcp.Net.Tls;

/// <summary>The server that a TLS client connects to.</summary>
/// <param name="Host">The name for the client's first message (SNI), unless it is an address. The certificate may have
/// to match it.</param>
/// <param name="AlpnProtocol">The protocol that the client names (ALPN); null for none.</param>
public sealed record TlsTarget(TlsClientSettings Client, string Host, SslApplicationProtocol? AlpnProtocol = null);
