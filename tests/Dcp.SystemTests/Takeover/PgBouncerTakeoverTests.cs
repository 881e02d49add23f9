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
        await using var old = await PgBouncerProcess.StartAsync(config);
        await using var idle = await old.ConnectAsync(database);
        await using NpgsqlConnection unixClient = new(
            $"{Connections.GetConnectionString(old.Port, database, Users.Trust)};Host={_socketDirectory.Path}"
        );
        await unixClient.OpenAsync(TestContext.Current.CancellationToken);
        await idle.ExecuteAsync("set timezone to 'Asia/Tokyo'");
        Assert.Equal("1", await unixClient.ScalarAsync("select 1"));
        await using var inTransaction = await old.ConnectAsync(database);
        await inTransaction.ExecuteAsync("begin");
        var serverPid = await inTransaction.ScalarAsync("select pg_backend_pid()");
        await using var busy = await old.ConnectAsync(database);
        await using var direct = await postgres.ConnectAsync(database);
        await direct.ExecuteAsync("select pg_advisory_lock(1)");
        var response = busy.ScalarAsync("select 'late' from pg_advisory_xact_lock(1)");
        await direct.WaitUntilWaitingForLockAsync(database);

        config.Settings["transport"] = transport;
        await using var successor = await DcpProcess.TakeOverAsync(config, old);
        await old.WaitForExitAsync();
        Assert.Equal(serverPid, await inTransaction.ScalarAsync("select pg_backend_pid()"));
        await inTransaction.ExecuteAsync("commit");
        await direct.ExecuteAsync("select pg_advisory_unlock(1)");
        Assert.Equal("late", await response);
        await successor.WaitForLogAsync(
            "takeover from PgBouncer is complete: 4 clients, 2 of which stay pinned to their server connection"
        );

        // Two servers are kept by clients, and the pool has room for two more all the same.
        await idle.ExecuteAsync("begin");
        await unixClient.ExecuteAsync("begin");
        Assert.Equal("Asia/Tokyo", await idle.ScalarAsync("show timezone"));
        Assert.NotEqual("Asia/Tokyo", await unixClient.ScalarAsync("show timezone"));
        await idle.ExecuteAsync("commit");
        await unixClient.ExecuteAsync("commit");
        Assert.Equal("2", await busy.ScalarAsync("select 2"));

        await using var another = await successor.ConnectAsync(database);
        Assert.Equal("3", await another.ScalarAsync("select 3"));
        await using NpgsqlConnection anotherUnixClient = new(
            $"{Connections.GetConnectionString(old.Port, database, Users.Trust)};Host={_socketDirectory.Path}"
        );
        await anotherUnixClient.OpenAsync(TestContext.Current.CancellationToken);
        Assert.Equal("4", await anotherUnixClient.ScalarAsync("select 4"));
        Assert.Equal($"{successor.Pid}\n", await File.ReadAllTextAsync(pidFile, TestContext.Current.CancellationToken));

        foreach (var client in (NpgsqlConnection[])[idle, inTransaction])
        {
            await using NpgsqlCommand sleep = new("select pg_sleep(60)", client);
            await sleep.CancelSleepAsync(direct);
            Assert.Equal("5", await client.ScalarAsync("select 5"));
        }

        await inTransaction.DisposeAsync();
        await busy.DisposeAsync();
        Assert.Equal(0, await successor.StopAsync(Signals.Int));
        Assert.False(File.Exists(_socketDirectory[$".s.PGSQL.{old.Port}"]));
    }

    [Fact]
    public async Task In_session_pooling_every_client_keeps_its_server()
    {
        var database = await postgres.CreateDatabaseAsync();
        var config = CreateSharedConfig(("pool_mode", "session"));
        await using var old = await PgBouncerProcess.StartAsync(config);
        await using var client = await old.ConnectAsync(database);
        await client.ExecuteAsync("create temp table mine as select 42 as answer");

        await using var successor = await DcpProcess.TakeOverAsync(config, old);
        await old.WaitForExitAsync();
        Assert.Equal("42", await client.ScalarAsync("select answer from mine"));
        Assert.Contains("|active|", (await successor.ConsoleAsync("SHOW CLIENTS")).Output, StringComparison.Ordinal);
        await client.DisposeAsync();
        await using var next = await successor.ConnectAsync(database);
        await Assert.ThrowsAsync<PostgresException>(() => next.ScalarAsync("select answer from mine"));
        await next.DisposeAsync();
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
        await using var old = await PgBouncerProcess.StartAsync(config);
        await using NpgsqlConnection encrypted = new(
            $"{Connections.GetConnectionString(old.Port, database, Users.Trust)};SSL Mode=Require"
        );
        await encrypted.OpenAsync(TestContext.Current.CancellationToken);

        await using (
            var rejected = await DcpProcess.StartWithCommandAsync(config, command => [.. command, "-R"], old.Port)
        )
        {
            Assert.NotEqual(0, await rejected.WaitForExitAsync());
            Assert.Contains("1 client and 0 servers in use have TLS", rejected.Log, StringComparison.Ordinal);
        }

        Assert.False(old.HasExited);
        Assert.Equal("1", await encrypted.ScalarAsync("select 1"));
    }

    [Fact]
    public async Task A_dcp_that_cannot_start_leaves_PgBouncer_and_its_clients_as_they_were()
    {
        var database = await postgres.CreateDatabaseAsync();
        var pidFile = _socketDirectory["pooler.pid"];
        var config = CreateSharedConfig(("pidfile", pidFile));
        await using var old = await PgBouncerProcess.StartAsync(config);
        await using var client = await old.ConnectAsync(database);
        Assert.Equal("1", await client.ScalarAsync("select 1"));

        config.ExtraSections =
            $"[frontend in]\nbind = 127.0.0.1:{postgres.Port}\nserver here = 127.0.0.1:{postgres.Port}\n";
        await using (
            var failing = await DcpProcess.StartWithCommandAsync(config, command => [.. command, "-R"], old.Port)
        )
        {
            Assert.NotEqual(0, await failing.WaitForExitAsync());
            Assert.Contains("cannot listen on", failing.Log, StringComparison.Ordinal);
        }

        Assert.Equal($"{old.Pid}\n", await File.ReadAllTextAsync(pidFile, TestContext.Current.CancellationToken));
        Assert.Equal("2", await client.ScalarAsync("select 2"));
        await using var another = await old.ConnectAsync(database);
        Assert.Equal("3", await another.ScalarAsync("select 3"));
    }

    private PoolerConfig CreateSharedConfig(params (string, object)[] extra) =>
        PoolerConfig.For(
            postgres.Server,
            [("unix_socket_dir", _socketDirectory.Path), ("suspend_timeout", 60), .. extra]
        );
}
