using System.Net;
using System.Net.Sockets;
using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Hosting;
using Dcp.SystemTests.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace Dcp.Tests.Frontends;

/// <summary>
/// A frontend on real sockets: the bytes that relaying allocates on its reactor's thread.
/// </summary>
public sealed class TcpProxyAllocationTests
{
    private const int ClientCount = 3;
    private const int WarmupMessages = 500;

    /// <summary>
    /// The cost of a message is in every round; heartbeats only happen in some, and more often on slower machines. So
    /// the lowest value is used.
    /// </summary>
    private const int Rounds = 10;

    /// <summary>The number of round trips per client in one round.</summary>
    private const int MessagesPerRound = 400;

    /// <summary>
    /// The allowance for a whole round, which covers the measurement itself. The smallest object has 24 bytes, so one
    /// for each message would be seven times as much.
    /// </summary>
    private const int MaxAllocatedBytes = 8 * 1024;

    [Fact]
    public async Task Relaying_a_message_allocates_nothing()
    {
        OptimizedBuild.Require();
        using TcpListener server = new(IPAddress.Loopback, 0);
        server.Start();
        var port = Ports.Reserve();
        await using var transport = TransportFactory.Create(new TransportSettings { ReactorCount = 1 });
        await using Pooler pooler = new(
            CreateConfig(((IPEndPoint)server.LocalEndpoint).Port, port),
            transport,
            NullLogger.Instance
        );
        await pooler.StartAsync();
        (Socket Client, Socket Server)[] pairs =
        [
            .. Enumerable.Range(0, ClientCount).Select(_ => OpenPair(port, server)),
        ];
        await RunRoundTripsAsync(pairs, WarmupMessages);
        var minAllocatedBytes = long.MaxValue;
        for (var round = 0; round < Rounds; round++)
        {
            var bytesBefore = await GetAllocatedBytesAsync(transport.Reactors[0]);
            await RunRoundTripsAsync(pairs, MessagesPerRound);
            minAllocatedBytes = Math.Min(
                minAllocatedBytes,
                await GetAllocatedBytesAsync(transport.Reactors[0]) - bytesBefore
            );
        }

        foreach (var (clientSocket, serverSocket) in pairs)
        {
            clientSocket.Dispose();
            serverSocket.Dispose();
        }

        Assert.True(
            minAllocatedBytes <= MaxAllocatedBytes,
            $"{minAllocatedBytes} bytes for {2 * ClientCount * MessagesPerRound} messages"
        );
    }

    private static (Socket Client, Socket Server) OpenPair(int port, TcpListener server)
    {
        Socket client = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        client.Connect(IPAddress.Loopback, port);
        var serverSocket = server.AcceptSocket();
        serverSocket.NoDelay = true;
        return (client, serverSocket);
    }

    private static Task RunRoundTripsAsync((Socket Client, Socket Server)[] pairs, int roundTrips) =>
        Task.WhenAll(
            pairs.Select(pair =>
                Task.Factory.StartNew(
                    () => RunRoundTrips(pair.Client, pair.Server, roundTrips),
                    CancellationToken.None,
                    TaskCreationOptions.LongRunning,
                    TaskScheduler.Default
                )
            )
        );

    private static void RunRoundTrips(Socket client, Socket server, int roundTrips)
    {
        Span<byte> buffer = stackalloc byte[512];
        for (var i = 0; i < roundTrips; i++)
        {
            Transfer(client, server, buffer[..100]);
            Transfer(server, client, buffer);
        }
    }

    private static void Transfer(Socket from, Socket to, Span<byte> buffer)
    {
        from.Send(buffer);
        for (var filled = 0; filled < buffer.Length; )
        {
            var readCount = to.Receive(buffer[filled..]);
            Assert.NotEqual(0, readCount);
            filled += readCount;
        }
    }

    private static Task<long> GetAllocatedBytesAsync(Reactor reactor)
    {
        TaskCompletionSource<long> done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        reactor.Post(() => done.SetResult(GC.GetAllocatedBytesForCurrentThread()));
        return done.Task;
    }

    private static DcpConfig CreateConfig(int serverPort, int port)
    {
        var (config, problems) = ConfigLoader.LoadText(
            $"""
            [pgbouncer]
            unix_socket_dir =
            [frontend in]
            bind = 127.0.0.1:{port}
            timeout client = 60s
            timeout server = 60s
            server a = 127.0.0.1:{serverPort}
            """,
            "test.ini"
        );
        return config ?? throw new InvalidOperationException(string.Join('\n', problems));
    }
}
