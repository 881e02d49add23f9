using System.Net.Sockets;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.LoadBalancing;

/// <summary>
/// Typical HAProxy configurations for databases: HAProxy runs with them, and dcp with their imported translation, in
/// front of the same targets. Both must choose the same targets, find the same ones dead and count the same, and dcp
/// must report every option that it ignores. Checks have more time than a busy machine can need, so that only the
/// expected ones fail: without <c>timeout check</c> each has no more than <c>inter</c>.
/// </summary>
public sealed class ImportTests(PostgresFixture postgres)
{
    private static readonly string[] s_comparedColumns =
    [
        "status",
        "weight",
        "act",
        "bck",
        "qcur",
        "qmax",
        "scur",
        "stot",
        "lbtot",
        "econ",
        "type",
        "mode",
        "throttle",
    ];

    private static readonly string[] s_comparedServerColumns =
    [
        "check_status",
        "check_rise",
        "check_fall",
        "chkfail",
        "chkdown",
    ];

    [Fact]
    public async Task An_imported_frontend_balances_two_poolers_like_HAProxy()
    {
        await using GreetingServer firstServer = new("1");
        GreetingServer secondServer = new("2");
        await using var balancers = await BalancerPair.StartAsync(
            $$"""
            global
                log stdout format raw daemon
                maxconn 200
                nbthread 2
                tune.maxaccept 100
            defaults
                log     global
                mode    tcp
                option  tcplog
                maxconn 100
                timeout connect 5s
                timeout client  180s
                timeout server  180s
                timeout check   10s
                option  tcpka
            listen stats
                bind 127.0.0.1:{stats}
                mode http
                stats enable
                stats uri /stats
                stats refresh 5s
            frontend pgsql_in
                bind 127.0.0.1:{in}
                default_backend pgb_pool
            backend pgb_pool
                mode tcp
                balance leastconn
                option  tcp-check
                default-server init-addr libc,none inter 2s fall 3 rise 2 fastinter 100ms downinter 100ms
                # if name resolution becomes flaky, add a resolvers block
                server pgb1 127.0.0.1:{{firstServer.Port}} check
                server pgb2 127.0.0.1:{{secondServer.Port}} check
            """,
            "in",
            "stats"
        );
        Assert.Equal(["16: not imported: listen stats"], GetSkippedLines(balancers));

        await WaitForStatesAsync(balancers, "pgb1 UP L4OK", "pgb2 UP L4OK");
        await AssertSameTargetsAsync(balancers, 10, "1111122222");
        await AssertSameStatisticsAsync(balancers, "pgb1", "pgb2", "BACKEND");

        await secondServer.DisposeAsync();
        await WaitForStatesAsync(balancers, "pgb1 UP L4OK", "pgb2 DOWN L4CON");
        await AssertSameTargetsAsync(balancers, 4, "1111");
        await AssertSameStatisticsAsync(balancers, "pgb1", "pgb2", "BACKEND");

        secondServer = new GreetingServer("2", secondServer.Port);
        await WaitForStatesAsync(balancers, "pgb1 UP L4OK", "pgb2 UP L4OK");
        await AssertSameTargetsAsync(balancers, 10, "1111122222");
        await secondServer.DisposeAsync();
    }

    [Fact]
    public async Task Imported_checks_choose_CockroachDB_nodes_like_HAProxy()
    {
        await using GreetingServer a = new("a"),
            b = new("b"),
            c = new("c");
        await using HealthEndpoint healthA = new("/health?ready=1"),
            healthB = new("/health?ready=1") { ErrorBody = """{"error": "node is shutting down", "code": 14}""" },
            healthC = new("/health?ready=1");
        await using var balancers = await BalancerPair.StartAsync(
            $$"""
            global
              maxconn 4096
            defaults
                mode                tcp
                # Timeout values should be configured for your specific use.
                retries             2
                timeout connect     5s
                timeout client      10m
                timeout server      10m
                timeout check       10s
                # TCP keep-alive on client side. Server already enables them.
                option              clitcpka
            listen psql
                bind 127.0.0.1:{in}
                mode tcp
                balance roundrobin
                option httpchk GET /health?ready=1
                default-server inter 2s fastinter 200 downinter 200
                server cockroach1 127.0.0.1:{{a.Port}} check port {{healthA.Port}}
                server cockroach2 127.0.0.1:{{b.Port}} check port {{healthB.Port}}
                server cockroach3 127.0.0.1:{{c.Port}} check port {{healthC.Port}}
            """,
            "in"
        );
        Assert.Empty(GetSkippedLines(balancers));

        await WaitForStatesAsync(balancers, "cockroach1 UP L7OK", "cockroach2 UP L7OK", "cockroach3 UP L7OK");
        await AssertSameTargetsAsync(balancers, 9, "aaabbbccc");
        await AssertSameStatisticsAsync(balancers, "cockroach1", "cockroach2", "cockroach3", "BACKEND");

        // A draining node answers 503 with the reason. Neither opens new connections to it; HAProxy marks it down,
        // while dcp keeps the existing ones.
        healthB.HealthyPaths = [];
        await balancers.Haproxy.WaitForStatusAsync("psql/cockroach2", "DOWN");
        await balancers.Dcp.WaitForStatusAsync("psql/cockroach2", "DRAIN");
        await AssertSameTargetsAsync(balancers, 6, "aaaccc");

        await healthC.DisposeAsync();
        await WaitForStatesAsync(balancers, "cockroach1 UP L7OK", "cockroach3 DOWN L4CON");
        await AssertSameTargetsAsync(balancers, 3, "aaa");
    }

    [Fact]
    public async Task Imported_Patroni_checks_find_primary_and_standbys_like_HAProxy()
    {
        await using GreetingServer a = new("a"),
            b = new("b"),
            c = new("c");
        await using HealthEndpoint healthA = new("/primary"),
            healthB = new("/replica"),
            healthC = new("/replica");
        var servers = $$"""
                server node1 127.0.0.1:{{a.Port}} maxconn 100 check port {{healthA.Port}}
                server node2 127.0.0.1:{{b.Port}} maxconn 100 check port {{healthB.Port}}
                server node3 127.0.0.1:{{c.Port}} maxconn 100 check port {{healthC.Port}}
            """;
        await using var balancers = await BalancerPair.StartAsync(
            FormatPatroniConfig(servers),
            "primary",
            "standbys",
            "stats"
        );
        Assert.Equal(
            [
                "5: not imported: mode http",
                "17: not imported: method OPTIONS",
                "26: not imported: ver HTTP/1.1",
                "26: not imported: hdr Host postgres",
                "26: not imported: method OPTIONS",
                "28: not imported: stick-table type ip size 10k expire 1h",
                "29: not imported: stick on src",
                "33: not imported: backend forgotten",
            ],
            GetSkippedLines(balancers)
        );

        foreach (var balancer in balancers.Balancers)
        {
            await balancer.GetStatsAsync(rows =>
                rows["primary/node1"]["status"] == "UP"
                && rows["primary/node2"]["status"] == "DOWN"
                && rows["primary/node3"]["status"] == "DOWN"
                && rows["standbys/node1"]["status"] == "DOWN"
                && rows["standbys/node2"]["check_status"] == "L7OK"
                && rows["standbys/node3"]["check_status"] == "L7OK"
            );
            Assert.Equal(
                (balancer, "aaaa"),
                (balancer, await GreetingServer.ReadGreetingsAsync(balancer["primary"], 4))
            );
        }

        // A failover: sessions on the old primary are closed, and new ones go to the new primary.
        foreach (var balancer in balancers.Balancers)
        {
            (healthA.HealthyPaths, healthB.HealthyPaths) = (["/primary"], ["/replica"]);
            await balancer.GetStatsAsync(rows =>
                rows["primary/node1"]["status"] == "UP" && rows["primary/node2"]["status"] == "DOWN"
            );
            var (openSocket, name) = await GreetingServer.ReadGreetingAsync(balancer["primary"]);
            using (openSocket)
            {
                Assert.Equal('a', name);
                (healthA.HealthyPaths, healthB.HealthyPaths) = ([], ["/primary"]);
                Assert.Equal((balancer, "end"), (balancer, await SocketPair.ReadEventAsync(openSocket)));
            }

            await balancer.GetStatsAsync(rows =>
                rows["primary/node1"]["status"] == "DOWN" && rows["primary/node2"]["status"] == "UP"
            );
            Assert.Equal(
                (balancer, "bbb"),
                (balancer, await GreetingServer.ReadGreetingsAsync(balancer["primary"], 3))
            );
        }
    }

    private static string FormatPatroniConfig(string servers) =>
        $$"""
            global
                maxconn 1000
                stats socket /tmp/dcp-test-{stats} mode 600 level admin
            defaults unused
                mode http
            defaults databases
                log global
                mode tcp
                retries 2
                timeout client 30m
                timeout connect 4s
                timeout server 30m
                timeout check 10s
                default-server inter 2s fastinter 200 downinter 200 fall 3 rise 2 on-marked-down shutdown-sessions
            listen primary from databases
                bind 127.0.0.1:{primary} name writes
                option httpchk OPTIONS /primary
                http-check expect status 200
            {{servers}}
            listen standbys from databases
                bind 127.0.0.1:{standbys} name reads
                balance leastconn
                option httpchk
                http-check send meth OPTIONS uri /replica ver HTTP/1.1 hdr Host postgres
                http-check expect status 200
                stick-table type ip size 10k expire 1h
                stick on src
            {{servers}}
            backend forgotten
                server node4 127.0.0.1:1
            """;

    [Fact]
    public async Task PostgreSQL_is_checked_with_a_PROXY_header_and_a_backup_takes_over()
    {
        await using var ownServer = await PostgresServer.StartAsync();
        await using var balancers = await BalancerPair.StartAsync(
            $$"""
            global
                log stdout format raw daemon
                maxconn 500
            defaults
                mode tcp
                log global
                option tcplog
                option redispatch
                timeout connect 2s
                timeout client 60s
                timeout server 60s
                timeout check 10s
                option pgsql-check user postgres
            frontend outer
                bind 127.0.0.1:{outer}
                maxconn 50
                default_backend databases
            backend databases
                balance source
                hash-type consistent
                default-server inter 2s fastinter 200 downinter 200 fall 2 rise 1
                server through 127.0.0.1:{inner} send-proxy-v2 check
                server spare 127.0.0.1:{{postgres.Port}} check backup
            listen inner
                bind 127.0.0.1:{inner} accept-proxy
                server own 127.0.0.1:{{ownServer.Port}} check inter 2s fastinter 200 downinter 200 fall 2 rise 1
            """,
            "outer",
            "inner"
        );
        Assert.Empty(GetSkippedLines(balancers));

        await WaitForStatesAsync(balancers, "through UP L7OK", "spare UP L7OK");
        foreach (var balancer in balancers.Balancers)
            Assert.Equal((balancer, ownServer.Port), (balancer, await GetTargetPortAsync(balancer)));

        await ownServer.StopAsync();
        await WaitForStatesAsync(balancers, "through DOWN", "spare UP L7OK");
        foreach (var balancer in balancers.Balancers)
            Assert.Equal((balancer, postgres.Port), (balancer, await GetTargetPortAsync(balancer)));

        await ownServer.RestartAsync();
        await WaitForStatesAsync(balancers, "through UP L7OK");
        foreach (var balancer in balancers.Balancers)
            Assert.Equal((balancer, ownServer.Port), (balancer, await GetTargetPortAsync(balancer)));
    }

    private static async Task<int> GetTargetPortAsync(Balancer balancer)
    {
        await using var connection = await Connections.OpenAsync(balancer["outer"], "app", Users.Trust);
        return int.Parse(
            (await connection.ScalarAsync("select inet_server_port()"))!,
            System.Globalization.CultureInfo.InvariantCulture
        );
    }

    /// <summary>Returns the line number and subject of everything that the import skipped.</summary>
    private static string[] GetSkippedLines(BalancerPair balancers) =>
        [
            .. balancers
                .ImportResult.Error.Split('\n')
                .Where(line => line.Contains("not imported: ", StringComparison.Ordinal))
                .Select(line =>
                    line[(line.IndexOf(".cfg:", StringComparison.Ordinal) + 5)..]
                        .Replace("warning: ", "", StringComparison.Ordinal)
                        .Split(" (")[0]
                ),
        ];

    /// <summary>
    /// Waits until both balancers report the expected server states: name, status, and optionally the check's code.
    /// </summary>
    private static async Task WaitForStatesAsync(BalancerPair balancers, params string[] expected)
    {
        foreach (var balancer in balancers.Balancers)
        {
            await balancer.GetStatsAsync(rows =>
                expected.All(expectedState =>
                {
                    var words = expectedState.Split(' ');
                    var row = rows.Single(pair => pair.Key.EndsWith($"/{words[0]}", StringComparison.Ordinal)).Value;
                    return row["status"] == words[1] && (words.Length < 3 || row["check_status"] == words[2]);
                })
            );
        }
    }

    /// <summary>
    /// Opens connections that all stay open, and compares their sorted greetings.
    /// </summary>
    private static async Task AssertSameTargetsAsync(BalancerPair balancers, int clientCount, string expectedGreetings)
    {
        foreach (var balancer in balancers.Balancers)
        {
            // A connection that has just been closed is still counted for a moment.
            await balancer.GetStatsAsync(rows =>
                rows.All(row => row.Key.StartsWith("stat", StringComparison.Ordinal) || row.Value["scur"] == "0")
            );
            List<(Socket Socket, char Name)> openConnections = [];
            for (var i = 0; i < clientCount; i++)
                openConnections.Add(await GreetingServer.ReadGreetingAsync(balancer["in"]));
            openConnections.ForEach(connection => connection.Socket.Dispose());
            Assert.Equal(
                (balancer, expectedGreetings),
                (balancer, string.Concat(openConnections.Select(connection => connection.Name).Order()))
            );
        }
    }

    private static async Task AssertSameStatisticsAsync(BalancerPair balancers, params string[] servers)
    {
        var haproxyStats = await balancers.Haproxy.GetStatsAsync(HasNoOpenSessions);
        var dcpStats = await balancers.Dcp.GetStatsAsync(HasNoOpenSessions);
        foreach (var server in servers)
        {
            var haproxyRow = FindRow(haproxyStats, server);
            var dcpRow = FindRow(dcpStats, server);
            foreach (
                var column in server == "BACKEND"
                    ? s_comparedColumns
                    : [.. s_comparedColumns, .. s_comparedServerColumns]
            )
                Assert.True(
                    haproxyRow[column] == dcpRow[column],
                    $"{server}, {column}: HAProxy says '{haproxyRow[column]}', dcp '{dcpRow[column]}'"
                );
        }

        bool HasNoOpenSessions(IReadOnlyDictionary<string, IReadOnlyDictionary<string, string>> rows) =>
            servers.All(server => FindRow(rows, server)["scur"] == "0");
    }

    private static IReadOnlyDictionary<string, string> FindRow(
        IReadOnlyDictionary<string, IReadOnlyDictionary<string, string>> rows,
        string server
    ) =>
        rows.Single(pair =>
            pair.Key.EndsWith($"/{server}", StringComparison.Ordinal)
            && !pair.Key.StartsWith("stat", StringComparison.Ordinal)
        ).Value;
}
