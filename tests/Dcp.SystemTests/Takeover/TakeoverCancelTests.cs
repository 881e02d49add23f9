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
        await using var oldPooler = await DcpProcess.StartAsync(config);
        await using var stayingClient = await oldPooler.ConnectAsync(database);
        await using var transferredClient = await oldPooler.ConnectAsync(database);
        await using NpgsqlCommand sleepBefore = new("select pg_sleep(60)", stayingClient);
        var sleepTask = sleepBefore.ExecuteNonQueryAsync(CancellationToken.None);
        await using var direct = await postgres.ConnectAsync();
        await direct.WaitUntilSleepingAsync(database);

        await using var successor = await DcpProcess.TakeOverAsync(config, oldPooler);
        sleepBefore.Cancel();
        var cancelError = await Assert.ThrowsAnyAsync<OperationCanceledException>(() => sleepTask);
        Assert.Equal(
            PostgresErrorCodes.QueryCanceled,
            Assert.IsType<PostgresException>(cancelError.InnerException).SqlState
        );
        Assert.Equal(0, await oldPooler.WaitForExitAsync());

        foreach (var client in (NpgsqlConnection[])[stayingClient, transferredClient])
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
        await using var oldPooler = await DcpProcess.StartAsync(config);
        EndPoint endPoint = new UnixDomainSocketEndPoint(_socketDirectory[$".s.PGSQL.{oldPooler.Port}"]);
        using var idleClient = await CancelKeyClient.LogInAsync(endPoint, database);
        using var lateClient = await CancelKeyClient.ConnectAsync(endPoint);
        using var cancelConnection = await CancelKeyClient.ConnectAsync(endPoint);

        // A client that is logging in stays with the old process, which therefore keeps running.
        await using var successor = await DcpProcess.TakeOverAsync(config, oldPooler);
        await oldPooler.WaitForLogAsync("closing because: taken over by another process");
        Assert.False(oldPooler.HasExited);
        await lateClient.LogInAsync(database);
        Assert.Equal("", lateClient.SqlState);

        // The request comes to the old process, and the client is with the new one.
        await idleClient.SendMessagesAsync(output => FrontendMessages.WriteQuery(output, "select pg_sleep(60)"));
        await using var direct = await postgres.ConnectAsync();
        await direct.WaitUntilSleepingAsync(database);
        await idleClient.CancelViaAsync(cancelConnection);
        await idleClient.ReadUntilReadyAsync();
        Assert.Equal(PostgresErrorCodes.QueryCanceled, idleClient.SqlState);

        Assert.Equal(0, await oldPooler.WaitForExitAsync());
        await lateClient.SendMessagesAsync(output => FrontendMessages.WriteQuery(output, "select 1"));
        await lateClient.ReadUntilReadyAsync();
        Assert.Equal("", lateClient.SqlState);
        Assert.Equal(0, await successor.StopAsync(Signals.Int));
    }

    [Fact]
    public async Task A_long_cancel_key_is_transferred_with_its_client()
    {
        var database = await postgres.CreateDatabaseAsync();
        var config = CreateSharedConfig();
        await using var oldPooler = await DcpProcess.StartAsync(config);
        IPEndPoint endPoint = new(IPAddress.Loopback, oldPooler.Port);
        using var stayingClient = await CancelKeyClient.LogInAsync(endPoint, database, StartupCode.Protocol32);
        using var transferredClient = await CancelKeyClient.LogInAsync(endPoint, database, StartupCode.Protocol32);
        Assert.Equal(36, transferredClient.CancelKeyLength);
        await StartSleepQueryAsync(stayingClient);

        await using var successor = await DcpProcess.TakeOverAsync(config, oldPooler);
        await stayingClient.CancelAsync(endPoint);
        await stayingClient.ReadUntilReadyAsync();
        Assert.Equal("57014", stayingClient.SqlState);
        Assert.Equal(0, await oldPooler.WaitForExitAsync());

        await StartSleepQueryAsync(transferredClient);
        await transferredClient.CancelAsync(endPoint);
        await transferredClient.ReadUntilReadyAsync();
        Assert.Equal("57014", transferredClient.SqlState);
        Assert.Equal(0, await successor.StopAsync(Signals.Int));

        async Task StartSleepQueryAsync(CancelKeyClient client)
        {
            await client.SendMessagesAsync(output => FrontendMessages.WriteQuery(output, "select pg_sleep(600)"));
            await using var direct = await postgres.ConnectAsync();
            await direct.WaitUntilSleepingAsync(database);
        }
    }

    private PoolerConfig CreateSharedConfig(params (string, object)[] extraSettings) =>
        PoolerConfig.For(postgres.Server, [("unix_socket_dir", _socketDirectory.Path), .. extraSettings]);
}
