using System.Net;
using System.Net.Sockets;
using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Hosting;
using Dcp.SystemTests.Support;
using Microsoft.Extensions.Logging.Abstractions;

namespace Dcp.Tests.Frontends;

/// <summary>
/// A frontend on real sockets: what passing bytes on costs its reactor's thread, counted by the runtime.
/// </summary>
public sealed class TcpProxyAllocationTests
{
    private const int Clients = 3;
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
    public async Task A_message_that_is_passed_on_allocates_nothing()
    {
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
        (Socket Client, Socket Server)[] pairs = [.. Enumerable.Range(0, Clients).Select(_ => Open(port, server))];
        await RunAsync(pairs, WarmupMessages);
        var allocated = long.MaxValue;
        for (var round = 0; round < Rounds; round++)
        {
            var before = await GetAllocatedBytesAsync(transport.Reactors[0]);
            await RunAsync(pairs, MessagesPerRound);
            allocated = Math.Min(allocated, await GetAllocatedBytesAsync(transport.Reactors[0]) - before);
        }

        foreach (var (one, other) in pairs)
        {
            one.Dispose();
            other.Dispose();
        }

        Assert.True(allocated <= MaxAllocatedBytes, $"{allocated} bytes for {2 * Clients * MessagesPerRound} messages");
    }

    private static (Socket Client, Socket Server) Open(int port, TcpListener server)
    {
        Socket client = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        client.Connect(IPAddress.Loopback, port);
        var other = server.AcceptSocket();
        other.NoDelay = true;
        return (client, other);
    }

    private static Task RunAsync((Socket Client, Socket Server)[] pairs, int rounds) =>
        Task.WhenAll(
            pairs.Select(pair =>
                Task.Factory.StartNew(
                    () => Run(pair.Client, pair.Server, rounds),
                    CancellationToken.None,
                    TaskCreationOptions.LongRunning,
                    TaskScheduler.Default
                )
            )
        );

    private static void Run(Socket client, Socket server, int rounds)
    {
        Span<byte> buffer = stackalloc byte[512];
        for (var i = 0; i < rounds; i++)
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
            var read = to.Receive(buffer[filled..]);
            Assert.NotEqual(0, read);
            filled += read;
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
