using System.Diagnostics;
using System.Net.Sockets;
using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Cluster;

/// <summary>DRAIN and ACCEPT: an address leaves this host, and no transaction is lost.</summary>
public sealed class DrainTests(PostgresFixture postgres)
{
    private const string DrainedAddress = "127.0.0.2";

    [Fact]
    public async Task Idle_clients_are_disconnected_and_a_running_transaction_ends_first()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await StartAsync();
        await using var otherAddressClient = await ConnectAsync(pooler, database, "127.0.0.1");
        await using var idleClient = await ConnectAsync(pooler, database, DrainedAddress);
        await using var busyClient = await ConnectAsync(pooler, database, DrainedAddress);
        await busyClient.ExecuteAsync("create table t(a int)");
        await busyClient.ExecuteAsync("begin; insert into t values (1)");

        var drain = pooler.ConsoleAsync($"DRAIN \"{DrainedAddress} 60000\"");
        await pooler.WaitForLogAsync("the virtual IP address is moving");
        var disconnectError = await Assert.ThrowsAsync<PostgresException>(() => idleClient.ScalarAsync("select 1"));
        Assert.Equal(PostgresErrorCodes.AdminShutdown, disconnectError.SqlState);
        Assert.False(drain.IsCompleted);
        Assert.Equal("1", await busyClient.ScalarAsync("select a from t"));
        await busyClient.ExecuteAsync("commit");

        (await drain).EnsureSuccess();
        Assert.Equal("1", await otherAddressClient.ScalarAsync("select a from t"));
        await Assert.ThrowsAnyAsync<NpgsqlException>(() => busyClient.ScalarAsync("select 1"));
    }

    [Fact]
    public async Task A_drain_waits_for_a_response_that_is_still_in_the_kernel()
    {
        await using var pooler = await StartAsync();
        await using var client = await ConnectAsync(pooler, "app", DrainedAddress);
        await using NpgsqlCommand command = new("select repeat('x', 1000) from generate_series(1, 500)", client);
        var startedAt = Stopwatch.GetTimestamp();
        await using var reader = await command.ExecuteReaderAsync(TestContext.Current.CancellationToken);

        var drain = pooler.ConsoleAsync($"DRAIN \"{DrainedAddress} 60000\"");
        await pooler.WaitForLogAsync("DRAIN");
        await Delay.ElapseAsync(500);
        // dcp gives up on a reader after 10 s.
        Assert.True(!drain.IsCompleted || Stopwatch.GetElapsedTime(startedAt).TotalSeconds >= 10, pooler.Log);
        var rowCount = 0;
        while (await reader.ReadAsync(TestContext.Current.CancellationToken))
            rowCount++;

        Assert.Equal(500, rowCount);
        (await drain).EnsureSuccess();
    }

    [Fact]
    public async Task A_drain_fails_at_a_takeover_and_its_repetition_reaches_the_old_processes()
    {
        using SharedTempDirectory sockets = new();
        var config = PoolerConfig.For(postgres.Server, ("listen_addr", "*"), ("unix_socket_dir", sockets.Path));
        await using var first = await DcpProcess.StartAsync(config);
        await using var punctualClient = await ConnectAsync(first, "app", DrainedAddress);
        await using var lateClient = await ConnectAsync(first, "app", "127.0.0.3");
        await using var otherClient = await ConnectAsync(first, "app", "127.0.0.1");
        foreach (var client in new[] { punctualClient, lateClient, otherClient })
            await client.ExecuteAsync("begin; create temp table work ()");
        var interrupted = first.ConsoleAsync("DRAIN \"127.0.0.3 600000\"");
        await first.WaitForLogAsync("DRAIN");
        await using var second = await RestartAsync();
        Assert.Contains("repeat the command", (await interrupted).Error, StringComparison.Ordinal);
        await using var third = await RestartAsync();

        var drain = third.ConsoleAsync($"DRAIN \"{DrainedAddress} 600000\"");
        await first.WaitForLogAsync($"DRAIN '{DrainedAddress}");
        (await third.ConsoleAsync("DRAIN \"127.0.0.3 50\"")).EnsureSuccess();
        await first.WaitForLogAsync("the virtual IP address is moving");
        Assert.False(drain.IsCompleted);
        await punctualClient.ExecuteAsync("commit");
        (await drain).EnsureSuccess();

        await Assert.ThrowsAnyAsync<NpgsqlException>(() => punctualClient.ExecuteAsync("table work"));
        await Assert.ThrowsAnyAsync<NpgsqlException>(() => lateClient.ExecuteAsync("commit"));
        await otherClient.ExecuteAsync("commit");

        async Task<PoolerProcess> RestartAsync()
        {
            var next = await DcpProcess.StartWithCommandAsync(config, command => [.. command, "-R"], first.Port);
            await next.WaitForLogAsync("takeover: accepting clients");
            return next;
        }
    }

    [Fact]
    public async Task A_transaction_that_outlasts_the_drain_timeout_is_disconnected()
    {
        await using var pooler = await StartAsync();
        await using var busyClient = await ConnectAsync(pooler, "app", DrainedAddress);
        await busyClient.ExecuteAsync("begin");

        (await pooler.ConsoleAsync($"DRAIN \"{DrainedAddress} 50\"")).EnsureSuccess();

        await Assert.ThrowsAnyAsync<NpgsqlException>(() => busyClient.ExecuteAsync("commit"));
        await pooler.WaitForLogAsync("disconnecting 1 client of 127.0.0.2");
    }

    [Fact]
    public async Task New_clients_wait_during_a_drain_and_are_accepted_if_the_address_stays()
    {
        await using var pooler = await StartAsync();
        await using var busyClient = await ConnectAsync(pooler, "app", DrainedAddress);
        await busyClient.ExecuteAsync("begin");
        var drain = pooler.ConsoleAsync($"DRAIN \"{DrainedAddress} 60000\"");
        await pooler.WaitForLogAsync("DRAIN");
        var lateConnect = ConnectAsync(pooler, "app", DrainedAddress);
        Assert.Equal("1", await busyClient.ScalarAsync("select 1"));
        Assert.False(lateConnect.IsCompleted);

        (await pooler.ConsoleAsync($"ACCEPT \"{DrainedAddress}\"")).EnsureSuccess();

        await using var connection = await lateConnect;
        Assert.Equal("1", await connection.ScalarAsync("select 1"));
        await busyClient.ExecuteAsync("commit");
        Assert.Contains("ACCEPT canceled the drain", (await drain).Error, StringComparison.Ordinal);
        Assert.Equal("1", await busyClient.ScalarAsync("select 1"));
    }

    [Fact]
    public async Task After_a_drain_clients_are_disconnected_until_the_address_is_back()
    {
        await using var pooler = await StartAsync();
        (await pooler.ConsoleAsync($"DRAIN \"{DrainedAddress}\"")).EnsureSuccess();

        var connectError = await Assert.ThrowsAnyAsync<Exception>(() => ConnectAsync(pooler, "app", DrainedAddress));
        Assert.True(connectError is NpgsqlException or SocketException, connectError.ToString());
        (await pooler.ConsoleAsync($"ACCEPT \"{DrainedAddress}\"")).EnsureSuccess();

        await using var connection = await ConnectAsync(pooler, "app", DrainedAddress);
        Assert.Equal("1", await connection.ScalarAsync("select 1"));
    }

    [Theory]
    [InlineData("DRAIN nowhere")]
    [InlineData("DRAIN \"127.0.0.2 soon\"")]
    [InlineData("ACCEPT")]
    public async Task Drain_and_accept_reject_anything_but_an_address(string command)
    {
        await using var pooler = await StartAsync();

        var result = await pooler.ConsoleAsync(command);

        Assert.NotEqual(0, result.ExitCode);
        Assert.Contains("requires an address", result.Error, StringComparison.Ordinal);
    }

    private Task<PoolerProcess> StartAsync() =>
        DcpProcess.StartAsync(PoolerConfig.For(postgres.Server, ("listen_addr", "*")));

    private static async Task<NpgsqlConnection> ConnectAsync(PoolerProcess pooler, string database, string host)
    {
        NpgsqlConnectionStringBuilder settings = new(
            Connections.GetConnectionString(pooler.Port, database, Users.Trust)
        )
        {
            Host = host,
        };
        NpgsqlConnection connection = new(settings.ConnectionString);
        await connection.OpenAsync(TestContext.Current.CancellationToken);
        return connection;
    }
}
