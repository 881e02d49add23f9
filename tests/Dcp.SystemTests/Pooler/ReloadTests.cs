using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Pooler;

/// <summary>A reload changes what has changed in the file, and touches nothing else.</summary>
[Trait("Category", "Smoke")]
public sealed class ReloadTests(PostgresFixture postgres) : IDisposable
{
    private readonly CertificateFiles _certificateFiles = new();
    private readonly CancellationTokenSource _stopSource = new();

    public void Dispose()
    {
        _stopSource.Dispose();
        _certificateFiles.Dispose();
    }

    [Fact]
    public async Task A_reload_keeps_the_servers_and_clients_of_unchanged_entries()
    {
        var (unchangedDatabase, movedDatabase, removedDatabase) = (
            await postgres.CreateDatabaseAsync(),
            await postgres.CreateDatabaseAsync(),
            await postgres.CreateDatabaseAsync()
        );
        var (certificate, key) = _certificateFiles.Issue("localhost");
        var config = PoolerConfig.For(
            postgres.Server,
            ("client_tls_sslmode", "allow"),
            ("client_tls_cert_file", certificate),
            ("client_tls_key_file", key),
            ("default_pool_size", 1)
        );
        var entry = config.Databases["*"];
        config.Databases[unchangedDatabase] =
            config.Databases[movedDatabase] =
            config.Databases[removedDatabase] =
                entry;
        await using var pooler = await DcpProcess.StartAsync(config);
        await using var unchangedClient = await pooler.ConnectAsync(unchangedDatabase);
        await using var movedClient = await pooler.ConnectAsync(movedDatabase);
        await using var removedClient = await pooler.ConnectAsync(removedDatabase);
        await using NpgsqlConnection tlsClient = new(
            $"{Connections.GetConnectionString(pooler.Port, unchangedDatabase, Users.Trust)};SSL Mode=Require"
        );
        await tlsClient.OpenAsync(TestContext.Current.CancellationToken);
        const string PidSql = "select pg_backend_pid()";
        var (unchangedPid, movedPid) = (
            await unchangedClient.ScalarAsync(PidSql),
            await movedClient.ScalarAsync(PidSql)
        );
        Assert.Equal("1", await removedClient.ScalarAsync("select 1"));

        // The second entry points elsewhere, the third is gone, and settings of every kind change.
        config.Databases[movedDatabase] = $"{entry} application_name=elsewhere dbname={unchangedDatabase}";
        config.Databases.Remove(removedDatabase);
        config.Databases.Remove("*");
        config.Settings["default_pool_size"] = "2";
        config.Settings["server_idle_timeout"] = "300";
        config.Settings["max_client_conn"] = "50";
        config.Settings["listen_backlog"] = "77";
        await pooler.ReloadAsync(config);

        await pooler.WaitUntilIdleAsync(unchangedDatabase);
        Assert.Equal(unchangedPid, await unchangedClient.ScalarAsync(PidSql));
        await pooler.WaitUntilIdleAsync(unchangedDatabase);
        Assert.Equal(unchangedPid, await tlsClient.ScalarAsync(PidSql));
        Assert.NotEqual(movedPid, await movedClient.ScalarAsync(PidSql));
        Assert.Equal(unchangedDatabase, await movedClient.ScalarAsync("select current_database()"));
        var removedError = await Assert.ThrowsAsync<PostgresException>(() => removedClient.ScalarAsync("select 1"));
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
        Task[] clientTasks =
        [
            .. commitCounts.Select(
                (_, number) =>
                    Task.Run(async () =>
                    {
                        await using var client = await pooler.ConnectAsync(database);
                        while (!_stopSource.IsCancellationRequested)
                        {
                            await client.ExecuteAsync("begin");
                            Assert.Equal("1", await client.ScalarAsync("select 1"));
                            await client.ExecuteAsync("commit");
                            Interlocked.Increment(ref commitCounts[number]);
                        }
                    })
            ),
        ];
        await Progress.WaitForAllAsync(commitCounts, clientTasks);
        for (var i = 0; i < 30; i++)
        {
            // Every second reload has an error in the file, and changes nothing.
            config.Settings["default_pool_size"] = i % 2 == 0 ? $"{1 + (i % 5)}" : "none";
            await pooler.RewriteAsync(config);
            Assert.Equal(i % 2 == 0, (await pooler.ConsoleAsync("RELOAD")).ExitCode == 0);
        }

        await Progress.WaitForAllAsync(commitCounts, clientTasks);
        await _stopSource.CancelAsync();
        await Task.WhenAll(clientTasks);
    }
}
