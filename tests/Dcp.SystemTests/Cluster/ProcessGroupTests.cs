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
        await ClusterHosts.SkipIfImpossibleAsync();
        var database = await postgres.CreateDatabaseAsync();
        await using var hosts = await ClusterHosts.StartAsync(2);
        await using var one = await StartAsync(hosts, 1, database);
        await using var two = await StartAsync(hosts, 2, database);
        await one.WaitForConsoleAsync("SHOW NODES", nodes =>
            nodes.Contains("ha1|1|self", StringComparison.Ordinal)
            && nodes.Contains("ha2|2|member", StringComparison.Ordinal)
        );
        await two.WaitForConsoleAsync("SHOW NODES", nodes =>
            nodes.Contains("ha2|2|self", StringComparison.Ordinal)
            && nodes.Contains("ha1|1|member", StringComparison.Ordinal)
        );

        await using var direct = await postgres.ConnectAsync();
        foreach (var protocol in (int[])[StartupCode.Protocol30, StartupCode.Protocol32])
        {
            using var client = await CancelKeyClient.LogInAsync(one.EndPoint, database, protocol);
            await client.SendMessagesAsync(output => FrontendMessages.WriteQuery(output, "select pg_sleep(600)"));
            await one.WaitForConsoleAsync("SHOW POOLS", pools =>
                pools.Contains($"{database}|{Users.Trust}|1|0|0|0|1|", StringComparison.Ordinal)
            );
            await direct.WaitUntilSleepingAsync(database);
            await client.CancelAsync(two.EndPoint);
            await client.ReadUntilReadyAsync();
            Assert.Equal("57014", client.SqlState);
        }

        var paused = await one.ConsoleAsync($"PAUSE {database} CLUSTER");
        Assert.Equal("ha1|PAUSE\nha2|PAUSE\n", paused.Output);
        await two.WaitForLogAsync($"PAUSE '{database}' command issued");
        var unknownResume = await two.ConsoleAsync("RESUME nonesuch CLUSTER");
        Assert.Contains(
            "RESUME failed on 2 of 2 nodes: ha1: no such database: nonesuch; ha2: no such database: nonesuch",
            unknownResume.Error,
            StringComparison.Ordinal
        );
        Assert.Equal("ha1|RESUME\nha2|RESUME\n", (await two.ConsoleAsync($"RESUME {database} CLUSTER")).Output);
        await using (var resumed = await two.ConnectAsync(database))
            Assert.Equal("1", await resumed.ScalarAsync("select 1"));
        Assert.Equal("ha1|RELOAD\nha2|RELOAD\n", (await two.ConsoleAsync("RELOAD CLUSTER;")).Output);

        await two.KillAsync();
        await one.WaitForConsoleAsync("SHOW NODES", nodes => nodes.Contains("ha2|2|absent", StringComparison.Ordinal));
        var partialReload = await one.ConsoleAsync("RELOAD CLUSTER");
        Assert.Contains(
            "RELOAD failed on 1 of 2 nodes: ha2: not reachable",
            partialReload.Error,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_limit_of_all_nodes_goes_where_it_is_needed_and_is_never_exceeded()
    {
        await ClusterHosts.SkipIfImpossibleAsync();
        var database = await postgres.CreateDatabaseAsync();
        await using var hosts = await ClusterHosts.StartAsync(3);
        var entry =
            $"host={postgres.Server.SocketDirectory} port={postgres.Port} max_db_connections={ClusterLimit} pool_size=50 scope=cluster";
        List<ClusterPooler> nodes = [];
        await using var monitor = await ConnectionMonitor.StartAsync(postgres, database);
        try
        {
            for (var node = 1; node <= 3; node++)
                nodes.Add(await StartAsync(hosts, node, database, entry));

            // Each node is guaranteed 2 of the 12 connections. Only the first node has load.
            await using BackgroundLoad first = new(nodes[0], database, ClusterLimit);
            await WaitForBudgetAsync(nodes[0], $"database {database}|ha1|12|2|6|8|8|12|shared");

            // The limit is divided fairly if another node needs as much.
            await using BackgroundLoad second = new(nodes[1], database, ClusterLimit);
            await WaitForBudgetAsync(nodes[1], $"database {database}|ha2|12|2|3|5|5|12|shared");
            await WaitForBudgetAsync(nodes[0], $"database {database}|ha1|12|2|3|5|5|12|shared");

            // A node that is cut off has its guaranteed part. The others do not get it, because it may be in use.
            await hosts.SetLinkAsync(1, up: false);
            await WaitForBudgetAsync(nodes[0], $"database {database}|ha1|12|2|0|2|2|12|no quorum");
            await WaitForBudgetAsync(nodes[1], $"database {database}|ha1|12|2|3|5||");
            await hosts.SetLinkAsync(1, up: true);
            await WaitForBudgetAsync(nodes[0], $"database {database}|ha1|12|2|3|5|5|12|shared");

            // A crash leaves its part in doubt until the node is back.
            await nodes[0].KillAsync();
            await first.DisposeAsync();
            await nodes[1]
                .WaitForConsoleAsync("SHOW BUDGET", budget =>
                    budget.Contains("|ha1|12|2|3|5|||in doubt", StringComparison.Ordinal)
                );
            nodes[0] = await StartAsync(hosts, 1, database, entry);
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

        Assert.InRange(await monitor.GetPeakAsync(), 8, ClusterLimit);
    }

    [Fact]
    public async Task A_limit_for_a_database_server_applies_to_all_nodes_and_databases_together()
    {
        await ClusterHosts.SkipIfImpossibleAsync();
        string[] databases = [await postgres.CreateDatabaseAsync(), await postgres.CreateDatabaseAsync()];
        PoolerConfig config = new();
        foreach (var database in databases)
            config.Databases[database] = $"host={postgres.Server.SocketDirectory} port={postgres.Port} pool_size=50";
        config.Settings["max_host_connections"] = $"{ClusterLimit}";
        config.Settings["limit_scope"] = "cluster";
        await using var hosts = await ClusterHosts.StartAsync(2);
        await using var monitor = await ConnectionMonitor.StartAsync(postgres, databases);
        await using var one = await ClusterPooler.StartAsync(hosts, 1, config, hosts.ClusterSection);
        await using var two = await ClusterPooler.StartAsync(hosts, 2, config, hosts.ClusterSection);
        await using BackgroundLoad first = new(one, databases[0], ClusterLimit);
        await using BackgroundLoad second = new(two, databases[1], ClusterLimit);

        // The node whose load begins first has a larger share for a moment, and later closes only the connections above
        // its new share.
        foreach (var (node, name) in ((ClusterPooler, string)[])[(one, "ha1"), (two, "ha2")])
        {
            await node.WaitForConsoleAsync("SHOW BUDGET", budget =>
                budget.Contains($"|{name}|12|3|3|6|", StringComparison.Ordinal)
            );
            (await node.ConsoleAsync("RECONNECT")).EnsureSuccess();
        }

        // 3 of 12 are guaranteed to each node, and the rest is divided fairly. Each node keeps one for its other
        // database.
        await one.WaitForConsoleAsync("SHOW BUDGET", budget =>
            budget.Contains("|ha1|12|3|3|6|5|12|shared", StringComparison.Ordinal)
        );
        await two.WaitForConsoleAsync("SHOW BUDGET", budget =>
            budget.Contains("|ha2|12|3|3|6|5|12|shared", StringComparison.Ordinal)
        );

        Assert.InRange(await monitor.GetPeakAsync(), 8, ClusterLimit);
    }

    [Fact]
    public async Task A_reload_adds_and_removes_nodes()
    {
        await ClusterHosts.SkipIfImpossibleAsync();
        var database = await postgres.CreateDatabaseAsync();
        await using var hosts = await ClusterHosts.StartAsync(3);
        var entry =
            $"host={postgres.Server.SocketDirectory} port={postgres.Port} max_db_connections={ClusterLimit} pool_size=50 scope=cluster";
        var threeNodes = hosts.ClusterSection;
        var twoNodes = threeNodes.Replace($"\nnode ha3 = {ClusterHosts.GetAddress(3)}", "", StringComparison.Ordinal);
        await using var first = await StartAsync(hosts, 1, database, entry, twoNodes);
        await using var second = await StartAsync(hosts, 2, database, entry, twoNodes);
        await using BackgroundLoad load = new(first, database, ClusterLimit);
        await WaitForShareAsync(9);

        await ReloadAsync(threeNodes, first, second);
        foreach (var node in (ClusterPooler[])[first, second])
            await node.WaitForConsoleAsync("SHOW NODES", nodes =>
                nodes.Contains("ha3|3|absent", StringComparison.Ordinal)
            );
        await using var third = await StartAsync(hosts, 3, database, entry, threeNodes);
        // Only a node that has met the second one can later say that it is off.
        await third.WaitForConsoleAsync("SHOW BUDGET", budget => budget.Contains("|shared", StringComparison.Ordinal));
        await WaitForShareAsync(8);

        // A removed node keeps its number, but no connections are reserved for it.
        Signals.Send(second.Pid, Signals.Int);
        await first.WaitForConsoleAsync("SHOW NODES", nodes => nodes.Contains("ha2|2|off", StringComparison.Ordinal));
        await ReloadAsync(
            threeNodes.Replace(ClusterHosts.GetAddress(2), "none", StringComparison.Ordinal),
            first,
            third
        );
        await WaitForShareAsync(9);
        foreach (var node in (ClusterPooler[])[first, third])
            Assert.DoesNotContain("ha2", (await node.ConsoleAsync("SHOW NODES")).Output, StringComparison.Ordinal);

        async Task ReloadAsync(string section, params ClusterPooler[] nodes)
        {
            foreach (var node in nodes)
                await node.RewriteAsync(CreateConfig(database, entry), section);
            foreach (var node in nodes)
                (await node.ConsoleAsync("RELOAD")).EnsureSuccess();
        }

        Task WaitForShareAsync(int limit) =>
            first.WaitForConsoleAsync("SHOW BUDGET", budget =>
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
        string? entry = null,
        string? section = null
    ) =>
        ClusterPooler.StartAsync(
            hosts,
            node,
            CreateConfig(database, entry ?? $"host={postgres.Server.SocketDirectory} port={postgres.Port}"),
            section ?? hosts.ClusterSection
        );

    private static PoolerConfig CreateConfig(string database, string entry)
    {
        PoolerConfig config = new();
        config.Databases[database] = entry;
        config.Settings["max_client_conn"] = "500";
        return config;
    }

    /// <summary>Clients that run short transactions all the time.</summary>
    private sealed class BackgroundLoad : IAsyncDisposable
    {
        private readonly CancellationTokenSource _stop = new();
        private readonly Task[] _clients;

        internal BackgroundLoad(ClusterPooler node, string database, int clients) =>
            _clients = [.. Enumerable.Range(0, clients).Select(_ => RunAsync(node, database, _stop.Token))];

        public async ValueTask DisposeAsync()
        {
            if (!_stop.IsCancellationRequested)
                await _stop.CancelAsync();
            await Task.WhenAll(_clients);
        }

        private static async Task RunAsync(ClusterPooler node, string database, CancellationToken stop)
        {
            while (!stop.IsCancellationRequested)
            {
                try
                {
                    await using var connection = await node.ConnectAsync(database);
                    while (!stop.IsCancellationRequested)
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
        private readonly CancellationTokenSource _stop = new();
        private readonly NpgsqlConnection _connection;
        private readonly string _databases;
        private readonly Task<int> _peak;

        private ConnectionMonitor(NpgsqlConnection connection, string databases)
        {
            (_connection, _databases) = (connection, databases);
            _peak = CountAsync();
        }

        internal static async Task<ConnectionMonitor> StartAsync(PostgresFixture postgres, params string[] databases) =>
            new(await postgres.ConnectAsync("postgres", Users.Admin), string.Join(',', databases));

        internal async Task<int> GetPeakAsync()
        {
            await _stop.CancelAsync();
            return await _peak;
        }

        public async ValueTask DisposeAsync()
        {
            if (!_stop.IsCancellationRequested)
                await _stop.CancelAsync();
            await _peak;
            await _connection.DisposeAsync();
        }

        private async Task<int> CountAsync()
        {
            var max = 0;
            while (true)
            {
                // The last count begins after the end, so that it has all connections of that moment.
                var isLast = _stop.IsCancellationRequested;
                // PostgreSQL still lists an exiting backend that dcp has closed, so the lower of two counts is used.
                max = Math.Max(max, Math.Min(await CountOnceAsync(), await CountOnceAsync()));
                if (isLast)
                    return max;
            }
        }

        private async Task<int> CountOnceAsync()
        {
            var count = await _connection.ScalarAsync(
                $"select count(*) from pg_stat_activity where datname = any('{{{_databases}}}') and backend_type = 'client backend'"
            );
            await Delay.PaceAsync(20);
            return int.Parse(count!, CultureInfo.InvariantCulture);
        }
    }

    private static async Task WaitForBudgetAsync(ClusterPooler node, string row) =>
        await node.WaitForConsoleAsync("SHOW BUDGET", budget => budget.Contains(row, StringComparison.Ordinal));
}
