using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using Dcp.Net;
using Dcp.Net.Tls;
using Dcp.Simulation;
using Dcp.Tests.Net.Memory;

namespace Dcp.Tests.Net.Tls;

/// <summary>
/// Both sides of a handshake over a transport in memory: the client on the first reactor, the server on the last.
/// </summary>
internal sealed class TlsPair : IDisposable
{
    private static readonly IPEndPoint ServerEndPoint = new(IPAddress.Loopback, 5432);

    private readonly PemDirectory _files = new();

    internal TlsPair(MemorySettings? settings = null, Func<MemoryTransport, Transport>? decorate = null)
    {
        Memory = new MemoryTransport(settings);
        Transport = decorate?.Invoke(Memory) ?? Memory;
    }

    internal MemoryTransport Memory { get; }

    internal Transport Transport { get; }

    internal TimeSpan HandshakeTimeout { get; init; } = TimeSpan.FromSeconds(10);

    internal TlsResult ServerResult { get; private set; }

    internal TlsResult ClientResult { get; private set; }

    internal TlsConnection Server =>
        ServerResult.Connection
        ?? throw new InvalidOperationException(ServerResult.Error ?? "The server's handshake is not over.");

    internal TlsConnection Client =>
        ClientResult.Connection
        ?? throw new InvalidOperationException(ClientResult.Error ?? "The client's handshake is not over.");

    public void Dispose() => _files.Dispose();

    internal static T AssertLoaded<T>(TlsLoadResult<T> loadResult)
        where T : class
    {
        Assert.Empty(loadResult.Problems);
        return loadResult.Value!;
    }

    internal TlsServerSettings NewServer(
        X509Certificate2? certificate = null,
        bool requestClientCertificate = false,
        Func<TlsFiles, TlsFiles>? configure = null
    )
    {
        var files = _files.WriteTlsFiles(certificate ?? Certificates.Server, Certificates.Authority);
        return AssertLoaded((configure?.Invoke(files) ?? files).LoadServer(requestClientCertificate));
    }

    internal TlsTarget NewTarget(
        TlsVerifyMode verifyMode = TlsVerifyMode.AuthorityAndName,
        string host = "db.example.com",
        X509Certificate2? certificate = null,
        SslApplicationProtocol? alpnProtocol = null,
        Func<TlsFiles, TlsFiles>? configure = null
    )
    {
        var files = _files.WriteTlsFiles(certificate, Certificates.Authority);
        return new TlsTarget(
            AssertLoaded((configure?.Invoke(files) ?? files).LoadClient(verifyMode)),
            host,
            alpnProtocol
        );
    }

    /// <summary>
    /// Accepts TLS connections; <paramref name="beforeHandshake"/> is called with each connection before its handshake.
    /// </summary>
    internal void Listen(TlsServerSettings server, Action<Connection>? beforeHandshake = null) =>
        Transport.Listen(ServerEndPoint, ListenSettings.Default, connection =>
        {
            beforeHandshake?.Invoke(connection);
            _ = AcceptAsync(connection, server);
        });

    /// <summary>Connects and runs the handshake as far as possible without advancing the clock.</summary>
    internal void Connect(TlsTarget target)
    {
        Transport.Reactors[0].Post(() => _ = ConnectAsync(target));
        Memory.Run();
    }

    /// <summary>Completes a handshake on both sides, with valid certificates.</summary>
    internal TlsPair Handshake()
    {
        Listen(NewServer());
        Connect(NewTarget());
        return this;
    }

    internal MemoryPeer ConnectPlain() => MemoryPeer.Connect(Memory, ServerEndPoint);

    internal void RunOn(Connection connection, Action action)
    {
        MemoryTransport.RunInContext(connection.Reactor, action);
        Memory.Run();
    }

    internal void Send(Connection connection, byte[] bytes) => RunOn(connection, () =>
        {
            connection.Write(bytes);
            connection.Flush();
        });

    /// <summary>Reads and returns a connection's available bytes.</summary>
    internal byte[] ReadAvailable(Connection connection)
    {
        byte[] bytes = [];
        RunOn(connection, () =>
        {
            bytes = connection.Input.ToArray();
            connection.Consume(bytes.Length);
        });
        return bytes;
    }

    /// <summary>Closes both sides, and asserts that no connection or buffer is left.</summary>
    internal void CloseAndAssertClean()
    {
        if (ClientResult.Connection is { } client)
            RunOn(client, client.Close);
        if (ServerResult.Connection is { } server)
            RunOn(server, server.Close);
        Memory.Advance(Connection.LingerTimeout * 3);
        Sessions.AssertNothingLeft(Memory);
    }

    private async Task AcceptAsync(Connection connection, TlsServerSettings server) =>
        ServerResult = await TlsConnection.AcceptAsync(connection, server, HandshakeTimeout);

    private async Task ConnectAsync(TlsTarget target)
    {
        var connectResult = await Transport
            .Reactors[0]
            .ConnectAsync(ServerEndPoint, SocketSettings.Default, TimeSpan.FromSeconds(1));
        if (connectResult.Connection is null)
            return;
        ClientResult = await TlsConnection.ConnectAsync(connectResult.Connection, target, HandshakeTimeout);
    }
}
