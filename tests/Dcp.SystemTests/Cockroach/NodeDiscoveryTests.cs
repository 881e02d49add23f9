using Dcp.SystemTests.Cockroach.Fake;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Cockroach;

/// <summary>
/// The list of nodes and their addresses, read from the cluster itself. Uses the fake for CockroachDB, which is not
/// CockroachDB.
/// </summary>
public sealed class NodeDiscoveryTests(PostgresFixture postgres)
{
    [Theory]
    [InlineData("v24.3.9")]
    [InlineData("v26.3.0")]
    public async Task A_node_that_joins_is_used_and_one_that_has_left_is_not(string version)
    {
        var database = await postgres.CreateDatabaseAsync();
        using FakeCluster cluster = new(postgres.Port, new FakeClusterOptions { NodeCount = 2, Version = version });
        var entryOptions = cluster.EntryOptions;
        await FakeGossipNodes.PublishAsync(postgres.Server, database, cluster);
        await using var pooler = await StartAsync(
            database,
            $"{entryOptions} node_list=cluster node_list_inter=500ms check_user={Users.Trust}"
        );
        await using var load = await TransactionLoad.StartAsync(pooler, 12, database);
        await Eventually.TrueAsync(() => cluster.Nodes.All(node => node.ConnectionCount >= 5));

        var newNode = cluster.AddNode();
        await FakeGossipNodes.PublishAsync(postgres.Server, database, cluster);
        await pooler.WaitForLogAsync($"{database}/{newNode.Address}:{cluster.Port} has joined the cluster's node list");
        await Eventually.TrueAsync(() => cluster.Nodes.All(node => node.ConnectionCount >= 4));

        await newNode.StopAsync();
        await FakeGossipNodes.PublishAsync(postgres.Server, database, cluster);
        await pooler.WaitForLogAsync($"{database}/{newNode.Address}:{cluster.Port} has left the cluster's node list");
        await load.WaitForTransactionsAsync(200);
        await load.StopAsync();
        Assert.Empty(load.Errors);
        Assert.DoesNotContain(
            newNode.Address.ToString(),
            (await pooler.ConsoleAsync("SHOW TARGETS")).Output,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_cluster_without_a_node_list_is_used_as_configured()
    {
        var database = await postgres.CreateDatabaseAsync();
        using FakeCluster cluster = new(postgres.Port, new FakeClusterOptions { NodeCount = 2 });
        await using var pooler = await StartAsync(
            database,
            $"{cluster.EntryOptions} node_list=cluster node_list_inter=200ms check_user={Users.Trust}"
        );
        await pooler.WaitForLogAsync($"could not list the nodes of {database}, using the last known list");
        await using var load = await TransactionLoad.StartAsync(pooler, 4, database);
        await load.StopAsync();
        Assert.Empty(load.Errors);
    }

    [Fact]
    public async Task The_local_region_comes_first_and_another_is_used_while_it_is_down()
    {
        FakeClusterOptions options = new()
        {
            Localities = ["region=eu,zone=a", "region=eu,zone=b", "region=us,zone=a"],
            InitialWait = TimeSpan.FromSeconds(2),
        };
        using FakeCluster cluster = new(postgres.Port, options);
        await using var pooler = await StartAsync("app", $"{cluster.EntryOptions} locality=region=us,zone=c");
        await using var load = await TransactionLoad.StartAsync(pooler, 12, "app");
        await Eventually.TrueAsync(() =>
            cluster.Nodes[2].ConnectionCount == 12
            && cluster.Nodes[0].ConnectionCount + cluster.Nodes[1].ConnectionCount == 0
        );

        await cluster.Nodes[2].StopAsync();
        await Eventually.TrueAsync(() => cluster.Nodes[0].ConnectionCount + cluster.Nodes[1].ConnectionCount == 12);
        cluster.Nodes[2].Start();
        await Eventually.TrueAsync(() =>
            cluster.Nodes[2].ConnectionCount == 12
            && cluster.Nodes[0].ConnectionCount + cluster.Nodes[1].ConnectionCount == 0
        );
        await load.StopAsync();
        Assert.Empty(load.Errors);
    }

    private static Task<PoolerProcess> StartAsync(string database, string entryOptions)
    {
        PoolerConfig config = new();
        config.Databases[database] = $"{entryOptions} inter=300ms pool_size=12 min_pool_size=12";
        return DcpProcess.StartAsync(config);
    }
}
