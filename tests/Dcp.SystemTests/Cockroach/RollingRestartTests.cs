using System.Globalization;
using Dcp.SystemTests.Cockroach.Fake;
using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Cockroach;

/// <summary>
/// dcp in front of the fake for CockroachDB (which is not CockroachDB), under load, while its nodes restart.
/// </summary>
public sealed class RollingRestartTests(PostgresFixture postgres)
{
    private static readonly FakeClusterOptions s_options = new() { TransactionsTimeout = TimeSpan.FromSeconds(20) };

    /// <summary>
    /// With CockroachDB's default initial wait of 0, a node reports its drain only as it closes idle sessions, so
    /// statements may already be in flight. The node does not execute them, and they are retried on another node.
    /// </summary>
    [Theory]
    [InlineData(3, "v26.3.0")]
    [InlineData(0, "v22.2.19")]
    public async Task A_rolling_restart_of_all_nodes_causes_no_client_error(int initialWaitSeconds, string version)
    {
        using FakeCluster cluster = new(
            postgres.Port,
            s_options with
            {
                InitialWait = TimeSpan.FromSeconds(initialWaitSeconds),
                Version = version,
            }
        );
        await using var pooler = await StartAsync(cluster);
        await using var load = await TransactionLoad.StartAsync(pooler, 24);
        foreach (var node in cluster.Nodes)
        {
            await node.StopAsync(
                initialWaitSeconds > 0
                    ? pooler.WaitForLogAsync(
                        $"server app/{node.Address} is DRAIN by its own report: L7OKC 503 node is shutting down"
                    )
                    : null
            );
            await load.WaitForTransactionsAsync(200);
            Assert.Equal(0, node.ConnectionCount);
            node.Start();
            await pooler.WaitForLogAsync($"server app/{node.Address} is READY");
            await Eventually.TrueAsync(() => node.ConnectionCount >= 3);
        }

        await load.StopAsync();
        Assert.Empty(load.Errors);
    }

    /// <summary>Each client has a session of its own, with settings that it relies on, and keeps it.</summary>
    [Theory]
    [InlineData("v24.3.9")]
    [InlineData("v26.3.0")]
    public async Task Session_mode_clients_migrate_with_their_sessions(string version)
    {
        using FakeCluster cluster = new(
            postgres.Port,
            s_options with
            {
                InitialWait = TimeSpan.FromSeconds(3),
                Version = version,
            }
        );
        await using var pooler = await StartAsync(cluster, "pool_mode=session pool_size=40");
        await using var idleClient = await pooler.ConnectAsync();
        await idleClient.ExecuteAsync("set app.tenant = 'blue'");
        await idleClient.ExecuteAsync("set allow_prepare_as_opt_plan = on");
        await idleClient.ExecuteAsync("set timezone = 'Asia/Tokyo'");
        await using NpgsqlCommand preparedCommand = new("select 40 + $1", idleClient);
        preparedCommand.Parameters.Add(new NpgsqlParameter<int> { TypedValue = 2 });
        await preparedCommand.PrepareAsync(TestContext.Current.CancellationToken);
        await using var load = await TransactionLoad.StartAsync(pooler, 12);
        foreach (var node in cluster.Nodes)
        {
            await node.StopAsync(pooler.WaitForLogAsync($"server app/{node.Address} is DRAIN"));
            await load.WaitForTransactionsAsync(100);
            Assert.Equal("blue", await idleClient.ScalarAsync("show app.tenant"));
            Assert.Equal("on", await idleClient.ScalarAsync("show allow_prepare_as_opt_plan"));
            Assert.Equal("Asia/Tokyo", await idleClient.ScalarAsync("show timezone"));
            Assert.Equal(42, await preparedCommand.ExecuteScalarAsync(TestContext.Current.CancellationToken));
            node.Start();
            await pooler.WaitForLogAsync($"server app/{node.Address} is READY");
        }

        await load.StopAsync();
        Assert.Empty(load.Errors);
        var retryStats = (await pooler.ConsoleAsync("SHOW RETRIES")).Output.Trim().Split('|');
        Assert.True(int.Parse(retryStats[11], CultureInfo.InvariantCulture) >= 13, string.Join('|', retryStats));
        Assert.Equal("0", retryStats[12]);
    }

    [Fact]
    public async Task A_node_that_is_killed_fails_only_what_ran_on_it_and_gets_its_share_back()
    {
        using FakeCluster cluster = new(postgres.Port, s_options);
        await using var pooler = await StartAsync(cluster);
        await using var load = await TransactionLoad.StartAsync(pooler, 24);
        await Eventually.TrueAsync(() => cluster.Nodes.All(node => node.ConnectionCount >= 3));
        var connectionCount = cluster.Nodes[1].ConnectionCount;
        cluster.Nodes[1].Kill();
        await pooler.WaitForLogAsync($"server app/{cluster.Nodes[1].Address} is DOWN");
        await load.WaitForTransactionsAsync(200);
        Assert.InRange(load.Errors.Count, 0, connectionCount);

        // A read may have crashed its node, so it is not repeated. Only dcp's analysis says that it wrote nothing.
        Assert.All(load.Errors, error =>
            Assert.Matches(
                error.IsSingleRead ? @"^08006 .*server conn crashed\?$|^08007 " : @"^08006 .*\(rolled back\)|^08007 ",
                $"{error.State} {error.Text}"
            )
        );

        cluster.Nodes[1].Start();
        await Eventually.TrueAsync(() => cluster.Nodes.All(node => node.ConnectionCount >= 3));
        await load.StopAsync();
        Assert.InRange(load.Errors.Count, 0, connectionCount);
    }

    private static async Task<PoolerProcess> StartAsync(FakeCluster cluster, string entryOptions = "")
    {
        PoolerConfig config = new();
        config.Databases["app"] = $"{cluster.EntryOptions} inter=300ms {entryOptions}";
        config.Settings["default_pool_size"] = "12";
        config.Settings["min_pool_size"] = "12";
        return await DcpProcess.StartAsync(config);
    }
}
