using System.Net;
using System.Text;
using Dcp.Server.Config;
using Dcp.Server.Targets;

namespace Dcp.Tests.Frontends;

public sealed class PassthroughTests
{
    private const string TwoServers = "server a = 10.0.1.1:6432\nserver b = 10.0.1.2:6432\n";

    /// <summary>A startup packet of protocol 3.0 for user <c>u</c>.</summary>
    private static readonly byte[] s_startupPacket =
    [
        0,
        0,
        0,
        16,
        0,
        3,
        0,
        0,
        (byte)'u',
        (byte)'s',
        (byte)'e',
        (byte)'r',
        0,
        (byte)'u',
        0,
        0,
    ];

    [Fact]
    public async Task Clients_are_proxied_round_robin_and_logged_once_each()
    {
        await using var world = TcpProxyWorld.Start(TwoServers);
        Assert.Equal(["ax", "bx", "ax"], [world.RoundTrip(), world.RoundTrip(), world.RoundTrip()]);
        world.AssertClean();

        Assert.Equal(3, world.SessionLogLines.Count());
        Assert.Matches(
            @"Information 10\.[\d.:]+ \[\d\d/\w{3}/\d{4}:[\d:.]+\] in in/a 0/0/\d+ 2 -- \d+/\d+/\d+/\d+/0 0/0$",
            world.SessionLogLines.First()
        );
    }

    [Fact]
    public async Task Many_bytes_go_both_ways_unchanged_however_slowly_they_are_read()
    {
        await using var world = TcpProxyWorld.Start(TwoServers);
        var bytes = new byte[1_000_000];
        new Random(7).NextBytes(bytes);
        var client = world.Connect();
        client.Pause();
        client.Write("go");
        world.Network.Run();
        var server = world.Servers["a"].Single();
        server.ActivityHandler = null;
        server.Pause();
        client.Write(bytes);
        server.Write(bytes);
        world.Network.Run();

        // A client that does not read costs no more than the buffers' size.
        Assert.InRange(world.Network.Reactors[0].BlockPool.RentedCount, 1, 20);
        client.Resume();
        server.Resume();
        Assert.Equal([(byte)'a', (byte)'g', (byte)'o', .. bytes], client.ReadAll());
        Assert.Equal(bytes, server.ReadBuffered(server.Available));
        world.AssertClean();
    }

    [Fact]
    public async Task A_half_close_is_forwarded_and_the_other_direction_continues()
    {
        await using var world = TcpProxyWorld.Start(TwoServers);
        var client = world.Connect();
        client.Write("x");
        Assert.Equal("ax"u8.ToArray(), client.ReadAll());
        client.Shutdown();
        world.Network.Run();
        var server = world.Servers["a"].Single();
        Assert.True(server.InputEnded);
        Assert.False(client.InputEnded);

        server.Write("late");
        Assert.Equal("late"u8.ToArray(), client.ReadAll());
        server.Close();
        world.Network.Run();
        Assert.True(client.InputEnded);
        Assert.Contains(" -- ", world.SessionLogLines.Single(), StringComparison.Ordinal);
        world.AssertClean();
    }

    [Fact]
    public async Task A_server_that_refuses_connections_causes_no_client_error()
    {
        await using var world = TcpProxyWorld.Start(TwoServers, servers: "b");

        Assert.All(Enumerable.Range(0, 20), _ => Assert.Equal("bx", world.RoundTrip()));
        world.AssertClean();
    }

    [Fact]
    public async Task A_blackholed_server_is_skipped_after_the_connect_timeout()
    {
        await using var world = TcpProxyWorld.Start(TwoServers + "timeout connect = 3s\n", servers: "b");
        world.Network.Blackhole(TcpProxyWorld.GetAddress("a"));
        var client = world.Connect();
        client.Write("x");
        world.AdvanceSeconds(3.1);

        Assert.Equal("bx"u8.ToArray(), client.ReadAll());
        world.AssertClean();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_login_is_repeated_to_another_server_when_the_first_ends_without_a_response(bool resets)
    {
        await using var world = TcpProxyWorld.Start(TwoServers, servers: "b");
        world.StartServer("a", server =>
        {
            if (resets)
                server.Abort();
            else
                server.Close();
        });
        var client = world.Connect();
        client.Write(s_startupPacket);

        Assert.Equal([(byte)'b', .. s_startupPacket], client.ReadAll());
        world.AssertClean();
        Assert.Contains("in/b", world.SessionLogLines.Single(), StringComparison.Ordinal);
        Assert.Contains("/1 0/0", world.SessionLogLines.Single(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_cancel_request_is_never_sent_twice()
    {
        await using var world = TcpProxyWorld.Start(TwoServers, servers: "b");
        world.StartServer("a", server => server.Close());
        var client = world.Connect();
        client.Write([0, 0, 0, 16, 4, 210, 22, 46, 0, 0, 0, 1, 0, 0, 0, 2]);
        world.Network.Run();

        Assert.True(client.InputEnded);
        Assert.Empty(world.Servers["b"]);
        world.AssertClean();
    }

    [Fact]
    public async Task When_no_server_can_be_reached_the_client_is_closed_and_the_log_says_so()
    {
        await using var world = TcpProxyWorld.Start(TwoServers, servers: "");
        var client = world.Connect();
        client.Write(s_startupPacket);
        world.Network.Run();

        Assert.True(client.InputEnded);
        var silentClient = world.Connect();
        world.AdvanceSeconds(2);
        Assert.True(silentClient.InputEnded);
        Assert.Contains(
            "no server is available for frontend \"in\"",
            Encoding.ASCII.GetString(client.ReadBuffered(client.Available)),
            StringComparison.Ordinal
        );
        // As HAProxy does, the log names the server that was tried last.
        Assert.All(world.SessionLogLines, line => Assert.Matches(" in/[ab] ", line));
        Assert.All(world.SessionLogLines, line => Assert.Contains(" SC ", line, StringComparison.Ordinal));
        Assert.Equal(2, world.SessionLogLines.Count());
        world.AssertClean();
    }

    [Fact]
    public async Task A_client_that_requests_encryption_also_gets_the_no_server_error()
    {
        await using var world = TcpProxyWorld.Start(TwoServers, servers: "");
        var client = world.Connect();
        client.Write([0, 0, 0, 8, 4, 210, 22, 47]);
        Assert.Equal("N"u8.ToArray(), client.ReadAll());
        client.Write(s_startupPacket);

        Assert.Contains("57P03", Encoding.ASCII.GetString(client.ReadAll()), StringComparison.Ordinal);
        world.AssertClean();
    }

    [Fact]
    public async Task Clients_beyond_maxconn_wait_in_order_and_for_a_limited_time()
    {
        await using var world = TcpProxyWorld.Start(
            TwoServers.Replace("6432", "6432 maxconn=1", StringComparison.Ordinal) + "timeout queue = 2s\n"
        );
        var first = world.Connect();
        var second = world.Connect();
        world.Network.Run();
        var third = world.Connect();
        var fourth = world.Connect();
        third.Write("3");
        fourth.Write("4");
        world.Network.Run();
        Assert.Equal((2, 0), (world.Frontend.WaitingCount, third.Available));

        first.Close();
        world.Servers["a"][0].Close();
        world.Network.Run();
        Assert.Equal("a3"u8.ToArray(), third.ReadAll());
        Assert.Equal(1, world.Frontend.WaitingCount);
        world.AdvanceSeconds(2.5);
        Assert.True(fourth.InputEnded);
        Assert.Contains(world.SessionLogLines, line => line.Contains(" sQ ", StringComparison.Ordinal));
        Assert.False(second.InputEnded);
        world.AssertClean();
    }

    [Fact]
    public async Task A_client_that_has_waited_too_long_is_notified_of_maxconn()
    {
        await using var world = TcpProxyWorld.Start("server a = 10.0.1.1:6432 maxconn=1\ntimeout queue = 2s\n", "a");
        var first = world.Connect();
        world.Network.Run();
        var second = world.Connect();
        second.Write(s_startupPacket);
        world.AdvanceSeconds(2.5);

        Assert.Contains(
            "timed out in the queue of frontend \"in\" (maxconn)",
            Encoding.ASCII.GetString(second.ReadAll()),
            StringComparison.Ordinal
        );
        Assert.False(first.InputEnded);
        world.AssertClean();
    }

    [Fact]
    public async Task Every_waiting_client_gets_an_error_when_the_last_server_is_down()
    {
        await using var world = TcpProxyWorld.Start("server a = 10.0.1.1:6432 maxconn=1\n", servers: "a");
        var first = world.Connect();
        first.Write("x");
        world.Network.Run();
        MemoryPeer[] waitingClients = [world.Connect(), world.Connect(), world.Connect()];
        foreach (var client in waitingClients)
            client.Write(s_startupPacket);
        world.Network.Run();
        Assert.Equal(3, world.Frontend.WaitingCount);

        world.Frontend.Targets.TrySetStateOrWeight("a", AdminState.Maint, null);
        first.Close();
        world.Servers["a"][0].Close();
        world.Network.Run();

        Assert.All(waitingClients, client =>
            Assert.Contains("57P03", Encoding.ASCII.GetString(client.ReadAll()), StringComparison.Ordinal)
        );
        world.AssertClean();
    }

    [Fact]
    public async Task A_waiting_client_gets_the_capacity_that_an_agent_adds()
    {
        await using var world = TcpProxyWorld.Start("server a = 10.0.1.1:6432 maxconn=1\n", servers: "a");
        world.Connect();
        world.Network.Run();
        var second = world.Connect();
        second.Write("2");
        world.Network.Run();
        Assert.Equal(1, world.Frontend.WaitingCount);

        var targets = world.Frontend.Targets;
        targets.Observe(targets.States[0], AgentReply.Parse("maxconn:2"));

        Assert.Equal("a2"u8.ToArray(), second.ReadAll());
        world.AssertClean();
    }

    [Fact]
    public async Task Ten_thousand_silent_clients_are_bounded_by_maxconn_and_backlog()
    {
        await using var world = TcpProxyWorld.Start(
            TwoServers + "maxconn = 100\nbacklog = 200\ntimeout queue = 5s\ntimeout client = 30s\n"
        );
        for (var i = 0; i < 10_000; i++)
            world.Connect();
        world.Network.Run();

        Assert.Equal(
            (100, 200, 300),
            (world.Frontend.ActiveCount, world.Frontend.WaitingCount, world.Frontend.ClientCount)
        );
        Assert.Equal(0, world.Network.Reactors[0].BlockPool.RentedCount);
        world.AdvanceSeconds(5.5);
        Assert.Equal((100, 0), (world.Frontend.ActiveCount, world.Frontend.WaitingCount));
        world.AdvanceSeconds(30);
        Assert.Equal(0, world.Frontend.ClientCount);
        world.AssertClean();
    }

    [Fact]
    public async Task An_idle_connection_is_closed_after_its_timeout()
    {
        await using var world = TcpProxyWorld.Start(TwoServers + "timeout client = 10s\ntimeout server = 20s\n");
        var client = world.Connect();
        client.Write("x");
        world.AdvanceSeconds(9);
        client.Write("y");
        world.AdvanceSeconds(9);
        Assert.False(client.InputEnded);

        // A database closes an idle connection at the end of its input.
        world.AdvanceSeconds(2);
        Assert.Single(world.Servers["a"], server => server.InputEnded).Close();
        world.Network.Run();
        Assert.True(client.InputEnded);
        Assert.Contains(" cD ", world.SessionLogLines.Single(), StringComparison.Ordinal);
        world.AssertClean();
    }

    [Fact]
    public async Task The_source_of_a_PROXY_header_is_logged_and_passed_on()
    {
        await using var world = TcpProxyWorld.Start(
            "accept_proxy = 1\nserver a = 10.0.1.1:6432 send-proxy\nserver b = 10.0.1.2:6432 send_proxy_v2\n"
        );
        Assert.Equal(
            "aPROXY TCP4 192.0.2.7 192.0.2.8 4711 5432\r\nhello",
            world.RoundTrip("PROXY TCP4 192.0.2.7 192.0.2.8 4711 5432\r\nhello")
        );
        var response = Encoding.Latin1.GetBytes(world.RoundTrip("PROXY TCP6 2001:db8::1 2001:db8::2 1 2\r\nhi"));
        Assert.Equal(1 + 16 + 36 + 2, response.Length);
        Assert.Equal("", world.RoundTrip("GET / HTTP/1.0\r\n\r\n"));
        world.AssertClean();

        Assert.Contains(world.SessionLogLines, line => line.Contains(" 192.0.2.7:4711 [", StringComparison.Ordinal));
        Assert.Contains(world.SessionLogLines, line => line.Contains(" PR ", StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_server_that_fails_its_checks_gets_no_connection_and_loses_its_sessions_if_configured()
    {
        await using var world = TcpProxyWorld.Start(
            "default_server = check inter=2s fall=3 rise=2 on-marked-down=shutdown-sessions\n" + TwoServers
        );
        var client = world.Connect();
        client.Write("x");
        world.AdvanceSeconds(3);
        world.StopListening("a");
        world.AdvanceSeconds(7);

        Assert.Equal(HealthState.Down, world.Frontend.Targets.States[0].Health!.Report.State);
        Assert.True(client.InputEnded);
        Assert.Contains(" DD ", world.SessionLogLines.Single(), StringComparison.Ordinal);
        var connectionsBefore = world.Servers["a"].Count;
        Assert.All(Enumerable.Range(0, 4), _ => Assert.Equal("bx", world.RoundTrip()));
        Assert.Equal(connectionsBefore, world.Servers["a"].Count);

        world.StartServer("a");
        world.AdvanceSeconds(5);
        Assert.Equal(["ax", "bx"], new[] { world.RoundTrip(), world.RoundTrip() }.Order());
        Assert.Equal(1, world.Log.Count("server in/a is DOWN"));
        Assert.Equal(1, world.Log.Count("server in/a is UP"));
        world.AssertClean();
    }

    [Fact]
    public async Task A_check_without_a_response_times_out_and_never_overlaps_the_next()
    {
        await using var world = TcpProxyWorld.Start(
            "server a = 10.0.1.1:6432 check=pgsql inter=1s check_timeout=5s\nserver b = 10.0.1.2:6432\n",
            servers: "b"
        );
        world.StartServer("a", _ => { });
        world.AdvanceSeconds(4);
        Assert.Single(world.Servers["a"]);
        world.AdvanceSeconds(2);

        Assert.Equal("L7TOUT", world.Frontend.Targets.States[0].Health!.Report.LastResult!.Code);
        Assert.False(world.Frontend.Targets.States[0].IsUp);
        world.AssertClean();
    }

    [Theory]
    [InlineData("HTTP/1.1 200 OK\r\n\r\n", "L7OK")]
    [InlineData("HTTP/1.1 503 Service Unavailable\r\n\r\n{\"error\": \"node is shutting down\"}", "L7OKC")]
    [InlineData("HTTP/1.1 503 Service Unavailable\r\n\r\n{\"error\": \"node is not healthy\"}", "L7STS")]
    [InlineData("nonsense\r\n", "L7RSP")]
    public async Task An_HTTP_check_s_result_depends_on_the_response(string response, string code)
    {
        await using var world = TcpProxyWorld.Start(
            "server a = 10.0.1.1:6432 check=http://:8080/health?ready=1\n",
            servers: "a"
        );
        var request = "";
        MemoryPeer.Listen(world.Network, new IPEndPoint(IPAddress.Parse("10.0.1.1"), 8080), peer =>
            peer.ActivityHandler = server =>
            {
                if (server.Available == 0)
                    return;
                request = Encoding.ASCII.GetString(server.ReadBuffered(server.Available));
                server.Write(response);
            }
        );
        world.AdvanceSeconds(1);

        var lastResult = world.Frontend.Targets.States[0].Health!.Report.LastResult!;
        Assert.Equal(code, lastResult.Code);
        Assert.StartsWith("GET /health?ready=1 HTTP/1.0\r\nHost: 10.0.1.1\r\n", request, StringComparison.Ordinal);
        world.AssertClean();
    }

    [Fact]
    public async Task A_draining_server_keeps_its_sessions_and_gets_no_new_ones()
    {
        await using var world = TcpProxyWorld.Start(TwoServers);
        var client = world.Connect();
        client.Write("x");
        world.Network.Run();
        world.Frontend.Targets.TrySetStateOrWeight("a", AdminState.Drain, null);

        Assert.Equal(["bx", "bx"], [world.RoundTrip(), world.RoundTrip()]);
        client.Write("y");
        Assert.Equal("axay"u8.ToArray(), client.ReadAll());
        world.AssertClean();
    }

    [Fact]
    public async Task Source_balancing_sends_one_address_to_the_same_server()
    {
        await using var world = TcpProxyWorld.Start(TwoServers + "balance = source\n");
        for (var i = 1; i < 20; i++)
        {
            var address = IPAddress.Parse($"192.0.2.{i}");
            Assert.Equal(
                world.RoundTrip(from: new IPEndPoint(address, 1000)),
                world.RoundTrip(from: new IPEndPoint(address, 2000))
            );
        }

        Assert.NotEmpty(world.Servers["a"]);
        Assert.NotEmpty(world.Servers["b"]);
        world.AssertClean();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(143)]
    public async Task Random_client_and_server_failures_leak_nothing(int seed)
    {
        await using var world = TcpProxyWorld.Start(
            "maxconn = 8\nbalance = leastconn\n"
                + TwoServers.Replace("6432\n", "6432 maxconn=3 check inter=500ms\n", StringComparison.Ordinal),
            reactors: 3,
            seed: seed
        );
        Random random = new(seed);
        List<MemoryPeer> clients = [];
        for (var i = 0; i < 300; i++)
        {
            switch (random.Next(8))
            {
                case 0 or 1 or 2:
                    clients.Add(world.Connect());
                    break;
                case 3 when clients.Count > 0:
                    clients[random.Next(clients.Count)].Abort();
                    break;
                case 4 when clients.Count > 0:
                    clients[random.Next(clients.Count)].Shutdown();
                    break;
                case 5 when world.Servers["a"].Count > 0:
                    world.Servers["a"][random.Next(world.Servers["a"].Count)].Abort();
                    break;
                case 6 when clients.Count > 0:
                    clients[random.Next(clients.Count)].Write(new byte[random.Next(1, 40_000)]);
                    break;
                case 7 when random.Next(4) == 0:
                    world.AdvanceSeconds(random.NextDouble() * 3);
                    break;
                default:
                    break;
            }

            Assert.InRange(world.Frontend.ActiveCount, 0, 8);
            Assert.All(world.Frontend.Targets.States, target => Assert.InRange(target.ConnectionCount, 0, 3));
        }

        world.AssertClean();
        Assert.Equal(clients.Count, world.SessionLogLines.Count());
    }

    [Fact]
    public async Task A_reload_changes_servers_and_keeps_sessions()
    {
        await using var world = TcpProxyWorld.Start(TwoServers);
        var client = world.Connect();
        client.Write("x");
        world.Network.Run();
        world.StartServer("c");
        world.Frontend.Configure(
            world.Frontend.Config with
            {
                Servers = [new TargetEntry { Name = "c", Target = new Target("10.0.1.3", 6432) }],
            }
        );

        Assert.Equal("cx", world.RoundTrip());
        client.Write("y");
        Assert.Equal("axay"u8.ToArray(), client.ReadAll());
        world.AssertClean();
    }
}
