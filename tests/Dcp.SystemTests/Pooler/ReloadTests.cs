using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Pooler;

/// <summary>A reload changes what has changed in the file, and touches nothing else.</summary>
public sealed class ReloadTests(PostgresFixture postgres) : IDisposable
{
    private readonly CertificateFiles _files = new();
    private readonly CancellationTokenSource _stop = new();

    public void Dispose()
    {
        _stop.Dispose();
        _files.Dispose();
    }

    [Fact]
    public async Task Servers_of_a_database_whose_entry_did_not_change_stay_and_so_do_all_clients()
    {
        var (one, two, three) = (
            await postgres.CreateDatabaseAsync(),
            await postgres.CreateDatabaseAsync(),
            await postgres.CreateDatabaseAsync()
        );
        var (certificate, key) = _files.Issue("localhost");
        var config = PoolerConfig.For(
            postgres.Server,
            ("client_tls_sslmode", "allow"),
            ("client_tls_cert_file", certificate),
            ("client_tls_key_file", key),
            ("default_pool_size", 1)
        );
        var entry = config.Databases["*"];
        config.Databases[one] = config.Databases[two] = config.Databases[three] = entry;
        await using var pooler = await DcpProcess.StartAsync(config);
        await using var same = await pooler.ConnectAsync(one);
        await using var moved = await pooler.ConnectAsync(two);
        await using var removed = await pooler.ConnectAsync(three);
        await using NpgsqlConnection encrypted = new(
            $"{Connections.GetConnectionString(pooler.Port, one, Users.Trust)};SSL Mode=Require"
        );
        await encrypted.OpenAsync(TestContext.Current.CancellationToken);
        const string PidSql = "select pg_backend_pid()";
        var (samePid, movedPid) = (await same.ScalarAsync(PidSql), await moved.ScalarAsync(PidSql));
        Assert.Equal("1", await removed.ScalarAsync("select 1"));

        // The second entry points elsewhere, the third is gone, and settings of every kind change.
        config.Databases[two] = $"{entry} application_name=elsewhere dbname={one}";
        config.Databases.Remove(three);
        config.Databases.Remove("*");
        config.Settings["default_pool_size"] = "2";
        config.Settings["server_idle_timeout"] = "300";
        config.Settings["max_client_conn"] = "50";
        config.Settings["listen_backlog"] = "77";
        await pooler.ReloadAsync(config);

        await pooler.WaitUntilIdleAsync(one);
        Assert.Equal(samePid, await same.ScalarAsync(PidSql));
        await pooler.WaitUntilIdleAsync(one);
        Assert.Equal(samePid, await encrypted.ScalarAsync(PidSql));
        Assert.NotEqual(movedPid, await moved.ScalarAsync(PidSql));
        Assert.Equal(one, await moved.ScalarAsync("select current_database()"));
        var removedError = await Assert.ThrowsAsync<PostgresException>(() => removed.ScalarAsync("select 1"));
        Assert.Equal("database removed", removedError.MessageText);
        await pooler.WaitForLogAsync("listen_backlog has changed, which requires a restart");
    }

    [Fact]
    public async Task Reloads_under_load_lose_no_response()
    {
        var database = await postgres.CreateDatabaseAsync();
        var config = PoolerConfig.For(postgres.Server, ("default_pool_size", 3));
        await using var pooler = await DcpProcess.StartAsync(config);
        var commitCounts = new int[6];
        Task[] work =
        [
            .. commitCounts.Select(
                (_, number) =>
                    Task.Run(async () =>
                    {
                        await using var client = await pooler.ConnectAsync(database);
                        while (!_stop.IsCancellationRequested)
                        {
                            await client.ExecuteAsync("begin");
                            Assert.Equal("1", await client.ScalarAsync("select 1"));
                            await client.ExecuteAsync("commit");
                            Interlocked.Increment(ref commitCounts[number]);
                        }
                    })
            ),
        ];
        await Progress.WaitForAllAsync(commitCounts, work);
        for (var i = 0; i < 30; i++)
        {
            // Every second reload has an error in the file, and changes nothing.
            config.Settings["default_pool_size"] = i % 2 == 0 ? $"{1 + (i % 5)}" : "none";
            await pooler.RewriteAsync(config);
            Assert.Equal(i % 2 == 0, (await pooler.ConsoleAsync("RELOAD")).ExitCode == 0);
        }

        await Progress.WaitForAllAsync(commitCounts, work);
        await _stop.CancelAsync();
        await Task.WhenAll(work);
    }
}
