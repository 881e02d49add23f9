using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Pooler;

/// <summary>Clients that wait for an advisory lock keep their servers, until none is left for its holder.</summary>
public sealed class LockWaiterTests(PostgresFixture postgres)
{
    [Fact]
    public async Task A_queue_timeout_error_counts_the_servers_held_by_lock_waiters()
    {
        var database = await postgres.CreateDatabaseAsync();
        var config = PoolerConfig.For(postgres.Server, ("default_pool_size", 3), ("pinned_overflow", 0));
        await using var pooler = await DcpProcess.StartAsync(config);
        await using var holder = await pooler.ConnectAsync(database);
        await using var one = await pooler.ConnectAsync(database);
        await using var two = await pooler.ConnectAsync(database);
        await holder.ExecuteAsync("select pg_advisory_lock(42)");
        // The holder looks like a waiter until dcp has probed its server, which is done before its next request.
        await holder.ExecuteAsync("select 1");
        Task[] waits =
        [
            one.ExecuteAsync("select pg_advisory_lock(42)"),
            two.ExecuteAsync("begin; select pg_advisory_xact_lock(42); commit"),
        ];

        await pooler.WaitForConsoleAsync("SHOW DCP_CLIENTS", clients => clients.Split("waits for").Length == 3);
        config.Settings["query_wait_timeout"] = "2";
        await pooler.ReloadAsync(config);
        var late = await Tool.PsqlAsync(pooler.Conninfo(database), "select 1");

        Assert.Contains("query_wait_timeout", late.Error, StringComparison.Ordinal);
        const string ExpectedError = "advisory lock holders occupy 1 and clients waiting for a lock occupy 2";
        Assert.Contains(ExpectedError, late.Error, StringComparison.Ordinal);
        await pooler.WaitForLogAsync(ExpectedError);
        await holder.ExecuteAsync("select pg_advisory_unlock(42)");
        await waits[0];
        await one.ExecuteAsync("select pg_advisory_unlock(42)");
        await waits[1];
    }
}
