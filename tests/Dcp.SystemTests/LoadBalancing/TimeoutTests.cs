using System.Net;
using System.Net.Sockets;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.LoadBalancing;

/// <summary>
/// The time limits of a frontend on real sockets, compared with HAProxy with the same file: the closed connections,
/// their limits, the events on both sides and the log. Only the order of events is compared.
/// </summary>
public sealed class TimeoutTests : IDisposable
{
    private const string DefaultSections = """
        global
          log stdout format raw daemon
        defaults
          mode tcp
          log global
          option tcplog
          timeout connect 5s
          timeout client 60s
          timeout server 60s

        """;

    private readonly TcpListener _targetListener = new(IPAddress.Loopback, 0);

    public TimeoutTests() => _targetListener.Start();

    private int TargetPort => ((IPEndPoint)_targetListener.LocalEndpoint).Port;

    public void Dispose() => _targetListener.Dispose();

    [Theory]
    [InlineData("timeout client 3s", "in/one cD")]
    [InlineData("timeout server 3s", "in/one sD")]
    [InlineData("timeout tunnel 3s", "in/one cD")]
    public async Task An_idle_connection_is_closed_by_the_shorter_timeout(
        string timeoutLine,
        string expectedTermination
    )
    {
        await using var balancers = await StartAsync(
            $"""
            listen in
              bind 127.0.0.1:{"{in}"}
              {timeoutLine}
              server one 127.0.0.1:{TargetPort}
            """,
            "in"
        );
        foreach (var balancer in balancers.Balancers)
        {
            using var pair = await SocketPair.OpenAsync(balancer["in"], _targetListener);

            // HAProxy first closes the side opposite the idle one, and the idle side after that. dcp does so only
            // for a client.
            var (closedFirst, closedSecond) = expectedTermination.EndsWith("sD", StringComparison.Ordinal)
                ? (pair.Client, pair.Server)
                : (pair.Server, pair.Client);
            Assert.Equal("end", await SocketPair.ReadEventAsync(closedFirst));
            closedFirst.Dispose();
            Assert.Equal("end", await SocketPair.ReadEventAsync(closedSecond));
            Assert.Equal(
                (balancer, expectedTermination),
                (balancer, await balancer.GetTerminationAsync(pair.ClientPort))
            );
        }
    }

    [Fact]
    public async Task A_response_arrives_after_a_shorter_client_timeout()
    {
        await using var balancers = await StartAsync(
            $"""
            listen in
              bind 127.0.0.1:{"{in}"}
              timeout client 3s
              timeout tunnel 0
              server one 127.0.0.1:{TargetPort}
            """,
            "in"
        );
        foreach (var balancer in balancers.Balancers)
        {
            using var pair = await SocketPair.OpenAsync(balancer["in"], _targetListener);
            Assert.Equal("end", await SocketPair.ReadEventAsync(pair.Server));

            await pair.SendFromTargetAsync();
            pair.Server.Dispose();
            Assert.Equal("end", await SocketPair.ReadEventAsync(pair.Client));
            Assert.Equal((balancer, "in/one cD"), (balancer, await balancer.GetTerminationAsync(pair.ClientPort)));
        }
    }

    [Fact]
    public async Task Timeout_tunnel_overrides_the_client_and_server_timeouts()
    {
        await using var balancers = await StartAsync(
            $"""
            listen tunnel
              bind 127.0.0.1:{"{tunnel}"}
              timeout client 3s
              timeout server 3s
              timeout tunnel 60s
              server one 127.0.0.1:{TargetPort}
            listen later
              bind 127.0.0.1:{"{later}"}
              timeout client 6s
              timeout server 6s
              server one 127.0.0.1:{TargetPort}
            """,
            "tunnel",
            "later"
        );
        foreach (var balancer in balancers.Balancers)
        {
            using var tunnel = await SocketPair.OpenAsync(balancer["tunnel"], _targetListener);
            using var referencePair = await SocketPair.OpenAsync(balancer["later"], _targetListener);

            Assert.Equal("end", await SocketPair.ReadEventAsync(referencePair.Client));
            await tunnel.SendFromTargetAsync();
        }
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Traffic_in_one_direction_keeps_both_sides_open(bool fromServer)
    {
        await using var balancers = await StartAsync(
            $"""
            listen in
              bind 127.0.0.1:{"{in}"}
              timeout client 4s
              timeout server 4s
              server one 127.0.0.1:{TargetPort}
            """,
            "in"
        );
        foreach (var balancer in balancers.Balancers)
        {
            using var busyPair = await SocketPair.OpenAsync(balancer["in"], _targetListener);
            using var idlePair = await SocketPair.OpenAsync(balancer["in"], _targetListener);
            var idleEvent = SocketPair.ReadEventAsync(idlePair.Client);
            var (from, to) = fromServer ? (busyPair.Server, busyPair.Client) : (busyPair.Client, busyPair.Server);
            while (!idleEvent.IsCompleted)
            {
                await from.SendAsync("x"u8.ToArray());
                Assert.Equal("x", await SocketPair.ReadEventAsync(to));
                await Task.WhenAny(idleEvent, Delay.PaceAsync(100));
            }

            Assert.Equal("end", await idleEvent);
            await busyPair.SendFromTargetAsync();
        }
    }

    [Fact]
    public async Task A_connection_that_waits_longer_than_timeout_queue_is_closed_and_the_next_gets_the_server()
    {
        await using var balancers = await StartAsync(
            $"""
            listen in
              bind 127.0.0.1:{"{in}"}
              timeout queue 3s
              server one 127.0.0.1:{TargetPort} maxconn 1
            """,
            "in"
        );
        foreach (var balancer in balancers.Balancers)
        {
            var first = await SocketPair.OpenAsync(balancer["in"], _targetListener);
            using var queuedSocket = await SocketPair.ConnectAsync(balancer["in"]);

            Assert.Equal("end", await SocketPair.ReadEventAsync(queuedSocket));
            Assert.Equal(
                (balancer, "in/<NOSRV> sQ"),
                (balancer, await balancer.GetTerminationAsync(((IPEndPoint)queuedSocket.LocalEndPoint!).Port))
            );
            await first.SendFromTargetAsync();

            first.Dispose();
            using var next = await SocketPair.OpenAsync(balancer["in"], _targetListener);
        }
    }

    [Fact]
    public async Task After_a_connect_timeout_the_next_target_is_tried()
    {
        // This listener's backlog is full and no connection is accepted: the kernel does not answer further SYNs.
        using TcpListener fullListener = new(IPAddress.Loopback, 0);
        fullListener.Start(0);
        List<Socket> backlogSockets = [];
        try
        {
            await FillBacklogAsync(fullListener, backlogSockets);
            await using var balancers = await StartAsync(
                $"""
                listen alone
                  bind 127.0.0.1:{"{alone}"}
                  timeout connect 3s
                  retries 0
                  server deaf 127.0.0.1:{((IPEndPoint)fullListener.LocalEndpoint).Port}
                listen two
                  bind 127.0.0.1:{"{two}"}
                  balance first
                  timeout connect 3s
                  option redispatch
                  retries 1
                  server deaf 127.0.0.1:{((IPEndPoint)fullListener.LocalEndpoint).Port} maxconn 10
                  server one 127.0.0.1:{TargetPort} maxconn 10
                """,
                "alone",
                "two"
            );
            foreach (var balancer in balancers.Balancers)
            {
                using var failedSocket = await SocketPair.ConnectAsync(balancer["alone"]);
                Assert.Equal("end", await SocketPair.ReadEventAsync(failedSocket));
                Assert.Equal(
                    (balancer, "alone/deaf sC"),
                    (balancer, await balancer.GetTerminationAsync(((IPEndPoint)failedSocket.LocalEndPoint!).Port))
                );

                var pair = await SocketPair.OpenAsync(balancer["two"], _targetListener);
                var clientPort = pair.ClientPort;
                pair.Dispose();
                Assert.Equal((balancer, "two/one --"), (balancer, await balancer.GetTerminationAsync(clientPort)));
            }
        }
        finally
        {
            backlogSockets.ForEach(socket => socket.Dispose());
        }
    }

    [Fact]
    public async Task Each_side_sees_how_the_other_closed()
    {
        await using var balancers = await StartAsync(
            $"""
            listen in
              bind 127.0.0.1:{"{in}"}
              server one 127.0.0.1:{TargetPort}
            """,
            "in"
        );
        foreach (var balancer in balancers.Balancers)
        {
            // A client that has finished sending still receives the response.
            using (var pair = await SocketPair.OpenAsync(balancer["in"], _targetListener))
            {
                pair.Client.Shutdown(SocketShutdown.Send);
                Assert.Equal("end", await SocketPair.ReadEventAsync(pair.Server));
                await pair.SendFromTargetAsync();
                pair.Server.Dispose();
                Assert.Equal("end", await SocketPair.ReadEventAsync(pair.Client));
                Assert.Equal((balancer, "in/one --"), (balancer, await balancer.GetTerminationAsync(pair.ClientPort)));
            }

            using (var pair = await SocketPair.OpenAsync(balancer["in"], _targetListener))
            {
                pair.Server.Shutdown(SocketShutdown.Send);
                Assert.Equal("end", await SocketPair.ReadEventAsync(pair.Client));
                pair.Client.Dispose();
                Assert.Equal("end", await SocketPair.ReadEventAsync(pair.Server));
                Assert.Equal((balancer, "in/one --"), (balancer, await balancer.GetTerminationAsync(pair.ClientPort)));
            }

            using (var pair = await SocketPair.OpenAsync(balancer["in"], _targetListener))
            {
                pair.Client.Close(0);
                Assert.Equal("reset", await SocketPair.ReadEventAsync(pair.Server));
                Assert.Equal((balancer, "in/one CD"), (balancer, await balancer.GetTerminationAsync(pair.ClientPort)));
            }

            using (var pair = await SocketPair.OpenAsync(balancer["in"], _targetListener))
            {
                pair.Server.Close(0);
                Assert.Equal("end", await SocketPair.ReadEventAsync(pair.Client));
                Assert.Equal((balancer, "in/one SD"), (balancer, await balancer.GetTerminationAsync(pair.ClientPort)));
            }
        }
    }

    private static Task<BalancerPair> StartAsync(string configText, params string[] portNames) =>
        BalancerPair.StartAsync(DefaultSections + configText, portNames);

    private static async Task FillBacklogAsync(TcpListener listener, List<Socket> backlogSockets)
    {
        for (var i = 0; i < 8; i++)
        {
            Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
            backlogSockets.Add(socket);
            var connectTask = socket
                .ConnectAsync(listener.LocalEndpoint, TestContext.Current.CancellationToken)
                .AsTask();
            if (await Task.WhenAny(connectTask, Delay.ElapseAsync(3000)) != connectTask)
                return;
            await connectTask;
        }

        Assert.Fail("the listen backlog never filled");
    }
}
