using System.Security.Authentication;
using Dcp.Net;
using Dcp.Net.Tls;
using Dcp.Server.Config;

namespace Dcp.Server.Telemetry;

/// <summary>Formats the encryption of a connection for the console and the log.</summary>
internal static class TlsNames
{
    /// <summary><c>TLSv1.3/TLS_AES_256_GCM_SHA384</c>, <c>TLSv1.2/ECDHE-RSA-AES256-GCM-SHA384</c>.</summary>
    internal static string Describe(TlsConnection connection) =>
        $"{FormatVersion(connection.Protocol)}/{TlsSettingsParser.GetOpenSslName(connection.CipherSuite)}";

    /// <summary>The TLS version and cipher of any connection; empty without TLS.</summary>
    internal static string Describe(Connection connection) =>
        connection is TlsConnection encrypted ? Describe(encrypted) : "";

    private static string FormatVersion(SslProtocols protocol) =>
        protocol switch
        {
            SslProtocols.Tls13 => "TLSv1.3",
            SslProtocols.Tls12 => "TLSv1.2",
            _ => protocol.ToString(),
        };
}
