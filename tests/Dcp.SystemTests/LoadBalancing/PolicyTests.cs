using System.Net.Sockets;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.LoadBalancing;

/// <summary>Policies, weights, backups, limits, agents and what operators set, on real sockets.</summary>
[Trait("Category", "Smoke")]
public sealed class PolicyTests(PostgresFixture postgres)
{
    [Fact]
    public async Task Each_balance_policy_distributes_connections_as_documented()
    {
        await using GreetingServer a = new("a"),
            b = new("b"),
            c = new("c");
        string[] policies = ["roundrobin", "leastconn", "first", "source", "random(2)"];
        var ports = policies.ToDictionary(policy => policy, _ => Ports.Reserve());
        var config = PoolerConfig.For(postgres.Server);
        config.ExtraSections = string.Concat(
            policies.Select(
                (policy, i) =>
                    $"""
                        [frontend in{i}]
                        bind = 127.0.0.1:{ports[policy]}
                        balance = {policy}
                        server a = 127.0.0.1:{a.Port} weight=3 {GetMaxconnOption(policy)}
                        server b = 127.0.0.1:{b.Port} {GetMaxconnOption(policy)}
                        server c = 127.0.0.1:{c.Port} backup

                        """
            )
        );
        await using var pooler = await StartAsync(config);

        // With clients that come one after the other, one that has just left may still be counted; it must not take the
        // place of the next one.
        static string GetMaxconnOption(string policy) => policy is "leastconn" or "first" ? "maxconn=2" : "";
        var greetings = await GreetingServer.ReadGreetingsAsync(ports["roundrobin"], 12);
        Assert.Equal((9, 3), (greetings.Count(name => name == 'a'), greetings.Count(name => name == 'b')));
        Assert.Equal("aab", await ReadGreetingsWhileOpenAsync(ports["leastconn"], 3));
        Assert.Equal("aabb", await ReadGreetingsWhileOpenAsync(ports["first"], 4));
        Assert.Single((await GreetingServer.ReadGreetingsAsync(ports["source"], 6)).Distinct());
        // The server with the lower weight is chosen only if both draws pick it, one time in sixteen.
        Assert.Equal(['a', 'b'], (await GreetingServer.ReadGreetingsAsync(ports["random(2)"], 300)).Distinct().Order());
    }

    [Fact]
    public async Task Connections_beyond_maxconn_wait_and_backups_are_used_when_all_others_are_down()
    {
        GreetingServer a = new("a");
        await using GreetingServer b = new("b");
        var port = Ports.Reserve();
        var config = PoolerConfig.For(postgres.Server);
        config.ExtraSections = $"""
            [frontend in]
            bind = 127.0.0.1:{port}
            timeout queue = 60s
            server a = 127.0.0.1:{a.Port} maxconn=1 check inter=200 fall=1 rise=1 check_timeout=30s
            server b = 127.0.0.1:{b.Port} backup check inter=200 fall=1 rise=1 check_timeout=30s
            """;
        await using var pooler = await StartAsync(config);
        var (firstSocket, name) = await GreetingServer.ReadGreetingAsync(port);
        Assert.Equal('a', name);
        var queuedConnect = GreetingServer.ReadGreetingAsync(port);
        await pooler.WaitForConsoleAsync("SHOW FRONTENDS", text => text.Contains("|1|", StringComparison.Ordinal));
        Assert.False(queuedConnect.IsCompleted);
        firstSocket.Dispose();
        (var secondSocket, name) = await queuedConnect;
        secondSocket.Dispose();
        Assert.Equal('a', name);

        await a.DisposeAsync();
        await pooler.WaitForLogAsync("server in/a is DOWN");
        Assert.Equal("bbb", await GreetingServer.ReadGreetingsAsync(port, 3));
    }

    [Fact]
    public async Task An_agent_and_dcp_admin_set_states_and_weights()
    {
        await using GreetingServer a = new("a"),
            b = new("b"),
            agent = new("up 100%\n") { ClosesAfterGreeting = true };
        var port = Ports.Reserve();
        var config = PoolerConfig.For(postgres.Server);
        config.ExtraSections = $"""
            [frontend in]
            bind = 127.0.0.1:{port}
            server a = 127.0.0.1:{a.Port} weight=4 agent_port={agent.Port} agent_inter=200
            server b = 127.0.0.1:{b.Port} weight=4
            """;
        await using var pooler = await StartAsync(config);
        Assert.Equal("aabb", Sorted(await GreetingServer.ReadGreetingsAsync(port, 4)));

        foreach (
            var (agentReply, status, weight) in new[]
            {
                ("drain\n", "DRAIN (no check)", "4"),
                ("ready 50%\n", "no check", "2"),
                ("down # broken\n", "DOWN (agent)", "2"),
                ("maint\n", "MAINT", "2"),
                ("up ready 100%\n", "no check", "4"),
            }
        )
        {
            agent.Greeting = agentReply;
            await pooler.WaitForConsoleAsync("SHOW TARGETS", text =>
                FindRow(text, "a") is var cells && cells[4] == status && cells[6] == weight
            );
            var greetings = await GreetingServer.ReadGreetingsAsync(port, 6);
            Assert.Equal(status == "no check", greetings.Contains('a', StringComparison.Ordinal));
        }

        await AdminAsync(pooler, "SET", "TARGET", "in/b", "STATE", "maint");
        Assert.Equal("aaa", await GreetingServer.ReadGreetingsAsync(port, 3));
        await AdminAsync(pooler, "SET TARGET in/b STATE ready");
        await AdminAsync(pooler, "SET", "TARGET", "in/b", "WEIGHT", "25%");
        Assert.Equal("aaaab", Sorted(await GreetingServer.ReadGreetingsAsync(port, 5)));
        await AdminAsync(pooler, "SET", "TARGET", "in/b", "STATE", "drain");
        Assert.Equal("aaa", await GreetingServer.ReadGreetingsAsync(port, 3));
    }

    [Fact]
    public async Task Clients_connect_by_IPv4_IPv6_and_Unix_and_keepalive_is_set_on_request()
    {
        var directory = Directory.CreateTempSubdirectory("dcp-test-bind-").FullName;
        try
        {
            File.SetUnixFileMode(directory, (UnixFileMode)0b111_111_111);
            var (port, ipv6Port, noKeepalivePort) = (Ports.Reserve(), Ports.Reserve(), Ports.Reserve());
            var config = PoolerConfig.For(postgres.Server);
            config.ExtraSections = $"""
                [frontend in]
                bind = 127.0.0.1:{port}, [::1]:{ipv6Port}
                bind = {directory}/.s.PGSQL.{port}
                server one = 127.0.0.1:{postgres.Port}
                [frontend unprobed]
                bind = 127.0.0.1:{noKeepalivePort}
                tcpka = 0
                server one = 127.0.0.1:{postgres.Port}
                """;
            await using var pooler = await StartAsync(config);
            foreach (
                var host in (string[])
                    [$"host=127.0.0.1 port={port}", $"host=::1 port={ipv6Port}", $"host={directory} port={port}"]
            )
                Assert.Equal(
                    "42\n",
                    (await Tool.PsqlAsync($"{host} dbname=app user={Users.Trust} sslmode=disable", "select 42"))
                        .EnsureSuccess()
                        .Output
                );

            await using var keepaliveClient = await Connections.OpenAsync(port, "app", Users.Trust);
            await using var noKeepaliveClient = await Connections.OpenAsync(noKeepalivePort, "app", Users.Trust);
            // ss shows one timer per socket, which is the retransmission timer until all bytes are acknowledged.
            await Eventually.MatchAsync(
                () => ListSocketsAsync(port),
                sockets => sockets.Contains("timer:(keepalive,", StringComparison.Ordinal),
                seconds: 30
            );
            Assert.DoesNotContain("keepalive", await ListSocketsAsync(noKeepalivePort), StringComparison.Ordinal);
        }
        finally
        {
            Directory.Delete(directory, recursive: true);
        }
    }

    /// <summary>Starts dcp and waits until its frontends listen.</summary>
    private static async Task<PoolerProcess> StartAsync(PoolerConfig config)
    {
        var pooler = await DcpProcess.StartAsync(config);
        await pooler.WaitForLogAsync("process up");
        return pooler;
    }

    private static async Task<string> ListSocketsAsync(int port) =>
        (await Tool.RunAsync("ss", ["-tnoH", "state", "established", $"( sport = :{port} )"])).EnsureSuccess().Output;

    /// <summary>Opens connections that all stay open, and returns their sorted greetings.</summary>
    private static async Task<string> ReadGreetingsWhileOpenAsync(int port, int count)
    {
        List<(Socket Socket, char Name)> openConnections = [];
        for (var i = 0; i < count; i++)
            openConnections.Add(await GreetingServer.ReadGreetingAsync(port));
        openConnections.ForEach(connection => connection.Socket.Dispose());
        return Sorted(string.Concat(openConnections.Select(connection => connection.Name)));
    }

    private static async Task AdminAsync(PoolerProcess pooler, params string[] arguments) =>
        (
            await DcpProcess.RunAsync([
                "admin",
                $"postgresql://{Users.Admin}:{Users.Password}@127.0.0.1:{pooler.Port}/?sslmode=disable",
                .. arguments,
            ])
        ).EnsureSuccess();

    private static string[] FindRow(string text, string name) =>
        text.Split('\n').Single(line => line.StartsWith($"in|frontend|{name}|", StringComparison.Ordinal)).Split('|');

    private static string Sorted(string text) => string.Concat(text.Order());
}
