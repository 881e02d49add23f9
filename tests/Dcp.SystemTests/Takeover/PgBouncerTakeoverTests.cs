using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Takeover;

/// <summary><c>dcp -R</c> with a real PgBouncer running: dcp continues with its clients.</summary>
public sealed class PgBouncerTakeoverTests(PostgresFixture postgres) : IDisposable
{
    private readonly SharedTempDirectory _socketDirectory = new();
    private readonly CertificateFiles _certificates = new();

    public void Dispose()
    {
        _certificates.Dispose();
        _socketDirectory.Dispose();
    }

    [Theory]
    [InlineData("io_uring")]
    [InlineData("sockets")]
    public async Task Every_client_of_a_PgBouncer_in_transaction_pooling_continues_with_dcp(string transport)
    {
        var database = await postgres.CreateDatabaseAsync();
        var pidFile = _socketDirectory["pooler.pid"];
        var config = CreateSharedConfig(("default_pool_size", 2), ("pidfile", pidFile));
        await using var pgBouncer = await PgBouncerProcess.StartAsync(config);
        await using var idleClient = await pgBouncer.ConnectAsync(database);
        await using NpgsqlConnection unixClient = new(
            $"{Connections.GetConnectionString(pgBouncer.Port, database, Users.Trust)};Host={_socketDirectory.Path}"
        );
        await unixClient.OpenAsync(TestContext.Current.CancellationToken);
        await idleClient.ExecuteAsync("set timezone to 'Asia/Tokyo'");
        Assert.Equal("1", await unixClient.ScalarAsync("select 1"));
        await using var transactionClient = await pgBouncer.ConnectAsync(database);
        await transactionClient.ExecuteAsync("begin");
        var serverPid = await transactionClient.ScalarAsync("select pg_backend_pid()");
        await using var busyClient = await pgBouncer.ConnectAsync(database);
        await using var direct = await postgres.ConnectAsync(database);
        await direct.ExecuteAsync("select pg_advisory_lock(1)");
        var blockedQuery = busyClient.ScalarAsync("select 'late' from pg_advisory_xact_lock(1)");
        await direct.WaitUntilWaitingForLockAsync(database);

        config.Settings["transport"] = transport;
        await using var successor = await DcpProcess.TakeOverAsync(config, pgBouncer);
        await pgBouncer.WaitForExitAsync();
        Assert.Equal(serverPid, await transactionClient.ScalarAsync("select pg_backend_pid()"));
        await transactionClient.ExecuteAsync("commit");
        await direct.ExecuteAsync("select pg_advisory_unlock(1)");
        Assert.Equal("late", await blockedQuery);
        await successor.WaitForLogAsync(
            "takeover from PgBouncer is complete: 4 clients, 2 of which stay pinned to their server connection"
        );

        // Two servers are kept by clients, and the pool has room for two more all the same.
        await idleClient.ExecuteAsync("begin");
        await unixClient.ExecuteAsync("begin");
        Assert.Equal("Asia/Tokyo", await idleClient.ScalarAsync("show timezone"));
        Assert.NotEqual("Asia/Tokyo", await unixClient.ScalarAsync("show timezone"));
        await idleClient.ExecuteAsync("commit");
        await unixClient.ExecuteAsync("commit");
        Assert.Equal("2", await busyClient.ScalarAsync("select 2"));

        await using var newClient = await successor.ConnectAsync(database);
        Assert.Equal("3", await newClient.ScalarAsync("select 3"));
        await using NpgsqlConnection newUnixClient = new(
            $"{Connections.GetConnectionString(pgBouncer.Port, database, Users.Trust)};Host={_socketDirectory.Path}"
        );
        await newUnixClient.OpenAsync(TestContext.Current.CancellationToken);
        Assert.Equal("4", await newUnixClient.ScalarAsync("select 4"));
        Assert.Equal($"{successor.Pid}\n", await File.ReadAllTextAsync(pidFile, TestContext.Current.CancellationToken));

        foreach (var client in (NpgsqlConnection[])[idleClient, transactionClient])
        {
            await using NpgsqlCommand sleepCommand = new("select pg_sleep(60)", client);
            await sleepCommand.CancelSleepAsync(direct);
            Assert.Equal("5", await client.ScalarAsync("select 5"));
        }

        await transactionClient.DisposeAsync();
        await busyClient.DisposeAsync();
        Assert.Equal(0, await successor.StopAsync(Signals.Int));
        Assert.False(File.Exists(_socketDirectory[$".s.PGSQL.{pgBouncer.Port}"]));
    }

    [Fact]
    public async Task In_session_pooling_every_client_keeps_its_server()
    {
        var database = await postgres.CreateDatabaseAsync();
        var config = CreateSharedConfig(("pool_mode", "session"));
        await using var pgBouncer = await PgBouncerProcess.StartAsync(config);
        await using var client = await pgBouncer.ConnectAsync(database);
        await client.ExecuteAsync("create temp table mine as select 42 as answer");

        await using var successor = await DcpProcess.TakeOverAsync(config, pgBouncer);
        await pgBouncer.WaitForExitAsync();
        Assert.Equal("42", await client.ScalarAsync("select answer from mine"));
        Assert.Contains("|active|", (await successor.ConsoleAsync("SHOW CLIENTS")).Output, StringComparison.Ordinal);
        await client.DisposeAsync();
        await using var nextClient = await successor.ConnectAsync(database);
        await Assert.ThrowsAsync<PostgresException>(() => nextClient.ScalarAsync("select answer from mine"));
        await nextClient.DisposeAsync();
        Assert.Equal(0, await successor.StopAsync(Signals.Int));
    }

    [Fact]
    public async Task A_client_with_TLS_cannot_be_handed_over_and_nothing_changes()
    {
        var database = await postgres.CreateDatabaseAsync();
        var (certificate, key) = _certificates.Issue("localhost");
        var config = CreateSharedConfig(
            ("client_tls_sslmode", "allow"),
            ("client_tls_cert_file", certificate),
            ("client_tls_key_file", key)
        );
        await using var pgBouncer = await PgBouncerProcess.StartAsync(config);
        await using NpgsqlConnection tlsClient = new(
            $"{Connections.GetConnectionString(pgBouncer.Port, database, Users.Trust)};SSL Mode=Require"
        );
        await tlsClient.OpenAsync(TestContext.Current.CancellationToken);

        await using (
            var rejectedSuccessor = await DcpProcess.StartWithCommandAsync(
                config,
                command => [.. command, "-R"],
                pgBouncer.Port
            )
        )
        {
            Assert.NotEqual(0, await rejectedSuccessor.WaitForExitAsync());
            Assert.Contains("1 client and 0 servers in use have TLS", rejectedSuccessor.Log, StringComparison.Ordinal);
        }

        Assert.False(pgBouncer.HasExited);
        Assert.Equal("1", await tlsClient.ScalarAsync("select 1"));
    }

    [Fact]
    public async Task A_dcp_that_cannot_start_leaves_PgBouncer_and_its_clients_as_they_were()
    {
        var database = await postgres.CreateDatabaseAsync();
        var pidFile = _socketDirectory["pooler.pid"];
        var config = CreateSharedConfig(("pidfile", pidFile));
        await using var pgBouncer = await PgBouncerProcess.StartAsync(config);
        await using var client = await pgBouncer.ConnectAsync(database);
        Assert.Equal("1", await client.ScalarAsync("select 1"));

        config.ExtraSections =
            $"[frontend in]\nbind = 127.0.0.1:{postgres.Port}\nserver here = 127.0.0.1:{postgres.Port}\n";
        await using (
            var failingSuccessor = await DcpProcess.StartWithCommandAsync(
                config,
                command => [.. command, "-R"],
                pgBouncer.Port
            )
        )
        {
            Assert.NotEqual(0, await failingSuccessor.WaitForExitAsync());
            Assert.Contains("cannot listen on", failingSuccessor.Log, StringComparison.Ordinal);
        }

        Assert.Equal($"{pgBouncer.Pid}\n", await File.ReadAllTextAsync(pidFile, TestContext.Current.CancellationToken));
        Assert.Equal("2", await client.ScalarAsync("select 2"));
        await using var newClient = await pgBouncer.ConnectAsync(database);
        Assert.Equal("3", await newClient.ScalarAsync("select 3"));
    }

    private PoolerConfig CreateSharedConfig(params (string, object)[] extraSettings) =>
        PoolerConfig.For(
            postgres.Server,
            [("unix_socket_dir", _socketDirectory.Path), ("suspend_timeout", 60), .. extraSettings]
        );
}
