using Dcp.SystemTests.Isolation;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Docs;

/// <summary>
/// An imitation of Flyway's two ways to lock, not Flyway itself, under the manual's idle_transaction_timeout. By
/// default, Flyway holds its lock in an idle transaction, and migrates on a second connection. With the setting of
/// frameworks.md, it takes a session's lock, and migrates on the same connection.
/// </summary>
public sealed class FlywayImitationTests(PostgresFixture postgres)
{
    private const string AdvisedSetting = "postgresql.transactional.lock=false";

    /// <summary>A migration without a transaction, which outlasts the shortened timeout.</summary>
    private static readonly string[] s_migration = ["update item set price = price * 2", "select pg_sleep(2)"];

    [Fact]
    public async Task With_the_advised_lock_instances_that_fill_the_pool_apply_a_long_migration_once()
    {
        Assert.Contains(AdvisedSetting, ReadPage("frameworks.md"), StringComparison.Ordinal);
        await using var pooler = await StartAsync();

        await Task.WhenAll(Enumerable.Range(0, 3).Select(_ => MigrateWithSessionLockAsync(pooler)));

        Assert.Equal("price 200, recorded 1", await ReadResultAsync(pooler));
    }

    [Fact]
    public async Task With_the_default_lock_each_start_applies_it_again_as_the_manual_warns()
    {
        Assert.Contains("frameworks.md#migrations", ReadPage("timeouts.md"), StringComparison.Ordinal);
        await using var pooler = await StartAsync();

        await MigrateWithTransactionLockAsync(pooler);
        await MigrateWithTransactionLockAsync(pooler);

        Assert.Equal("price 400, recorded 0", await ReadResultAsync(pooler));
    }

    private static string ReadPage(string name) => File.ReadAllText(Path.Combine(DcpBinary.Root, "docs", name));

    private static async Task MigrateWithSessionLockAsync(PoolerProcess pooler)
    {
        using var main = await RawClient.LogInAsync(pooler.Port, "app", Users.Trust);
        await Eventually.TrueAsync(async () => await main.QueryAsync("select pg_try_advisory_lock(1)") is ["t"]);
        if (await main.QueryAsync("select count(*) from history") is ["0"])
        {
            foreach (var sql in s_migration)
                await main.QueryAsync(sql);
            Assert.Empty(await main.QueryAsync("insert into history values (2)"));
        }

        Assert.Equal(["t"], await main.QueryAsync("select pg_advisory_unlock(1)"));
    }

    private static async Task MigrateWithTransactionLockAsync(PoolerProcess pooler)
    {
        using var main = await RawClient.LogInAsync(pooler.Port, "app", Users.Trust);
        using var worker = await RawClient.LogInAsync(pooler.Port, "app", Users.Trust);
        Assert.Equal(
            ["", "0"],
            await main.QueryAsync("begin; select pg_advisory_xact_lock(1); select count(*) from history")
        );
        foreach (var sql in s_migration)
            await worker.QueryAsync(sql);

        // The connection that would record the migration is gone.
        Assert.Equal(RawClient.ConnectionEnded, (await main.ReceiveAsync(1))[^1]);
    }

    private static async Task<string?> ReadResultAsync(PoolerProcess pooler)
    {
        await using var reader = await pooler.ConnectAsync();
        return await reader.ScalarAsync(
            "select format('price %s, recorded %s', price, (select count(*) from history)) from item"
        );
    }

    private async Task<PoolerProcess> StartAsync()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var owner = await postgres.ConnectAsync(database, Users.Trust);
        await owner.ExecuteAsync("create table history (version int); create table item as select 100 as price");
        var config = PoolerConfig.For(postgres.Server, ("default_pool_size", 3), ("idle_transaction_timeout", 1));
        config.Databases["app"] = $"host=127.0.0.1 port={postgres.Port} dbname={database}";
        return await DcpProcess.StartAsync(config);
    }
}
