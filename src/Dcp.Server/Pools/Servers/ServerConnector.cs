using System.Net;
using Dcp.Client;
using Dcp.Net;
using Dcp.Net.Tls;
using Dcp.Server.Config;
using Dcp.Server.Metrics;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>
/// Opens a connection to a database's host for a login or a cancel request, encrypted as server_tls_sslmode requires.
/// </summary>
internal static class ServerConnector
{
    private const char Silence = '\uffff';

    /// <summary>The error for clients. The log has the details of the certificate.</summary>
    private static readonly PoolError s_wrongCertificate = new(
        SqlState.ConnectionFailure,
        "could not verify the certificate of the database host"
    );

    /// <summary>
    /// Opens the connection, on the reactor where it will be used. <paramref name="limit"/> is for the whole procedure.
    /// </summary>
    /// <param name="user">The user whose certificate is sent, if each user has one.</param>
    /// <param name="encryption">One of the encryptions from <see cref="ServerTls.WaysTo"/>.</param>
    internal static async Task<OpenedServer> OpenAsync(
        Catalog catalog,
        Reactor reactor,
        Target target,
        EndPoint endPoint,
        string user,
        Encryption encryption,
        TimeSpan limit
    )
    {
        CommonLimit time = new(reactor.Clock, limit);
        var tls = catalog.ServerTls;
        TlsClient? client = null;
        if (encryption != Encryption.None && tls.Mode != SslMode.Disable)
        {
            var loaded = await tls.ForAsync(user, reactor);
            client = loaded.Value;
            if (client is null)
                return NoCertificate(user, loaded.Problems);
        }

        var result = await reactor.ConnectAsync(endPoint, SocketOptions.Of(catalog.Settings), limit);
        if (result.Connection is not { } connection)
        {
            var reason = ConnectError.TextOf(result.Error, endPoint);
            return Failed($"connect failed: {reason}") with { Away = true, NoConnection = reason };
        }

        if (client is null)
            return new OpenedServer(connection, "", "");
        return tls.IsDirect
            ? await ShakeAsync(connection, client, target, user, isDirect: true, time.Left)
            : await EncryptAsync(connection, client, encryption, target, user, time);
    }

    private static async Task<OpenedServer> EncryptAsync(
        Connection connection,
        TlsClient client,
        Encryption encryption,
        Target target,
        string user,
        CommonLimit time
    )
    {
        FrontendMessages.WriteSslRequest(connection);
        connection.Flush();
        var answer = await AnswerAsync(connection, time.Left);
        if (answer == 'S')
            return await ShakeAsync(connection, client, target, user, isDirect: false, time.Left);
        if (answer == 'N' && encryption == Encryption.IfOffered)
            return new OpenedServer(connection, "", "");
        connection.Abort();
        if (answer == Silence)
            return Failed("connect timeout") with { Away = true };
        return Failed(answer == 'N' ? "server does not support TLS" : "server did not respond to the SSL request");
    }

    private static async Task<OpenedServer> ShakeAsync(
        Connection connection,
        TlsClient client,
        Target target,
        string user,
        bool isDirect,
        TimeSpan limit
    )
    {
        TlsTarget to = new(client, target.Host, isDirect ? TlsSetup.Protocol : null);
        var secured = await TlsConnection.ConnectAsync(connection, to, limit);
        if (secured.Connection is { } encrypted)
        {
            // A server that accepts TLS without confirming the protocol's name may not be PostgreSQL.
            if (!isDirect || encrypted.ApplicationProtocol == TlsSetup.Protocol)
                return new OpenedServer(encrypted, TlsNames.Of(encrypted), "");
            encrypted.Abort();
            return Failed("server accepted direct TLS without PostgreSQL's ALPN protocol name");
        }

        return secured.Failure switch
        {
            TlsFailure.Certificate or TlsFailure.Name => Failed(
                $"TLS handshake failed: certificate verify failed: {secured.Error}"
            ) with
            {
                Away = true,
                Refusal = s_wrongCertificate,
            },
            TlsFailure.Alert when TlsAlert.OfCertificate(secured.Error) is { } alert => Failed(alert) with
            {
                Refusal = RefusedCertificate(user, alert),
                IsOfTls = true,
            },
            TlsFailure.Timeout => Failed($"TLS handshake failed: {secured.Error}"),
            _ => Failed($"TLS handshake failed: {secured.Error}") with { IsOfTls = true },
        };
    }

    /// <summary>
    /// The byte that answers SSLRequest; 0 if none arrived, or <see cref="Silence"/> if there was no answer in time.
    /// </summary>
    private static async Task<char> AnswerAsync(Connection connection, TimeSpan limit)
    {
        Signal signal = new(connection.Reactor);
        connection.Owner = signal;
        using (Deadline deadline = new(signal, limit))
        {
            while (connection.Input.IsEmpty && connection.IsAlive && !deadline.IsOver)
                await signal.WaitAsync();
        }

        connection.Owner = null;

        if (connection.Input.IsEmpty && connection.IsAlive)
            return Silence;

        // More than one byte would be unencrypted text that an attacker could have inserted.
        if (connection.Input.Length != 1)
            return '\0';
        var answer = (char)connection.Input[0];
        connection.Consume(1);
        return answer;
    }

    /// <summary>The error after the database has refused the user's certificate. It concerns only this user.</summary>
    /// <param name="alert">From <see cref="TlsAlert.OfCertificate"/>.</param>
    internal static PoolError RefusedCertificate(string user, string alert) =>
        new(SqlState.InvalidAuthorization, $"the database rejected the TLS certificate of user \"{user}\": {alert}");

    /// <summary>The client's error has only the names of the files. The log has their paths.</summary>
    private static OpenedServer NoCertificate(string user, IReadOnlyList<string> problems)
    {
        const string what = "no usable TLS client certificate for user";
        var brief = problems.Select(text =>
            string.Join(' ', text.Split(' ').Select(word => word.StartsWith('/') ? Path.GetFileName(word) : word))
        );
        return Failed($"{what} \"{user}\": {string.Join("; ", problems)}") with
        {
            Refusal = new PoolError(SqlState.InvalidAuthorization, $"{what} \"{user}\": {string.Join("; ", brief)}"),
        };
    }

    private static OpenedServer Failed(string error) => new(null, "", error);
}
