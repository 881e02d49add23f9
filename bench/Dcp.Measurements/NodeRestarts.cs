using System.Globalization;
using Dcp.SystemTests.Cockroach;
using Dcp.SystemTests.Cockroach.Fake;
using Dcp.SystemTests.Support;

namespace Dcp.Measurements;

/// <summary>
/// Measures client errors during a rolling restart and after a node dies, and the time until connections are balanced
/// again, for dcp and PgBouncer. Uses the system tests' fake cluster, not a real CockroachDB. xUnit only runs the
/// cases: they print results and assert nothing.
/// </summary>
public sealed class NodeRestarts(ITestOutputHelper output)
{
    private const int Nodes = 3;
    private const int PoolSize = 60;
    private const int Clients = 120;

    /// <summary>
    /// The largest difference in connections between nodes that counts as balanced, relative to the busiest node.
    /// </summary>
    private const double BalanceTolerance = 0.2;

    private const int Rounds = 5;

    /// <summary>Pairs of (isDcp, round). PgBouncer runs only one round.</summary>
    public static TheoryData<bool, int> Runs { get; } =
    [.. Enumerable.Range(1, Rounds).Select(round => (true, round)), (false, 1)];

    [Theory]
    [MemberData(nameof(Runs))]
    public Task Rolling_restart_as_CockroachDB_advises(bool isDcp, int round) =>
        RunRollingRestartAsync(isDcp, 8, round);

    [Theory]
    [MemberData(nameof(Runs))]
    public Task Rolling_restart_without_an_announcement(bool isDcp, int round) =>
        RunRollingRestartAsync(isDcp, 0, round);

    /// <summary>Each client has its own session, which dcp migrates and PgBouncer loses.</summary>
    [Theory]
    [InlineData(true, 1)]
    [InlineData(true, 2)]
    [InlineData(true, 3)]
    [InlineData(false, 1)]
    public Task Rolling_restart_in_session_pooling(bool isDcp, int round) =>
        RunRollingRestartAsync(isDcp, 8, round, "session");

    /// <summary>Adds a third node to a cluster of two under load.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public async Task A_node_joins(int round)
    {
        await using var postgres = await PostgresServer.StartAsync();
        using FakeCluster cluster = new(postgres.Port, new FakeClusterOptions { NodeCount = 2 });
        PoolerConfig config = new();
        config.Databases["app"] =
            $"{cluster.EntryOptions} node_list=cluster node_list_inter=1s check_user={Users.Trust} "
            + $"pool_size={PoolSize} min_pool_size={PoolSize}";
        config.Settings["max_client_conn"] = "1000";
        await FakeGossipNodes.PublishAsync(postgres, "app", cluster);
        await using var pooler = await DcpProcess.StartAsync(config);
        await using var load = await TransactionLoad.StartAsync(pooler, Clients);
        await WaitUntilBalancedAsync(cluster);
        cluster.AddNode();
        await FakeGossipNodes.PublishAsync(postgres, "app", cluster);
        var timeToBalance = await WaitUntilBalancedAsync(cluster);
        await load.StopAsync();
        output.WriteLine($"node joined: round {round}: {FormatStats(load)}; even after {timeToBalance}");
    }

    private async Task RunRollingRestartAsync(
        bool isDcp,
        int initialWaitSeconds,
        int round,
        string mode = "transaction"
    )
    {
        await using var postgres = await PostgresServer.StartAsync();
        using FakeCluster cluster = new(
            postgres.Port,
            new FakeClusterOptions { NodeCount = Nodes, InitialWait = TimeSpan.FromSeconds(initialWaitSeconds) }
        );
        await using var pooler = await StartAsync(cluster, isDcp, mode);
        await using var load = await TransactionLoad.StartAsync(pooler, Clients);
        List<string> timesToBalance = [];
        foreach (var node in cluster.Nodes)
        {
            await node.StopAsync();
            await Task.Delay(TimeSpan.FromSeconds(2), TestContext.Current.CancellationToken);
            node.Start();
            timesToBalance.Add(await WaitUntilBalancedAsync(cluster));
        }

        await load.StopAsync();
        output.WriteLine(
            $"rolling restart: {GetPoolerName(isDcp)}, {mode} pooling, initial_wait {initialWaitSeconds} s, "
                + $"round {round}: {FormatStats(load)}; even again after {string.Join(", ", timesToBalance)}"
        );
    }

    [Theory]
    [MemberData(nameof(Runs))]
    public async Task A_node_is_killed(bool isDcp, int round)
    {
        await using var postgres = await PostgresServer.StartAsync();
        using FakeCluster cluster = new(postgres.Port, new FakeClusterOptions { NodeCount = Nodes });
        await using var pooler = await StartAsync(cluster, isDcp);
        await using var load = await TransactionLoad.StartAsync(pooler, Clients);
        await WaitUntilBalancedAsync(cluster);
        var openConnections = cluster.Nodes[1].ConnectionCount;
        var errorsBefore = load.Errors.Count;
        var inUse = cluster.Nodes[1].Kill();
        await Task.Delay(TimeSpan.FromSeconds(10), TestContext.Current.CancellationToken);
        var errorsAfterKill = load.Errors.Count - errorsBefore;
        cluster.Nodes[1].Start();
        var timeToBalance = await WaitUntilBalancedAsync(cluster);
        await load.StopAsync();
        output.WriteLine(
            $"node killed: {GetPoolerName(isDcp)}, round {round}: {openConnections} connections on it, {inUse} in use, "
                + $"{errorsAfterKill} errors; in all {FormatStats(load)}; even again after {timeToBalance}"
        );
    }

    private static string GetPoolerName(bool isDcp) => isDcp ? "dcp" : "PgBouncer";

    private static Task<PoolerProcess> StartAsync(FakeCluster cluster, bool isDcp, string mode = "transaction")
    {
        // In session pooling, every client needs its own server connection.
        var size = mode == "session" ? Clients + Clients / 4 : PoolSize;
        PoolerConfig config = new();
        config.Databases["app"] = isDcp ? cluster.EntryOptions : $"host={cluster.Hosts} port={cluster.Port}";
        config.Settings["pool_mode"] = mode;
        config.Settings["default_pool_size"] = $"{size}";
        config.Settings["min_pool_size"] = $"{(mode == "session" ? 0 : size)}";
        config.Settings["max_client_conn"] = "1000";
        return isDcp ? DcpProcess.StartAsync(config) : PgBouncerProcess.StartAsync(config);
    }

    private static string FormatStats(TransactionLoad load)
    {
        var codes = string.Join(
            ", ",
            load.Errors.GroupBy(error => error.State)
                .OrderBy(group => group.Key)
                .Select(group => $"{group.Key}: {group.Count()}")
        );
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{load.CompletedCount} transactions, {load.Errors.Count} errors{(codes.Length > 0 ? $" ({codes})" : "")}"
        );
    }

    /// <summary>Time until the nodes' shares differ by less than a fifth; waits for 20 seconds at most.</summary>
    private static async Task<string> WaitUntilBalancedAsync(FakeCluster cluster)
    {
        var startedAt = TimeProvider.System.GetTimestamp();
        while (TimeProvider.System.GetElapsedTime(startedAt) < TimeSpan.FromSeconds(20))
        {
            int[] shares = [.. cluster.Nodes.Select(node => node.ConnectionCount)];
            if (shares.Sum() > 0 && shares.Max() - shares.Min() < BalanceTolerance * shares.Max())
                return string.Create(
                    CultureInfo.InvariantCulture,
                    $"{TimeProvider.System.GetElapsedTime(startedAt).TotalSeconds:0.0} s ({string.Join('/', shares)})"
                );
            await Task.Delay(50, TestContext.Current.CancellationToken);
        }

        return $"more than 20 s ({string.Join('/', cluster.Nodes.Select(node => node.ConnectionCount))})";
    }
}
