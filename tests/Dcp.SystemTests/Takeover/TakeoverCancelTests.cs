using System.Net;
using System.Net.Sockets;
using Dcp.SystemTests.Support;
using Dcp.Wire;
using Npgsql;

namespace Dcp.SystemTests.Takeover;

/// <summary>Cancel requests while clients are with one process or the other, or are being transferred.</summary>
public sealed class TakeoverCancelTests(PostgresFixture postgres) : IDisposable
{
    private readonly SharedTempDirectory _socketDirectory = new();

    public void Dispose() => _socketDirectory.Dispose();

    [Fact]
    public async Task A_query_can_be_cancelled_whichever_process_has_it()
    {
        var database = await postgres.CreateDatabaseAsync();
        var config = CreateSharedConfig();
        await using var old = await DcpProcess.StartAsync(config);
        await using var staying = await old.ConnectAsync(database);
        await using var transferred = await old.ConnectAsync(database);
        await using NpgsqlCommand sleepBefore = new("select pg_sleep(60)", staying);
        var sleepTask = sleepBefore.ExecuteNonQueryAsync(CancellationToken.None);
        await using var direct = await postgres.ConnectAsync();
        await direct.WaitUntilSleepingAsync(database);

        await using var successor = await DcpProcess.TakeOverAsync(config, old);
        sleepBefore.Cancel();
        var canceled = await Assert.ThrowsAnyAsync<OperationCanceledException>(() => sleepTask);
        Assert.Equal(
            PostgresErrorCodes.QueryCanceled,
            Assert.IsType<PostgresException>(canceled.InnerException).SqlState
        );
        Assert.Equal(0, await old.WaitForExitAsync());

        foreach (var client in (NpgsqlConnection[])[staying, transferred])
        {
            await using NpgsqlCommand sleepAfter = new("select pg_sleep(60)", client);
            await sleepAfter.CancelSleepAsync(direct);
            Assert.Equal("1", await client.ScalarAsync("select 1"));
        }

        Assert.Equal(0, await successor.StopAsync(Signals.Int));
    }

    [Theory]
    [InlineData("io_uring")]
    [InlineData("sockets")]
    public async Task Connections_accepted_before_the_takeover_can_log_in_and_cancel_after_it(string transport)
    {
        var database = await postgres.CreateDatabaseAsync();
        var config = CreateSharedConfig(("transport", transport));
        await using var old = await DcpProcess.StartAsync(config);
        EndPoint endPoint = new UnixDomainSocketEndPoint(_socketDirectory[$".s.PGSQL.{old.Port}"]);
        using var idle = await CancelKeyClient.LogInAsync(endPoint, database);
        using var late = await CancelKeyClient.ConnectAsync(endPoint);
        using var canceller = await CancelKeyClient.ConnectAsync(endPoint);

        // A client that is logging in stays, and therefore the process does as well.
        await using var successor = await DcpProcess.TakeOverAsync(config, old);
        await old.WaitForLogAsync("closing because: taken over by another process");
        Assert.False(old.HasExited);
        await late.LogInAsync(database);
        Assert.Equal("", late.SqlState);

        // The request comes to the old process, and the client is with the new one.
        await idle.SendMessagesAsync(output => FrontendMessages.WriteQuery(output, "select pg_sleep(60)"));
        await using var direct = await postgres.ConnectAsync();
        await direct.WaitUntilSleepingAsync(database);
        await idle.CancelViaAsync(canceller);
        await idle.ReadUntilReadyAsync();
        Assert.Equal(PostgresErrorCodes.QueryCanceled, idle.SqlState);

        Assert.Equal(0, await old.WaitForExitAsync());
        await late.SendMessagesAsync(output => FrontendMessages.WriteQuery(output, "select 1"));
        await late.ReadUntilReadyAsync();
        Assert.Equal("", late.SqlState);
        Assert.Equal(0, await successor.StopAsync(Signals.Int));
    }

    [Fact]
    public async Task A_long_cancel_key_is_transferred_with_its_client()
    {
        var database = await postgres.CreateDatabaseAsync();
        var config = CreateSharedConfig();
        await using var old = await DcpProcess.StartAsync(config);
        IPEndPoint endPoint = new(IPAddress.Loopback, old.Port);
        using var staying = await CancelKeyClient.LogInAsync(endPoint, database, StartupCode.Protocol32);
        using var transferred = await CancelKeyClient.LogInAsync(endPoint, database, StartupCode.Protocol32);
        Assert.Equal(36, transferred.KeyLength);
        await StartSleepQueryAsync(staying);

        await using var successor = await DcpProcess.TakeOverAsync(config, old);
        await staying.CancelAsync(endPoint);
        await staying.ReadUntilReadyAsync();
        Assert.Equal("57014", staying.SqlState);
        Assert.Equal(0, await old.WaitForExitAsync());

        await StartSleepQueryAsync(transferred);
        await transferred.CancelAsync(endPoint);
        await transferred.ReadUntilReadyAsync();
        Assert.Equal("57014", transferred.SqlState);
        Assert.Equal(0, await successor.StopAsync(Signals.Int));

        async Task StartSleepQueryAsync(CancelKeyClient client)
        {
            await client.SendMessagesAsync(output => FrontendMessages.WriteQuery(output, "select pg_sleep(600)"));
            await using var direct = await postgres.ConnectAsync();
            await direct.WaitUntilSleepingAsync(database);
        }
    }

    private PoolerConfig CreateSharedConfig(params (string, object)[] extra) =>
        PoolerConfig.For(postgres.Server, [("unix_socket_dir", _socketDirectory.Path), .. extra]);
}
