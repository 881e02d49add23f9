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
        await using var lockHolder = await pooler.ConnectAsync(database);
        await using var firstWaiter = await pooler.ConnectAsync(database);
        await using var secondWaiter = await pooler.ConnectAsync(database);
        await lockHolder.ExecuteAsync("select pg_advisory_lock(42)");
        // The holder looks like a waiter until dcp has probed its server, which is done before its next request.
        await lockHolder.ExecuteAsync("select 1");
        Task[] lockTasks =
        [
            firstWaiter.ExecuteAsync("select pg_advisory_lock(42)"),
            secondWaiter.ExecuteAsync("begin; select pg_advisory_xact_lock(42); commit"),
        ];

        await pooler.WaitForConsoleAsync("SHOW DCP_CLIENTS", clients => clients.Split("waits for").Length == 3);
        config.Settings["query_wait_timeout"] = "2";
        await pooler.ReloadAsync(config);
        var timedOutResult = await Tool.PsqlAsync(pooler.Conninfo(database), "select 1");

        Assert.Contains("query_wait_timeout", timedOutResult.Error, StringComparison.Ordinal);
        const string ExpectedError = "advisory lock holders occupy 1 and clients waiting for a lock occupy 2";
        Assert.Contains(ExpectedError, timedOutResult.Error, StringComparison.Ordinal);
        await pooler.WaitForLogAsync(ExpectedError);
        await lockHolder.ExecuteAsync("select pg_advisory_unlock(42)");
        await lockTasks[0];
        await firstWaiter.ExecuteAsync("select pg_advisory_unlock(42)");
        await lockTasks[1];
    }
}
