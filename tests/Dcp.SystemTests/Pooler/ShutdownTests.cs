using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Pooler;

/// <summary>SHUTDOWN WAIT_FOR_SERVERS and WAIT_FOR_CLIENTS, with clients in every state.</summary>
[Trait("Category", "Smoke")]
public sealed class ShutdownTests(PostgresFixture postgres)
{
    [Fact]
    public async Task WAIT_FOR_SERVERS_lets_transactions_end_and_disconnects_all_other_clients()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("default_pool_size", 1))
        );
        await using var busyClient = await pooler.ConnectAsync(database);
        await using var waitingClient = await pooler.ConnectAsync(database);
        await using var idleClient = await pooler.ConnectAsync(database);
        await busyClient.ExecuteAsync("begin");
        var waitingQuery = waitingClient.ScalarAsync("select 1");
        await pooler.WaitForConsoleAsync("SHOW CLIENTS", clients =>
            clients.Contains("|waiting|", StringComparison.Ordinal)
        );

        (await pooler.ConsoleAsync("SHUTDOWN WAIT_FOR_SERVERS")).EnsureSuccess();
        Assert.Equal(
            "server shutting down",
            (await Assert.ThrowsAsync<PostgresException>(() => waitingQuery)).MessageText
        );
        await Assert.ThrowsAnyAsync<NpgsqlException>(() => pooler.ConnectAsync(database));
        Assert.Equal("1", await busyClient.ScalarAsync("select 1"));
        await busyClient.ExecuteAsync("commit");

        Assert.Equal(0, await pooler.WaitForExitAsync());
        Assert.Equal(
            "server shutting down",
            (await Assert.ThrowsAsync<PostgresException>(() => idleClient.ScalarAsync("select 1"))).MessageText
        );
    }

    [Fact]
    public async Task WAIT_FOR_CLIENTS_serves_existing_clients_and_keeps_the_console_available()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await DcpProcess.StartAsync(PoolerConfig.For(postgres.Server));
        var client = await pooler.ConnectAsync(database);
        (await pooler.ConsoleAsync("SHUTDOWN WAIT_FOR_CLIENTS")).EnsureSuccess();

        await Assert.ThrowsAnyAsync<NpgsqlException>(() => pooler.ConnectAsync(database));
        Assert.Equal("1", await client.ScalarAsync("select 1"));
        var consoleConninfo = $"host={pooler.Directory} port={pooler.Port} dbname=pgbouncer user={Users.Admin}";
        Assert.Contains(
            $"{database}|{Users.Trust}|1|",
            (await Tool.PsqlAsync(consoleConninfo, "SHOW POOLS")).EnsureSuccess().Output,
            StringComparison.Ordinal
        );
        Assert.NotEqual(
            0,
            (
                await Tool.PsqlAsync(
                    $"host={pooler.Directory} port={pooler.Port} dbname={database} user={Users.Trust}",
                    "select 1"
                )
            ).ExitCode
        );
        Assert.False(pooler.HasExited);

        await client.DisposeAsync();
        Assert.Equal(0, await pooler.WaitForExitAsync());
    }

    [Fact]
    public async Task A_second_shutdown_request_exits_at_once()
    {
        await using var pooler = await DcpProcess.StartAsync(PoolerConfig.For(postgres.Server));
        await using var client = await pooler.ConnectAsync();
        await client.ExecuteAsync("begin");
        (await pooler.ConsoleAsync("SHUTDOWN WAIT_FOR_CLIENTS")).EnsureSuccess();

        Assert.Equal(0, await pooler.StopAsync(Signals.Term));
        await Assert.ThrowsAnyAsync<NpgsqlException>(() => client.ScalarAsync("select 1"));
    }
}
