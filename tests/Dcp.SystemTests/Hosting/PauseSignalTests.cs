using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Hosting;

/// <summary>SIGUSR1 and SIGUSR2 stand for PAUSE and RESUME, as in PgBouncer.</summary>
public sealed class PauseSignalTests(PostgresFixture postgres)
{
    [Fact]
    public async Task SIGUSR1_holds_new_transactions_and_SIGUSR2_lets_them_run()
    {
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("pool_mode", "transaction"))
        );
        await using var client = await pooler.ConnectAsync();
        await SignalAsync(pooler, Signals.Usr2, "got SIGUSR2, but not paused");
        await client.ExecuteAsync("begin");

        await SignalAsync(pooler, Signals.Usr1, "got SIGUSR1, pausing all activity");
        await pooler.WaitForProblemAsync("paused|");
        await SignalAsync(pooler, Signals.Usr1, "got SIGUSR1, but already paused");
        await client.ExecuteAsync("commit");
        await pooler.WaitForConsoleAsync("SHOW SERVERS", servers => servers.Trim() == "");
        var query = client.ScalarAsync("select 1");
        await pooler.WaitForConsoleAsync("SHOW CLIENTS", rows => rows.Contains("|waiting|", StringComparison.Ordinal));

        await SignalAsync(pooler, Signals.Usr2, "got SIGUSR2, continuing from PAUSE");
        Assert.Equal("1", await query);
    }

    private static Task SignalAsync(PoolerProcess pooler, int signal, string logLine)
    {
        pooler.Signal(signal);
        return pooler.WaitForLogAsync(logLine);
    }
}
