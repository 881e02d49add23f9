using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Isolation;

public sealed class PrepareBehindLockTests(PostgresFixture postgres)
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Restoring_a_PREPARE_waits_for_a_lock_beyond_server_connect_timeout(bool isInBlock)
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var migration = await postgres.ConnectAsync(database);
        await using var observer = await postgres.ConnectAsync(database, Users.Admin);
        await migration.ExecuteAsync("create table items as select 7 id; grant all on items to public");
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("default_pool_size", 1), ("server_connect_timeout", 5))
        );
        await using var client = await pooler.ConnectAsync(database);
        await using var other = await pooler.ConnectAsync(database);
        await client.ExecuteAsync("prepare first as select id from items");

        // The next client's lease removes the statement from the only server.
        await other.ExecuteAsync("select 1");
        await migration.ExecuteAsync("begin; lock items");
        var result = ExecuteAsync();
        var waitsSql =
            $"select count(*) from pg_stat_activity where datname = '{database}' and wait_event_type = 'Lock' "
            + "and query like '%prepare first%' and query_start < now() - interval '6 s'";
        await Eventually.CompletedOrTrueAsync(result, async () => await observer.ScalarAsync(waitsSql) == "1");
        await migration.ExecuteAsync("commit");

        Assert.Equal("7", await result);

        async Task<string?> ExecuteAsync()
        {
            if (isInBlock)
                await client.ExecuteAsync("begin");
            return await client.ScalarAsync("execute first");
        }
    }
}
