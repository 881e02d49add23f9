using Dcp.SystemTests.Cockroach.Fake;
using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Cockroach;

/// <summary>
/// Follower reads and writes through one entry, against the fake for CockroachDB. The fake never returns old data, so
/// the tests read the session setting to recognize a follower read.
/// </summary>
public sealed class FollowerReadsTests(PostgresFixture postgres)
{
    private const string IsFollowerReadSql = "select current_setting('default_transaction_use_follower_reads')";

    [Fact]
    public async Task Follower_reads_are_used_once_they_include_all_that_the_client_has_seen()
    {
        var database = await postgres.CreateDatabaseAsync();
        using FakeCluster cluster = new(
            postgres.Port,
            new FakeClusterOptions { NodeCount = 2, FollowerReadAge = TimeSpan.FromSeconds(2.5) }
        );
        PoolerConfig config = new();
        config.Databases[database] = $"{cluster.EntryOptions} reads=statement follower_reads=1 read_functions=add_one";
        await using var pooler = await DcpProcess.StartAsync(config);
        await using var client = await pooler.ConnectAsync(database);
        Assert.Equal("on", await client.ScalarAsync(IsFollowerReadSql));
        await client.ExecuteAsync(
            "create table t (a int);"
                + "create function add_one() returns int language sql as 'insert into t values (1) returning 1'"
        );
        Assert.Equal("off", await client.ScalarAsync(IsFollowerReadSql));
        await WaitForFollowerReadAsync(client);

        // A function that writes, although it is declared to read, fails as a follower read and is retried normally.
        Assert.Equal("1", await client.ScalarAsync("select add_one()"));
        Assert.Equal("off", await client.ScalarAsync(IsFollowerReadSql));
        await WaitForFollowerReadAsync(client);
        await client.ExecuteAsync("begin");
        await client.ExecuteAsync("set transaction read only");
        Assert.Equal("on", await client.ScalarAsync("show default_transaction_use_follower_reads"));
        await client.ExecuteAsync("commit");
        await client.ExecuteAsync("insert into t values (1)");
        Assert.Equal("2", await client.ScalarAsync("select count(*) from t"));
        var readStats = (await pooler.ConsoleAsync("SHOW READS")).EnsureSuccess().Output.Split('|');
        Assert.Equal("1", readStats[8]);
    }

    /// <summary>Reads after ever longer pauses, because each normal read shows the client newer data.</summary>
    private static async Task WaitForFollowerReadAsync(NpgsqlConnection client)
    {
        for (var pauseMs = 3100; await client.ScalarAsync(IsFollowerReadSql) != "on"; pauseMs += 200)
        {
            Assert.True(pauseMs < 6000, "The client still reads current data.");
            await Delay.ElapseAsync(pauseMs);
        }
    }
}
