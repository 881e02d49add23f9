using Dcp.SystemTests.Support;
using Dcp.Wire;

namespace Dcp.SystemTests.Cluster;

/// <summary>
/// During an upgrade, nodes of two versions share a cluster. DCP_TEST_RELEASED names the older executable.
/// </summary>
[Trait("Category", "Slow")]
public sealed class MixedVersionTests(PostgresFixture postgres)
{
    private const int ClientCount = 12;

    [Fact]
    public async Task Two_versions_share_cancel_requests_commands_and_limits()
    {
        var releasedBinary = Environment.GetEnvironmentVariable("DCP_TEST_RELEASED");
        Assert.True(
            File.Exists(releasedBinary),
            "DCP_TEST_RELEASED must name the last release; ./test --slow builds it"
        );
        await ClusterHosts.SkipIfUnsupportedAsync();
        var database = await postgres.CreateDatabaseAsync();
        await using var hosts = await ClusterHosts.StartAsync(2);
        await using var oldNode = await ClusterPooler.StartAsync(
            hosts,
            1,
            CreateConfig(database),
            hosts.ClusterSection,
            releasedBinary
        );
        await using var currentNode = await ClusterPooler.StartAsync(
            hosts,
            2,
            CreateConfig(database),
            hosts.ClusterSection
        );
        await using var direct = await postgres.ConnectAsync();
        foreach (
            var (local, remote) in ((ClusterPooler, ClusterPooler)[])[(oldNode, currentNode), (currentNode, oldNode)]
        )
        {
            await local.WaitForConsoleAsync("SHOW NODES", nodes =>
                nodes.Contains("|member|", StringComparison.Ordinal)
            );
            using (var client = await CancelKeyClient.LogInAsync(local.EndPoint, database, StartupCode.Protocol30))
            {
                await client.SendMessagesAsync(output => FrontendMessages.WriteQuery(output, "select pg_sleep(600)"));
                await direct.WaitUntilSleepingAsync(database);
                await client.CancelAsync(remote.EndPoint);
                await client.ReadUntilReadyAsync();
                Assert.Equal("57014", client.SqlState);
            }

            Assert.Equal("ha1|PAUSE\nha2|PAUSE\n", (await local.ConsoleAsync($"PAUSE {database} CLUSTER")).Output);
            Assert.Equal("ha1|RESUME\nha2|RESUME\n", (await remote.ConsoleAsync($"RESUME {database} CLUSTER")).Output);
        }

        // Each node is guaranteed 3 connections, and the other 6 go where they are needed.
        await using var lockHolder = await postgres.ConnectAsync(database, Users.Admin);
        foreach (var node in (ClusterPooler[])[oldNode, currentNode])
        {
            // The queries wait for this lock, however long the other node takes to release its share.
            await lockHolder.ExecuteAsync("select pg_advisory_lock(1)");
            var connections = await Task.WhenAll(
                Enumerable.Range(0, ClientCount).Select(_ => node.ConnectAsync(database))
            );
            var queries = Array.ConvertAll(connections, connection =>
                connection.ScalarAsync("select pg_advisory_xact_lock_shared(1)")
            );
            await node.WaitForConsoleAsync("SHOW BUDGET", budget =>
                budget.Contains("|12|3|6|9|9|12|shared", StringComparison.Ordinal)
            );
            await lockHolder.ExecuteAsync("select pg_advisory_unlock(1)");
            await Task.WhenAll(queries);
            foreach (var connection in connections)
                await connection.DisposeAsync();
        }
    }

    private PoolerConfig CreateConfig(string database)
    {
        PoolerConfig config = new();
        config.Databases[database] =
            $"host={postgres.Server.SocketDirectory} port={postgres.Port} max_db_connections={ClientCount} pool_size=50 scope=cluster";
        return config;
    }
}
