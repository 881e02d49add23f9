using Dcp.SystemTests.Support;
using Dcp.Workload.Database;
using Npgsql;

namespace Dcp.SystemTests.Admin;

/// <summary>
/// Tests the console with psql, over TCP and the Unix socket, with real servers.
/// </summary>
[Trait("Category", "Smoke")]
public sealed class ConsoleTests(PostgresFixture postgres)
{
    [Fact]
    public async Task Psql_reads_exact_pool_counts_and_stats()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("default_pool_size", 3)).WithoutBackgroundWork()
        );
        await using (var connection = await pooler.ConnectAsync(database))
        {
            for (var i = 0; i < 5; i++)
            {
                await pooler.WaitUntilIdleAsync(database);
                Assert.Equal("1", await connection.ScalarAsync("select 1"));
            }

            await pooler.WaitForConsoleAsync("SHOW POOLS", pools =>
                pools
                    .Split('\n')
                    .Contains($"{database}|{Users.Trust}|1|0|0|0|0|0|0|1|0|0|0|0|0|transaction||3|0|0|0|0|0|0|0")
            );
            var stats = (await pooler.ConsoleAsync("SHOW STATS_TOTALS"))
                .EnsureSuccess()
                .Lines.Single(line => line.StartsWith($"{database}|", StringComparison.Ordinal))
                .Split('|');
            Assert.Equal(["5", "5", "5"], stats[1..4]);
            Assert.Equal("1", stats[^1]);
            var clients = (await pooler.ConsoleAsync("SHOW CLIENTS")).EnsureSuccess().Output;
            var servers = (await pooler.ConsoleAsync("SHOW SERVERS")).EnsureSuccess().Output;
            Assert.Contains($"C|{Users.Trust}|{database}|none|idle|127.0.0.1|", clients, StringComparison.Ordinal);
            Assert.Contains(
                $"S|{Users.Trust}|{database}|none|idle|127.0.0.1|{postgres.Port}|",
                servers,
                StringComparison.Ordinal
            );
        }

        var rejected = await Tool.PsqlAsync(pooler.Conninfo("pgbouncer"), "RELOAD", password: Users.Password);
        Assert.Contains("ERROR:  admin access needed", rejected.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_process_owner_needs_no_password_on_the_unix_socket()
    {
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("auth_type", "scram-sha-256"))
        );
        var conninfo = $"host={pooler.Directory} port={pooler.Port} dbname=pgbouncer user=pgbouncer";
        string[] psqlCommand =
        [
            "psql",
            "-XwqAt",
            "-v",
            "ON_ERROR_STOP=1",
            "-c",
            "SHOW VERSION",
            "-c",
            "RECONNECT",
            "-c",
            "SHOW HELP",
            conninfo,
        ];
        var result = UnixAccount.ForDatabase() is { } account
            ? await Tool.RunAsync(
                "setpriv",
                [$"--reuid={account.Uid}", $"--regid={account.Gid}", "--clear-groups", .. psqlCommand]
            )
            : await Tool.RunAsync(psqlCommand[0], psqlCommand[1..]);

        Assert.Matches($@"^PgBouncer [0-9.]+ \. {DcpProcess.VersionPattern}\n", result.EnsureSuccess().Output);
        Assert.Contains("NOTICE:  Console usage", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Pause_waits_for_the_last_transaction_and_leaves_no_server()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await DcpProcess.StartAsync(PoolerConfig.For(postgres.Server));
        await using var connection = await pooler.ConnectAsync(database);
        await connection.ExecuteAsync("begin");
        var countSql = $"select count(*) from pg_stat_activity where datname = '{database}'";
        var pause = pooler.ConsoleAsync("PAUSE");
        await pooler.WaitForLogAsync("PAUSE command issued");
        Assert.Equal("1", await connection.ScalarAsync("select 1"));
        Assert.False(pause.IsCompleted);

        await connection.ExecuteAsync("commit");
        (await pause).EnsureSuccess();
        await using (var direct = await postgres.ConnectAsync())
        {
            // The database counts a connection until its process has ended, which is after it was closed.
            await Eventually.EqualAsync("0", () => direct.ScalarAsync(countSql), seconds: 30);
        }

        var pendingQuery = connection.ScalarAsync("select 2");
        (await pooler.ConsoleAsync("RESUME")).EnsureSuccess();
        Assert.Equal("2", await pendingQuery);
    }

    [Fact]
    public async Task Reload_applies_a_valid_file_and_reports_an_invalid_one()
    {
        var config = PoolerConfig.For(postgres.Server, ("default_pool_size", 3));
        await using var pooler = await DcpProcess.StartAsync(config);
        config.Settings["default_pool_size"] = "4";
        await pooler.ReloadAsync(config);
        Assert.Contains("default_pool_size|4|20|yes", (await pooler.ConsoleAsync("SHOW CONFIG")).Lines);

        config.Settings["default_pool_size"] = "many";
        await pooler.RewriteAsync(config);
        var error = (await pooler.ConsoleAsync("RELOAD")).Error;
        Assert.Contains("ERROR:  RELOAD failed, see logs for additional details", error, StringComparison.Ordinal);
        Assert.Contains("default_pool_size|4|20|yes", (await pooler.ConsoleAsync("SHOW CONFIG")).Lines);
    }

    [Fact]
    public async Task Shutdown_ends_the_process_with_success()
    {
        await using var pooler = await DcpProcess.StartAsync(PoolerConfig.For(postgres.Server));
        await using var connection = await pooler.ConnectAsync();
        await connection.ExecuteAsync("begin");

        var result = await pooler.ConsoleAsync("SHUTDOWN");

        Assert.NotEqual(0, result.ExitCode);
        Assert.Equal(0, await pooler.WaitForExitAsync());
    }

    [Fact]
    public async Task The_console_rejects_the_extended_protocol()
    {
        await using var pooler = await DcpProcess.StartAsync(PoolerConfig.For(postgres.Server));
        await using var connection = await pooler.ConnectAsync("pgbouncer", Users.Admin);

        var error = await Assert.ThrowsAsync<PostgresException>(() => connection.ScalarAsync("SHOW POOLS"));

        Assert.Equal("08P01", error.SqlState);
        Assert.Equal("extended query protocol not supported by admin console", error.MessageText);
    }
}
