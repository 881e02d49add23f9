using Dcp.Net.Tls;
using Dcp.Server.Config;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Session;

/// <summary>The TLS handshake with a client.</summary>
internal static class ClientTlsHandshake
{
    /// <summary>Runs the handshake.</summary>
    /// <param name="isDirect">The client began with the handshake, without a request for encryption. It must then name
    /// PostgreSQL's protocol (ALPN).</param>
    internal static async Task<StepOutcome> RunAsync(ClientSession session, TlsServerSettings tlsServer, bool isDirect)
    {
        var plainConnection = session.Connection;
        if (!isDirect)
        {
            plainConnection.Write("S"u8);
            plainConnection.Flush();
        }

        var result = await TlsConnection.AcceptAsync(
            plainConnection,
            tlsServer,
            session.Host.Settings.ClientLoginTimeout
        );
        if (result.Connection is not { } tlsConnection)
            return session.Finish(CloseReason.TlsFailed.WithDetail(result.Error));

        session.ReplaceConnection(tlsConnection);
        session.SetIdentity(session.Identity with { TlsDescription = TlsNames.Describe(tlsConnection) });
        if (!isDirect || tlsConnection.ApplicationProtocol == TlsSetup.AlpnProtocol)
            return StepOutcome.Done;
        return session.Finish(CloseReason.DirectTlsWithoutAlpn);
    }
}
