using System.Net;
using Dcp.Net;
using Dcp.Net.Tls;
using Dcp.Tests.Net.Conformance;
using Dcp.Tests.Net.Memory;
using static Dcp.Tests.Net.Conformance.ConnectionScripts;

namespace Dcp.Tests.Net.Tls;

/// <summary>TLS where nothing is simulated: threads, the kernel's sockets, real time.</summary>
public sealed class TlsSocketTests : IDisposable
{
    private const int TotalBytes = 50_000_000;

    private static readonly IPEndPoint AnyPort = new(IPAddress.Loopback, 0);
    private static readonly TimeSpan TestTimeout = TimeSpan.FromMinutes(1);

    private readonly PemDirectory _files = new();

    public static TheoryData<string> Kinds => ["memory", "io_uring", "sockets"];

    public void Dispose() => _files.Dispose();

    private static Transport CreateTransport(string kind) =>
        kind switch
        {
            "memory" => MemoryConformanceTests.Start(),
            "io_uring" => TransportKinds.UringOrSkip(2, TimeProvider.System),
            _ => TransportFactory.Create(new TransportSettings { Kind = TransportKind.Sockets }),
        };

    private static Task<T> RunOn<T>(Reactor reactor, Func<Task<T>> method)
    {
        TaskCompletionSource<Task<T>> started = new(TaskCreationOptions.RunContinuationsAsynchronously);
        reactor.Post(() => started.SetResult(method()));
        return started.Task.Unwrap().WaitAsync(TimeSpan.FromMinutes(2), TestContext.Current.CancellationToken);
    }

    private static async Task<Connection> OpenAsync(Reactor reactor, Listener listener) =>
        (await reactor.ConnectAsync(listener.LocalEndPoint, SocketSettings.Default, TestTimeout)).Connection!;

    /// <summary>Sends and receives the same volume at once, and ends when both are done.</summary>
    private static async Task<bool> SendAndReceiveAsync(Connection connection, byte[] sent)
    {
        Duplex duplex = new(connection);
        var receiveTask = ReceiveAsync(connection, duplex.ReadSignal, sent.Length);
        var sendTask = SendAsync(connection, duplex.WriteSignal, sent, new Random(1));
        Assert.True(await sendTask);
        var received = await receiveTask;
        connection.Close();
        return received.AsSpan().SequenceEqual(sent);
    }

    private static async Task AssertNothingIsLeftAsync(Transport transport)
    {
        foreach (var reactor in transport.Reactors)
        {
            await RunOn(reactor, async () =>
            {
                Signal delayElapsed = new(reactor);
                for (var i = 0; i < 6000 && (reactor.ConnectionCount > 0 || reactor.BlockPool.RentedCount > 0); i++)
                {
                    reactor.Schedule(TimeSpan.FromMilliseconds(10), delayElapsed.Set);
                    await delayElapsed.WaitAsync();
                }

                Assert.Equal(0, reactor.ConnectionCount);
                return true;
            });
        }

        Assert.Equal(0, transport.Reactors.Sum(reactor => reactor.BlockPool.RentedCount));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Much_data_goes_both_ways_at_once(string kind)
    {
        await using var transport = CreateTransport(kind);
        var sent = new byte[TotalBytes];
        new Random(5).NextBytes(sent);
        var server = TlsPair.AssertLoaded(_files.WriteTlsFiles(Certificates.Server).LoadServer(false));
        TlsTarget client = new(
            TlsPair.AssertLoaded(
                _files.WriteTlsFiles(null, Certificates.Authority).LoadClient(TlsVerifyMode.AuthorityAndName)
            ),
            "db.example.com"
        );
        TaskCompletionSource<bool> serverResult = new(TaskCreationOptions.RunContinuationsAsynchronously);
        async Task ServeAsync(Connection connection)
        {
            var result = await TlsConnection.AcceptAsync(connection, server, TestTimeout);
            serverResult.SetResult(await SendAndReceiveAsync(result.Connection!, sent));
        }

        var listener = transport.Listen(AnyPort, ListenSettings.Default, connection => _ = ServeAsync(connection));
        var reactor = transport.Reactors[^1];
        Assert.True(await RunOn(reactor, async () =>
            {
                var result = await TlsConnection.ConnectAsync(await OpenAsync(reactor, listener), client, TestTimeout);
                return await SendAndReceiveAsync(result.Connection!, sent);
            }));
        Assert.True(await serverResult.Task.WaitAsync(TestTimeout, TestContext.Current.CancellationToken));
        await listener.UnbindAsync();
        await AssertNothingIsLeftAsync(transport);
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Each_failure_of_a_handshake_has_its_own_reason(string kind)
    {
        await using var transport = CreateTransport(kind);
        var server = TlsPair.AssertLoaded(_files.WriteTlsFiles(Certificates.UntrustedServer).LoadServer(false));
        TlsTarget client = new(
            TlsPair.AssertLoaded(
                _files.WriteTlsFiles(null, Certificates.Authority).LoadClient(TlsVerifyMode.AuthorityAndName)
            ),
            "db.example.com"
        );
        TaskCompletionSource<TlsFailure>? serverResult = null;
        var handshakeTimeout = TimeSpan.FromMilliseconds(200);
        async Task ServeAsync(Connection connection)
        {
            var result = await TlsConnection.AcceptAsync(connection, server, handshakeTimeout);
            result.Connection?.Close();
            serverResult!.SetResult(result.Failure);
        }

        var listener = transport.Listen(AnyPort, ListenSettings.Default, connection => _ = ServeAsync(connection));
        var reactor = transport.Reactors[0];

        async Task<TlsFailure> SendPlainAsync(byte[] hello)
        {
            serverResult = new TaskCompletionSource<TlsFailure>(TaskCreationOptions.RunContinuationsAsynchronously);
            await RunOn(reactor, async () =>
            {
                var connection = await OpenAsync(reactor, listener);
                var activity = AttachSignal(connection);
                connection.Write(hello);
                connection.Flush();
                await DrainAsync(connection, activity);
                connection.Close();
                return true;
            });
            return await serverResult.Task.WaitAsync(TestTimeout, TestContext.Current.CancellationToken);
        }

        Assert.Equal(TlsFailure.Timeout, await SendPlainAsync([22, 3, 1, 1, 0]));
        handshakeTimeout = TestTimeout;
        Assert.Equal(TlsFailure.NotTls, await SendPlainAsync("GET / HTTP/1.1\r\n"u8.ToArray()));

        serverResult = new TaskCompletionSource<TlsFailure>(TaskCreationOptions.RunContinuationsAsynchronously);
        var clientResult = await RunOn(reactor, async () =>
            await TlsConnection.ConnectAsync(await OpenAsync(reactor, listener), client, TestTimeout)
        );
        Assert.Equal(TlsFailure.Certificate, clientResult.Failure);
        await serverResult.Task.WaitAsync(TestTimeout, TestContext.Current.CancellationToken);
        await listener.UnbindAsync();
        await AssertNothingIsLeftAsync(transport);
    }
}
