using Dcp.SystemTests.Cockroach.Fake;
using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Pooler;

/// <summary>
/// Npgsql's view of a lost server connection, with the database's real shutdown and termination errors.
/// </summary>
[Trait("Category", "Smoke")]
public sealed class ServerLossTests(PostgresFixture postgres)
{
    private const string CountSleepersSql = "select count(*) from pg_stat_activity where wait_event = 'PgSleep'";

    [Fact]
    public async Task A_restart_fails_only_the_write_that_may_have_committed()
    {
        await using var server = await PostgresServer.StartAsync();
        await using var pooler = await StartAsync($"host=127.0.0.1 port={server.Port} dbname=postgres");
        await using var transactionClient = await pooler.ConnectAsync("app", Users.Admin);
        await using var reader = await pooler.ConnectAsync("app", Users.Admin);
        await using var writer = await pooler.ConnectAsync("app", Users.Admin);
        await transactionClient.ExecuteAsync("create table log (entry text)");
        await transactionClient.ExecuteAsync("set app.tenant = 'blue'");
        var serverStartTime = await transactionClient.ScalarAsync("select pg_postmaster_start_time()::text");
        await using var transaction = await transactionClient.BeginTransactionAsync(
            TestContext.Current.CancellationToken
        );
        await transactionClient.ExecuteAsync("insert into log values (current_setting('app.tenant'))");

        // This query sleeps only before the restart.
        var readTask = reader.ScalarAsync(
            $"select count(pg_sleep(60)) where pg_postmaster_start_time() = '{serverStartTime}'"
        );
        var writeTask = writer.ExecuteAsync("insert into log select 'single' from pg_sleep(60)");
        await using (var direct = await server.ConnectAsync("postgres", Users.Admin))
            await Eventually.EqualAsync("2", () => direct.ScalarAsync(CountSleepersSql));
        await server.StopAsync();
        var error = await Assert.ThrowsAsync<PostgresException>(() => writeTask);
        await pooler.WaitForLogAsync("is not reachable");
        await server.RestartAsync();

        Assert.Equal(("FATAL", "08007"), (error.Severity, error.SqlState));
        Assert.Equal("0", await readTask);
        await transaction.CommitAsync(TestContext.Current.CancellationToken);
        Assert.Equal("blue", await reader.ScalarAsync("select string_agg(entry, ' ') from log"));
    }

    [Fact]
    public async Task A_terminated_read_is_not_repeated()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await StartAsync($"host=127.0.0.1 port={postgres.Port} dbname={database}");
        await using var client = await pooler.ConnectAsync("app", Users.Admin);
        await using var direct = await postgres.Server.ConnectAsync(database, Users.Admin);
        var readTask = client.ScalarAsync("select count(*) from pg_sleep(60)");

        var terminateSql = CountSleepersSql.Replace("*", "pg_terminate_backend(pid)", StringComparison.Ordinal);
        await Eventually.EqualAsync("1", () => direct.ScalarAsync($"{terminateSql} and datname = current_database()"));

        Assert.Equal("57P01", (await Assert.ThrowsAsync<PostgresException>(() => readTask)).SqlState);
    }

    [Fact]
    public async Task A_read_whose_process_has_crashed_is_not_repeated()
    {
        await using var server = await PostgresServer.StartAsync();
        await using var pooler = await StartAsync($"host=127.0.0.1 port={server.Port} dbname=postgres");
        await using var client = await pooler.ConnectAsync("app", Users.Admin);
        await client.ExecuteAsync("select 1");
        await client.ExecuteAsync("select 1");
        var readTask = client.ScalarAsync("select count(*) from pg_sleep(60)");
        await using var direct = await server.ConnectAsync("postgres", Users.Admin);
        await direct.WaitUntilSleepingAsync("postgres");
        var pid = int.Parse(
            (await direct.ScalarAsync(CountSleepersSql.Replace("count(*)", "pid", StringComparison.Ordinal)))!
        );

        Signals.Send(pid, Signals.Kill);

        var error = await Assert.ThrowsAsync<PostgresException>(() => readTask);
        Assert.Equal(("FATAL", "08006"), (error.Severity, error.SqlState));
    }

    [Fact]
    public async Task A_transaction_on_a_killed_CockroachDB_node_continues_on_another()
    {
        var database = await postgres.CreateDatabaseAsync();
        using FakeCluster cluster = new(postgres.Port);
        await using var pooler = await StartAsync($"{cluster.EntryOptions} dbname={database} pool_size=1");
        await using var client = await pooler.ConnectAsync("app", Users.Admin);
        await client.ExecuteAsync("create table log (entry text)");
        await using var transaction = await client.BeginTransactionAsync(TestContext.Current.CancellationToken);
        await client.ExecuteAsync("insert into log values ('once')");

        cluster.Nodes.Single(node => node.ConnectionCount > 0).Kill();
        await Eventually.TrueAsync(async () =>
            (await pooler.ConsoleAsync("SHOW CLOSES")).Output.Contains("server conn crashed?", StringComparison.Ordinal)
        );
        await transaction.CommitAsync(TestContext.Current.CancellationToken);

        Assert.Equal("once", await client.ScalarAsync("select string_agg(entry, ' ') from log"));
    }

    private static async Task<PoolerProcess> StartAsync(string entry)
    {
        PoolerConfig config = new();
        config.Databases["app"] = $"{entry} retry_transactions=3";
        return await DcpProcess.StartAsync(config);
    }
}
