using System.Globalization;
using Dcp.SystemTests.Support;
using Dcp.Wire;
using Npgsql;

namespace Dcp.SystemTests.Cluster;

/// <summary>
/// Features that span nodes, tested with real Corosync daemons: membership, cancel requests, commands for all nodes,
/// and shared limits.
/// </summary>
public sealed class ProcessGroupTests(PostgresFixture postgres)
{
    private const int ClusterLimit = 12;

    [Fact]
    public async Task Nodes_find_each_other_and_run_commands_for_the_whole_cluster()
    {
        await ClusterHosts.SkipIfUnsupportedAsync();
        var database = await postgres.CreateDatabaseAsync();
        await using var hosts = await ClusterHosts.StartAsync(2);
        await using var node1 = await StartAsync(hosts, 1, database);
        await using var node2 = await StartAsync(hosts, 2, database);
        await node1.WaitForConsoleAsync("SHOW NODES", nodes =>
            nodes.Contains("ha1|1|self", StringComparison.Ordinal)
            && nodes.Contains("ha2|2|member", StringComparison.Ordinal)
        );
        await node2.WaitForConsoleAsync("SHOW NODES", nodes =>
            nodes.Contains("ha2|2|self", StringComparison.Ordinal)
            && nodes.Contains("ha1|1|member", StringComparison.Ordinal)
        );

        await using var direct = await postgres.ConnectAsync();
        foreach (var protocol in (int[])[StartupCode.Protocol30, StartupCode.Protocol32])
        {
            using var client = await CancelKeyClient.LogInAsync(node1.EndPoint, database, protocol);
            await client.SendMessagesAsync(output => FrontendMessages.WriteQuery(output, "select pg_sleep(600)"));
            await node1.WaitForConsoleAsync("SHOW POOLS", pools =>
                pools.Contains($"{database}|{Users.Trust}|1|0|0|0|1|", StringComparison.Ordinal)
            );
            await direct.WaitUntilSleepingAsync(database);
            await client.CancelAsync(node2.EndPoint);
            await client.ReadUntilReadyAsync();
            Assert.Equal("57014", client.SqlState);
        }

        var pauseResult = await node1.ConsoleAsync($"PAUSE {database} CLUSTER");
        Assert.Equal("ha1|PAUSE\nha2|PAUSE\n", pauseResult.Output);
        await node2.WaitForLogAsync($"PAUSE '{database}' command issued");
        var unknownResume = await node2.ConsoleAsync("RESUME nonesuch CLUSTER");
        Assert.Contains(
            "RESUME failed on 2 of 2 nodes: ha1: no such database: nonesuch; ha2: no such database: nonesuch",
            unknownResume.Error,
            StringComparison.Ordinal
        );
        Assert.Equal("ha1|RESUME\nha2|RESUME\n", (await node2.ConsoleAsync($"RESUME {database} CLUSTER")).Output);
        await using (var resumedClient = await node2.ConnectAsync(database))
            Assert.Equal("1", await resumedClient.ScalarAsync("select 1"));
        Assert.Equal("ha1|RELOAD\nha2|RELOAD\n", (await node2.ConsoleAsync("RELOAD CLUSTER;")).Output);

        await node2.KillAsync();
        await node1.WaitForConsoleAsync("SHOW NODES", nodes =>
            nodes.Contains("ha2|2|absent", StringComparison.Ordinal)
        );
        var partialReload = await node1.ConsoleAsync("RELOAD CLUSTER");
        Assert.Contains(
            "RELOAD failed on 1 of 2 nodes: ha2: not reachable",
            partialReload.Error,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_switchover_without_a_console_pauses_all_nodes_or_none()
    {
        await ClusterHosts.SkipIfUnsupportedAsync();
        var (blue, green) = (await postgres.CreateDatabaseAsync(), await postgres.CreateDatabaseAsync());
        var entry = $"host={postgres.Server.SocketDirectory} port={postgres.Port} dbname=";
        await using var hosts = await ClusterHosts.StartAsync(2);
        await using var node1 = await StartAsync(hosts, 1, "app", entry + blue);
        await using var node2 = await StartAsync(hosts, 2, "app", entry + blue);
        await node1.WaitForConsoleAsync("SHOW NODES", nodes =>
            nodes.Contains("ha2|2|member", StringComparison.Ordinal)
        );
        string[] files = [.. new[] { node1, node2 }.Select(node => Path.Combine(node.Directory, "pooler.ini"))];
        string[] switchover =
        [
            "switchover",
            "app",
            "--config",
            files[0],
            "--pause-timeout",
            "2",
            "--",
            "sed",
            "-i",
            $"s/{blue}/{green}/",
            .. files,
        ];
        await using var first = await node1.ConnectAsync("app");
        await using var second = await node2.ConnectAsync("app");

        await second.ExecuteAsync("begin; select 1");
        Assert.Contains(
            "ha2: PAUSE timed out",
            (await DcpProcess.RunAsync(switchover)).Error,
            StringComparison.Ordinal
        );
        await second.ExecuteAsync("commit");
        Assert.Equal(blue, await first.ScalarAsync("select current_database()"));

        Assert.Contains(
            "on 2 instances",
            (await DcpProcess.RunAsync(switchover)).EnsureSuccess().Output,
            StringComparison.Ordinal
        );
        Assert.Equal(green, await first.ScalarAsync("select current_database()"));
        Assert.Equal(green, await second.ScalarAsync("select current_database()"));
    }

    [Fact]
    public async Task A_cluster_wide_limit_is_shared_by_demand_and_never_exceeded()
    {
        await ClusterHosts.SkipIfUnsupportedAsync();
        var database = await postgres.CreateDatabaseAsync();
        await using var hosts = await ClusterHosts.StartAsync(3);
        var entryOptions =
            $"host={postgres.Server.SocketDirectory} port={postgres.Port} max_db_connections={ClusterLimit} pool_size=50 scope=cluster";
        List<ClusterPooler> nodes = [];
        await using var monitor = await ConnectionMonitor.StartAsync(postgres, database);
        try
        {
            for (var node = 1; node <= 3; node++)
                nodes.Add(await StartAsync(hosts, node, database, entryOptions));

            // Each node is guaranteed 2 of the 12 connections. Only the first node has load.
            await using BackgroundLoad firstLoad = new(nodes[0], database, ClusterLimit);
            await WaitForBudgetAsync(nodes[0], $"database {database}|ha1|12|2|6|8|8|12|shared");

            // The limit is divided fairly if another node needs as much.
            await using BackgroundLoad secondLoad = new(nodes[1], database, ClusterLimit);
            await WaitForBudgetAsync(nodes[1], $"database {database}|ha2|12|2|3|5|5|12|shared");
            await WaitForBudgetAsync(nodes[0], $"database {database}|ha1|12|2|3|5|5|12|shared");

            // A partitioned node falls back to its guaranteed share. The others do not get the rest of its share, which
            // may be in use.
            await hosts.SetLinkAsync(1, up: false);
            await WaitForBudgetAsync(nodes[0], $"database {database}|ha1|12|2|0|2|2|12|no quorum");
            await WaitForBudgetAsync(nodes[1], $"database {database}|ha1|12|2|3|5||");
            await hosts.SetLinkAsync(1, up: true);
            await WaitForBudgetAsync(nodes[0], $"database {database}|ha1|12|2|3|5|5|12|shared");

            // A crash leaves its part in doubt until the node is back.
            await nodes[0].KillAsync();
            await firstLoad.DisposeAsync();
            await nodes[1]
                .WaitForConsoleAsync("SHOW BUDGET", budget =>
                    budget.Contains("|ha1|12|2|3|5|||in doubt", StringComparison.Ordinal)
                );
            nodes[0] = await StartAsync(hosts, 1, database, entryOptions);
            await WaitForBudgetAsync(nodes[1], $"database {database}|ha2|12|2|6|8|8|12|shared");

            // A node without its corosync continues with its guaranteed part, and rejoins by itself.
            await hosts.StopCorosyncAsync(2);
            await WaitForBudgetAsync(nodes[1], $"database {database}|(this node)|12|2|0|2|2|12|alone");
            await nodes[1]
                .WaitForConsoleAsync("SHOW NODES", rows =>
                    rows.Contains("corosync is not running", StringComparison.Ordinal)
                );
            await hosts.StartCorosyncAsync(2);
            await WaitForBudgetAsync(nodes[1], $"database {database}|ha2|12|2|6|8|8|12|shared");
        }
        finally
        {
            foreach (var node in nodes)
                await node.DisposeAsync();
        }

        Assert.InRange(await monitor.GetPeakAsync(atLeast: 8), 8, ClusterLimit);
    }

    [Theory]
    [InlineData("max_db_connections=12 pool_size=50")]
    [InlineData("pool_size=12")]
    public async Task An_old_process_keeps_only_the_share_that_its_clients_use(string limit)
    {
        await ClusterHosts.SkipIfUnsupportedAsync();
        var database = await postgres.CreateDatabaseAsync();
        var entry = $"host={postgres.Server.SocketDirectory} port={postgres.Port} {limit} scope=cluster";
        await using var hosts = await ClusterHosts.StartAsync(2);
        await using var node1 = await StartAsync(hosts, 1, database, entry);
        await using var node2 = await StartAsync(hosts, 2, database, entry);
        await using var listener = await node1.ConnectAsync(database);
        await listener.ExecuteAsync("listen news");
        var pinned = await Task.WhenAll(Enumerable.Range(0, 6).Select(_ => node1.ConnectAsync(database)));
        await Task.WhenAll(pinned.Select(client => client.ExecuteAsync("create temp table work ()")));

        await using var successor = await node1.RestartOnlineAsync();
        await node2.WaitForConsoleAsync("SHOW NODES", nodes =>
            nodes.Contains($"ha1|1|member|{successor.Pid}|", StringComparison.Ordinal)
        );
        await using BackgroundLoad load = new(node2, database, ClusterLimit);

        // The old process has seven connections, which is more than its node's fair share.
        await WaitForBudgetAsync(node2, "|ha2|12|3|2|5|5|12|shared");
        await using (var newClient = await node1.ConnectAsync(database))
            Assert.Equal("2", await newClient.ScalarAsync("select 1 + 1"));
        foreach (var client in pinned)
            await client.DisposeAsync();
        await WaitForBudgetAsync(node2, "|ha2|12|3|6|9|9|12|shared");
        await listener.ExecuteAsync("notify news");
    }

    [Fact]
    public async Task Cancel_requests_cross_nodes_while_an_old_process_remains()
    {
        await ClusterHosts.SkipIfUnsupportedAsync();
        var database = await postgres.CreateDatabaseAsync();
        await using var hosts = await ClusterHosts.StartAsync(2);
        await using var node1 = await StartAsync(hosts, 1, database);
        await using var node2 = await StartAsync(hosts, 2, database);
        await using var direct = await postgres.ConnectAsync();
        using var oldClient = await CancelKeyClient.LogInAsync(node1.EndPoint, database);
        using var otherClient = await CancelKeyClient.LogInAsync(node2.EndPoint, database);
        await oldClient.SendMessagesAsync(output => FrontendMessages.WriteQuery(output, "create temp table work ()"));
        await oldClient.ReadUntilReadyAsync();

        await using var successor = await node1.RestartOnlineAsync();

        foreach (var (client, through) in new[] { (oldClient, node2), (otherClient, node1) })
        {
            await through.WaitForConsoleAsync("SHOW NODES", nodes =>
                nodes.Contains($"|{successor.Pid}|", StringComparison.Ordinal)
                && nodes.Contains("member", StringComparison.Ordinal)
            );
            await client.SendMessagesAsync(output => FrontendMessages.WriteQuery(output, "select pg_sleep(600)"));
            await direct.WaitUntilSleepingAsync(database);
            await client.CancelAsync(through.EndPoint);
            await client.ReadUntilReadyAsync();
            Assert.Equal("57014", client.SqlState);
        }
    }

    [Fact]
    public async Task A_limit_for_a_database_server_applies_to_all_nodes_and_databases_together()
    {
        await ClusterHosts.SkipIfUnsupportedAsync();
        string[] databases = [await postgres.CreateDatabaseAsync(), await postgres.CreateDatabaseAsync()];
        PoolerConfig config = new();
        foreach (var database in databases)
            config.Databases[database] = $"host={postgres.Server.SocketDirectory} port={postgres.Port} pool_size=50";
        config.Settings["max_host_connections"] = $"{ClusterLimit}";
        config.Settings["limit_scope"] = "cluster";
        await using var hosts = await ClusterHosts.StartAsync(2);
        await using var monitor = await ConnectionMonitor.StartAsync(postgres, databases);
        await using var node1 = await ClusterPooler.StartAsync(hosts, 1, config, hosts.ClusterSection);
        await using var node2 = await ClusterPooler.StartAsync(hosts, 2, config, hosts.ClusterSection);
        await using BackgroundLoad firstLoad = new(node1, databases[0], ClusterLimit);
        await using BackgroundLoad secondLoad = new(node2, databases[1], ClusterLimit);

        // The node whose load begins first has a larger share for a moment, and later closes only the connections above
        // its new share.
        foreach (var (node, name) in ((ClusterPooler, string)[])[(node1, "ha1"), (node2, "ha2")])
        {
            await node.WaitForConsoleAsync("SHOW BUDGET", budget =>
                budget.Contains($"|{name}|12|3|3|6|", StringComparison.Ordinal)
            );
            (await node.ConsoleAsync("RECONNECT")).EnsureSuccess();
        }

        // 3 of 12 are guaranteed to each node, and the rest is divided fairly. Each node keeps one for its other
        // database, and counts it as demand.
        await node1.WaitForConsoleAsync("SHOW BUDGET", budget =>
            budget.Contains("|ha1|12|3|3|6|5|13|shared", StringComparison.Ordinal)
        );
        await node2.WaitForConsoleAsync("SHOW BUDGET", budget =>
            budget.Contains("|ha2|12|3|3|6|5|13|shared", StringComparison.Ordinal)
        );

        Assert.InRange(await monitor.GetPeakAsync(atLeast: 8), 8, ClusterLimit);
    }

    [Fact]
    public async Task A_reload_adds_and_removes_nodes()
    {
        await ClusterHosts.SkipIfUnsupportedAsync();
        var database = await postgres.CreateDatabaseAsync();
        await using var hosts = await ClusterHosts.StartAsync(3);
        var entryOptions =
            $"host={postgres.Server.SocketDirectory} port={postgres.Port} max_db_connections={ClusterLimit} pool_size=50 scope=cluster";
        var threeNodeSection = hosts.ClusterSection;
        var twoNodeSection = threeNodeSection.Replace(
            $"\nnode ha3 = {ClusterHosts.GetAddress(3)}",
            "",
            StringComparison.Ordinal
        );
        await using var node1 = await StartAsync(hosts, 1, database, entryOptions, twoNodeSection);
        await using var node2 = await StartAsync(hosts, 2, database, entryOptions, twoNodeSection);
        await using BackgroundLoad load = new(node1, database, ClusterLimit);
        await WaitForShareAsync(9);

        await ReloadAsync(threeNodeSection, node1, node2);
        foreach (var node in (ClusterPooler[])[node1, node2])
            await node.WaitForConsoleAsync("SHOW NODES", nodes =>
                nodes.Contains("ha3|3|absent", StringComparison.Ordinal)
            );
        await using var node3 = await StartAsync(hosts, 3, database, entryOptions, threeNodeSection);
        // The third node can report the second as off only if it has seen it as a member.
        await node3.WaitForConsoleAsync("SHOW BUDGET", budget => budget.Contains("|shared", StringComparison.Ordinal));
        await WaitForShareAsync(8);

        // A removed node keeps its number, but no connections are reserved for it.
        Signals.Send(node2.Pid, Signals.Int);
        await node1.WaitForConsoleAsync("SHOW NODES", nodes => nodes.Contains("ha2|2|off", StringComparison.Ordinal));
        await ReloadAsync(
            threeNodeSection.Replace(ClusterHosts.GetAddress(2), "none", StringComparison.Ordinal),
            node1,
            node3
        );
        await WaitForShareAsync(9);

        // Each node applies its new list on the cluster's own thread, after RELOAD has returned.
        foreach (var node in (ClusterPooler[])[node1, node3])
            await node.WaitForConsoleAsync("SHOW NODES", nodes =>
                nodes.Contains("ha3", StringComparison.Ordinal) && !nodes.Contains("ha2", StringComparison.Ordinal)
            );

        async Task ReloadAsync(string section, params ClusterPooler[] nodes)
        {
            foreach (var node in nodes)
                await node.RewriteAsync(CreateConfig(database, entryOptions), section);
            foreach (var node in nodes)
                (await node.ConsoleAsync("RELOAD")).EnsureSuccess();
        }

        Task WaitForShareAsync(int limit) =>
            node1.WaitForConsoleAsync("SHOW BUDGET", budget =>
                budget.Contains($"|{limit}|{limit}|12|shared", StringComparison.Ordinal)
            );
    }

    [Fact]
    public async Task Without_corosync_a_node_keeps_its_guaranteed_share()
    {
        var database = await postgres.CreateDatabaseAsync();
        const string section =
            "[cluster]\nname = test\nnode ha1 = 10.99.0.1\nnode ha2 = 10.99.0.2\nnode ha3 = 10.99.0.3";
        await using var node = await ClusterPooler.StartAsync(
            null,
            1,
            CreateConfig(
                database,
                $"host={postgres.Server.SocketDirectory} port={postgres.Port} pool_size={ClusterLimit} scope=cluster"
            ),
            section
        );
        await using BackgroundLoad load = new(node, database, ClusterLimit);

        await node.WaitForConsoleAsync("SHOW BUDGET", budget =>
            budget.Contains($"pool {database}/{Users.Trust}|(this node)|12|2|0|2|2|12|alone", StringComparison.Ordinal)
        );
        await node.WaitForConsoleAsync("SHOW NODES", rows => rows.Contains("ha1|1|unknown|", StringComparison.Ordinal));
        await node.WaitForLogAsync("this node continues alone");
    }

    private Task<ClusterPooler> StartAsync(
        ClusterHosts hosts,
        int node,
        string database,
        string? entryOptions = null,
        string? section = null
    ) =>
        ClusterPooler.StartAsync(
            hosts,
            node,
            CreateConfig(database, entryOptions ?? $"host={postgres.Server.SocketDirectory} port={postgres.Port}"),
            section ?? hosts.ClusterSection
        );

    private static PoolerConfig CreateConfig(string database, string entryOptions)
    {
        PoolerConfig config = new();
        config.Databases[database] = entryOptions;
        config.Settings["max_client_conn"] = "500";
        return config;
    }

    /// <summary>Clients that run short transactions all the time.</summary>
    private sealed class BackgroundLoad : IAsyncDisposable
    {
        private readonly CancellationTokenSource _stopSource = new();
        private readonly Task[] _clients;

        internal BackgroundLoad(ClusterPooler node, string database, int clients) =>
            _clients = [.. Enumerable.Range(0, clients).Select(_ => RunAsync(node, database, _stopSource.Token))];

        public async ValueTask DisposeAsync()
        {
            if (!_stopSource.IsCancellationRequested)
                await _stopSource.CancelAsync();
            await Task.WhenAll(_clients);
        }

        private static async Task RunAsync(ClusterPooler node, string database, CancellationToken stopToken)
        {
            while (!stopToken.IsCancellationRequested)
            {
                try
                {
                    await using var connection = await node.ConnectAsync(database);
                    while (!stopToken.IsCancellationRequested)
                        await connection.ScalarAsync("select pg_sleep(0.2)");
                }
                catch (Exception exception)
                    when (exception is NpgsqlException or System.Net.Sockets.SocketException or IOException)
                {
                    await Delay.PaceAsync(100);
                }
            }
        }
    }

    /// <summary>Counts the databases' connections, all the time.</summary>
    private sealed class ConnectionMonitor : IAsyncDisposable
    {
        private readonly CancellationTokenSource _stopSource = new();
        private readonly NpgsqlConnection _connection;
        private readonly string _databaseList;
        private readonly Task<int> _peakCountTask;
        private int _peak;

        private ConnectionMonitor(NpgsqlConnection connection, string databases)
        {
            (_connection, _databaseList) = (connection, databases);
            _peakCountTask = TrackPeakAsync();
        }

        internal static async Task<ConnectionMonitor> StartAsync(PostgresFixture postgres, params string[] databases) =>
            new(await postgres.ConnectAsync("postgres", Users.Admin), string.Join(',', databases));

        /// <summary>Waits for the lower bound, because a pool counts a server before the database lists it.</summary>
        internal async Task<int> GetPeakAsync(int atLeast)
        {
            await Eventually.TrueAsync(() => Volatile.Read(ref _peak) >= atLeast, () => $"The peak is {_peak}.");
            await _stopSource.CancelAsync();
            return await _peakCountTask;
        }

        public async ValueTask DisposeAsync()
        {
            if (!_stopSource.IsCancellationRequested)
                await _stopSource.CancelAsync();
            await _peakCountTask;
            await _connection.DisposeAsync();
        }

        private async Task<int> TrackPeakAsync()
        {
            while (true)
            {
                // The last count starts after the stop request, so it includes all connections open at that moment.
                var isLast = _stopSource.IsCancellationRequested;
                // PostgreSQL still lists an exiting backend that dcp has closed, so the lower of two counts is used.
                _peak = Math.Max(_peak, Math.Min(await CountOnceAsync(), await CountOnceAsync()));
                if (isLast)
                    return _peak;
            }
        }

        /// <summary>The admission probe uses the first listed user, and is outside the limits.</summary>
        private async Task<int> CountOnceAsync()
        {
            var count = await _connection.ScalarAsync(
                $"select count(*) from pg_stat_activity where datname = any('{{{_databaseList}}}') and backend_type = 'client backend'"
                    + $" and usename <> '{Users.Md5}'"
            );
            await Delay.PaceAsync(20);
            return int.Parse(count!, CultureInfo.InvariantCulture);
        }
    }

    private static async Task WaitForBudgetAsync(ClusterPooler node, string row) =>
        await node.WaitForConsoleAsync("SHOW BUDGET", budget => budget.Contains(row, StringComparison.Ordinal));
}
