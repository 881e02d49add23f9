using Dcp.Net.Tls;
using Dcp.Server.Config;

namespace Dcp.Server.Session;

/// <summary>TLS for clients (client_tls_sslmode and its files). Immutable.</summary>
/// <param name="Server">The TLS settings to offer; null if clients cannot use TLS.</param>
/// <param name="IsRequired">Clients must use TLS, except over a Unix socket.</param>
internal sealed record ClientTls(TlsServerSettings? Server, bool IsRequired)
{
    /// <summary>
    /// Reads the certificate files. Null if one of them is invalid; <paramref name="problems"/> then has the reason.
    /// </summary>
    internal static ClientTls? Load(PoolerSettings settings, List<string> problems)
    {
        var mode = settings.ClientTlsSslMode;
        if (mode == SslMode.Disable)
            return new ClientTls(null, false);
        return TlsSetup.LoadForClients(settings, problems) is { } server
            ? new ClientTls(server, mode >= SslMode.Require)
            : null;
    }
}
