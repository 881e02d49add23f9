using System.Net;
using Dcp.Net;
using Dcp.Net.Tls;

namespace Dcp.Tests.Net.Tls;

/// <summary>Uses TLS on every connection of another transport.</summary>
internal sealed class TlsTestTransport : Transport
{
    private static readonly TimeSpan HandshakeTimeout = TimeSpan.FromMinutes(1);

    private readonly Transport _inner;
    private readonly TlsServerSettings _server;
    private readonly TlsTarget _client;

    internal TlsTestTransport(Transport inner)
    {
        _inner = inner;
        using PemDirectory files = new();
        _server = TlsPair.AssertLoaded(files.WriteTlsFiles(Certificates.Server).LoadServer(false));
        _client = new TlsTarget(
            TlsPair.AssertLoaded(
                files.WriteTlsFiles(null, Certificates.Authority).LoadClient(TlsVerifyMode.AuthorityAndName)
            ),
            "db.example.com"
        );
        foreach (var reactor in inner.Reactors)
            reactor.Connector = ConnectAsync;
    }

    public override string Name => _inner.Name + " with TLS";

    public override IReadOnlyList<Reactor> Reactors => _inner.Reactors;

    public override Listener Listen(EndPoint endPoint, ListenSettings settings, Action<Connection> onAccepted) =>
        _inner.Listen(endPoint, settings, connection => _ = AcceptAsync(connection, onAccepted));

    public override ValueTask DisposeAsync() => _inner.DisposeAsync();

    private async Task AcceptAsync(Connection connection, Action<Connection> onAccepted)
    {
        var result = await TlsConnection.AcceptAsync(connection, _server, HandshakeTimeout);
        if (result.Connection is not null)
            onAccepted(result.Connection);
    }

    private async ValueTask<ConnectResult> ConnectAsync(
        Reactor reactor,
        EndPoint endPoint,
        SocketSettings settings,
        TimeSpan timeout
    )
    {
        var connectResult = await reactor.OpenAsync(endPoint, settings, timeout);
        if (connectResult.Connection is null)
            return connectResult;
        var result = await TlsConnection.ConnectAsync(connectResult.Connection, _client, timeout);
        if (result.Failure == TlsFailure.Timeout)
            return ConnectResult.Failed(System.Net.Sockets.SocketError.TimedOut);
        Assert.Null(result.Error);
        return ConnectResult.Connected(result.Connection!);
    }
}
