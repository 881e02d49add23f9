using System.Net;
using Dcp.Client;
using Dcp.Net;
using Dcp.Net.Tls;
using Dcp.Server.Config;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>
/// Opens a connection to a database's host for a login or a cancel request, encrypted as server_tls_sslmode requires.
/// </summary>
internal static class ServerConnector
{
    private const char SslResponseTimedOut = '\uffff';

    /// <summary>The error for clients. The log has the details of the certificate.</summary>
    private static readonly PoolError s_wrongCertificateError = new(
        SqlState.ConnectionFailure,
        CloseReason.HostCertificateInvalid
    );

    /// <summary>
    /// Opens the connection, on the reactor where it will be used. <paramref name="timeout"/> is for the whole
    /// procedure.
    /// </summary>
    /// <param name="user">The user whose certificate is sent, if each user has one.</param>
    /// <param name="encryption">One of the encryptions from <see cref="ServerTls.GetEncryptionAttempts"/>.</param>
    /// <param name="socketSettings">Null to use the tcp_* settings.</param>
    internal static async Task<ServerConnectResult> OpenAsync(
        DatabaseRegistry registry,
        Reactor reactor,
        Target target,
        EndPoint endPoint,
        string user,
        Encryption encryption,
        TimeSpan timeout,
        SocketSettings? socketSettings = null
    )
    {
        SharedDeadline deadline = new(reactor.Clock, timeout);
        var tls = registry.ServerTls;
        TlsClient? tlsClient = null;
        if (encryption != Encryption.None && tls.Mode != SslMode.Disable)
        {
            var tlsLoadResult = await tls.GetForUserAsync(user, reactor);
            tlsClient = tlsLoadResult.Value;
            if (tlsClient is null)
                return NoCertificate(user, tlsLoadResult.Problems);
        }

        var result = await reactor.ConnectAsync(
            endPoint,
            socketSettings ?? SocketOptions.From(registry.Settings),
            timeout
        );
        if (result.Connection is not { } connection)
        {
            var reason = ConnectError.Describe(result.Error, endPoint);
            return Failed(CloseReason.ConnectFailed.WithDetail(reason)) with
            {
                IsUnreachable = true,
                ConnectError = reason,
            };
        }

        if (tlsClient is null)
            return new ServerConnectResult(connection, "");
        return tls.UsesDirectTls
            ? await HandshakeAsync(connection, tlsClient, target, user, isDirect: true, deadline.Remaining)
            : await EncryptAsync(connection, tlsClient, encryption, target, user, deadline);
    }

    private static async Task<ServerConnectResult> EncryptAsync(
        Connection connection,
        TlsClient tlsClient,
        Encryption encryption,
        Target target,
        string user,
        SharedDeadline deadline
    )
    {
        FrontendMessages.WriteSslRequest(connection);
        connection.Flush();
        var response = await ReadSslResponseAsync(connection, deadline.Remaining);
        if (response == 'S')
            return await HandshakeAsync(connection, tlsClient, target, user, isDirect: false, deadline.Remaining);
        if (response == 'N' && encryption == Encryption.IfOffered)
            return new ServerConnectResult(connection, "");
        connection.Abort();
        if (response == SslResponseTimedOut)
            return Failed(CloseReason.ConnectTimeout) with { IsUnreachable = true };
        return Failed(response == 'N' ? CloseReason.TlsUnsupported : CloseReason.NoSslResponse);
    }

    private static async Task<ServerConnectResult> HandshakeAsync(
        Connection connection,
        TlsClient tlsClient,
        Target target,
        string user,
        bool isDirect,
        TimeSpan timeout
    )
    {
        TlsTarget tlsTarget = new(tlsClient, target.Host, isDirect ? TlsSetup.AlpnProtocol : null);
        var handshake = await TlsConnection.ConnectAsync(connection, tlsTarget, timeout);
        if (handshake.Connection is { } tlsConnection)
        {
            // A server that accepts TLS without confirming the protocol's name may not be PostgreSQL.
            if (!isDirect || tlsConnection.ApplicationProtocol == TlsSetup.AlpnProtocol)
                return new ServerConnectResult(tlsConnection, TlsNames.Describe(tlsConnection));
            tlsConnection.Abort();
            return Failed(CloseReason.NoAlpn);
        }

        return handshake.Failure switch
        {
            TlsFailure.Certificate or TlsFailure.Name => Failed(
                CloseReason.TlsFailed.WithDetail($"certificate verify failed: {handshake.Error}")
            ) with
            {
                IsUnreachable = true,
                CertificateError = s_wrongCertificateError,
            },
            TlsFailure.Alert when TlsAlert.FindCertificateAlert(handshake.Error) is { } alert => Failed(
                CloseReason.FromMessage(alert)
            ) with
            {
                CertificateError = CertificateRejected(user, alert),
                IsTlsFailure = true,
            },
            TlsFailure.Timeout => Failed(CloseReason.TlsFailed.WithDetail(handshake.Error)),
            _ => Failed(CloseReason.TlsFailed.WithDetail(handshake.Error)) with { IsTlsFailure = true },
        };
    }

    /// <summary>
    /// The byte that answers SSLRequest; 0 if none arrived, or <see cref="SslResponseTimedOut"/> if there was no
    /// response in time.
    /// </summary>
    private static async Task<char> ReadSslResponseAsync(Connection connection, TimeSpan timeout)
    {
        Signal signal = new(connection.Reactor);
        connection.Owner = signal;
        using (Deadline deadline = new(signal, timeout))
        {
            while (connection.Input.IsEmpty && connection.IsAlive && !deadline.IsExpired)
                await signal.WaitAsync();
        }

        connection.Owner = null;

        if (connection.Input.IsEmpty && connection.IsAlive)
            return SslResponseTimedOut;

        // More than one byte would be unencrypted text that an attacker could have inserted.
        if (connection.Input.Length != 1)
            return '\0';
        var response = (char)connection.Input[0];
        connection.Consume(1);
        return response;
    }

    /// <summary>The error after the database has rejected the user's certificate. It concerns only this user.</summary>
    /// <param name="alert">From <see cref="TlsAlert.FindCertificateAlert"/>.</param>
    internal static PoolError CertificateRejected(string user, string alert) =>
        new(SqlState.InvalidAuthorization, CloseReason.UserCertificateRejected.Format(user, alert));

    /// <summary>The client's error has only the names of the files. The log has their paths.</summary>
    private static ServerConnectResult NoCertificate(string user, IReadOnlyList<string> problems)
    {
        var problemsWithoutPaths = problems.Select(text =>
            string.Join(' ', text.Split(' ').Select(word => word.StartsWith('/') ? Path.GetFileName(word) : word))
        );
        return Failed(CloseReason.NoUserCertificate.Format(user, string.Join("; ", problems))) with
        {
            CertificateError = new PoolError(
                SqlState.InvalidAuthorization,
                CloseReason.NoUserCertificate.Format(user, string.Join("; ", problemsWithoutPaths))
            ),
        };
    }

    private static ServerConnectResult Failed(CloseReason error) => new(null, "", error);
}
