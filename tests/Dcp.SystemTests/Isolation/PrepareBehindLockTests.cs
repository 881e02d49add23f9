using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Isolation;

public sealed class PrepareBehindLockTests(PostgresFixture postgres)
{
    [Fact]
    public async Task Restoring_a_PREPARE_waits_for_a_lock_beyond_server_connect_timeout()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var migration = await postgres.ConnectAsync(database);
        await using var observer = await postgres.ConnectAsync(database, Users.Admin);
        await migration.ExecuteAsync("create table items as select 7 id; grant all on items to public");
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("default_pool_size", 2), ("server_connect_timeout", 5))
        );
        await using var outside = await pooler.ConnectAsync(database);
        await using var inBlock = await pooler.ConnectAsync(database);
        await outside.ExecuteAsync("prepare first as select id from items");
        await inBlock.ExecuteAsync("prepare second as select id from items");
        await pooler.ConsoleAsync("RECONNECT");
        await pooler.ConsoleAsync("WAIT_CLOSE");
        await inBlock.ExecuteAsync("begin");
        await migration.ExecuteAsync("begin; lock items");

        var results = Task.WhenAll(outside.ScalarAsync("execute first"), inBlock.ScalarAsync("execute second"));
        try {
        await Eventually.EqualAsync("2", () =>
            observer.ScalarAsync(
                $"select count(*) from pg_stat_activity where datname = '{database}' and wait_event_type = 'Lock' "
                    + "and query ~* 'prepare' and query_start < now() - interval '6 s'"
            )
        );
} finally {
        await migration.ExecuteAsync("commit");
await results;
}

        Assert.All(await results, id => Assert.Equal("7", id));
    }
}
