using Dcp.Tests.Config;
using Dcp.Wire;

namespace Dcp.Tests.Admin;

public sealed class CommandTests
{
    private static readonly TimeSpan s_oneSecond = TimeSpan.FromSeconds(1);

    [Fact]
    public async Task Pause_completes_when_the_last_server_is_closed()
    {
        await using var harness = await PoolerHarness.StartAsync();
        var console = harness.Connect();
        var client = harness.Connect("a", "app");
        client.Query("BEGIN");

        Assert.Equal("", console.Query("PAUSE").MessageTypes);
        Assert.Equal("", console.AdvanceAndRead(s_oneSecond).MessageTypes);
        client.Query("COMMIT");
        Assert.Equal("PAUSE", console.AdvanceAndRead(s_oneSecond).Tag);
        Assert.True(harness.Servers[0].InputEnded);

        Assert.Equal("", client.Query("SELECT 1").MessageTypes);
        Assert.Equal("already suspended/paused", console.Query("PAUSE").Error!.Message);
        Assert.Equal(
            ("no", "yes"),
            (console.QueryShowColumn("STATE", "value")[0], console.QueryShowColumn("STATE", "value")[1])
        );
        Assert.Equal("RESUME", console.Query("RESUME").Tag);
        Assert.Equal("SELECT 1", client.AdvanceAndRead(s_oneSecond).Tag);
        Assert.Equal("pooler is not paused/suspended", console.Query("RESUME").Error!.Message);
    }

    [Fact]
    public async Task Pause_of_everything_applies_to_databases_that_come_later()
    {
        await using var harness = await PoolerHarness.StartAsync();
        var console = harness.Connect();
        Assert.Equal("PAUSE", console.Query("PAUSE").Tag);

        var client = harness.Connect("a", "app");
        Assert.Equal("", client.LoginResponse.MessageTypes);
        Assert.Empty(harness.Servers);
        Assert.Equal("RESUME", console.Query("RESUME").Tag);
        Assert.EndsWith("Z", client.AdvanceAndRead(s_oneSecond).MessageTypes, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Pause_of_one_database_leaves_the_others()
    {
        await using var harness = await PoolerHarness.StartAsync();
        var console = harness.Connect();
        var client = harness.Connect("a", "app");

        Assert.Equal("PAUSE", console.Query("PAUSE app").Tag);
        Assert.Equal("", client.Query("SELECT 1").MessageTypes);
        Assert.Equal(["1", "0", "0"], console.QueryShowColumn("DATABASES", "paused"));
        Assert.Equal("SELECT 2", harness.Connect("a", "list").Query("SELECT 2").Tag);
        Assert.Equal("database list is not paused", console.Query("RESUME list").Error!.Message);
        Assert.Equal("RESUME", console.Query("RESUME app").Tag);
        Assert.Equal("SELECT 1", client.AdvanceAndRead(s_oneSecond).Tag);
    }

    [Fact]
    public async Task PAUSE_stays_in_effect_after_its_console_disconnects()
    {
        await using var harness = await PoolerHarness.StartAsync();
        var client = harness.Connect("a", "app");
        client.Query("BEGIN");
        var console = harness.Connect();
        console.Query("PAUSE");
        console.Peer.Close();
        harness.Transport.Advance(s_oneSecond);

        Assert.Equal(1, harness.Pooler.Host.ClientCount);
        Assert.True(harness.Pooler.Host.Pools.IsAllPaused);
    }

    [Fact]
    public async Task A_cancel_request_ends_a_pending_pause()
    {
        await using var harness = await PoolerHarness.StartAsync();
        var client = harness.Connect("a", "app");
        client.Query("BEGIN");
        var console = harness.Connect();
        var key = console.LoginResponse.CancelKey;
        console.Query("PAUSE");

        harness.Cancel(key);
        Assert.Equal("57014", console.Read().Error!.SqlState);
        Assert.Equal("yes", console.QueryShowColumn("STATE", "value")[0]);
    }

    [Fact]
    public async Task Resume_from_another_console_ends_a_pending_pause()
    {
        await using var harness = await PoolerHarness.StartAsync();
        harness.Connect("a", "app").Query("BEGIN");
        var console = harness.Connect();
        console.Query("PAUSE app");

        Assert.Equal("RESUME", harness.Connect().Query("RESUME app").Tag);
        Assert.Equal(
            "resumed before all server connections were closed",
            console.AdvanceAndRead(s_oneSecond).Error!.Message
        );
    }

    [Theory]
    [InlineData("PAUSE nowhere", "no such database: nowhere")]
    [InlineData("KILL nowhere", "no such database: nowhere")]
    [InlineData("RECONNECT nowhere", "no such database: nowhere")]
    [InlineData("WAIT_CLOSE nowhere", "no such database: nowhere")]
    [InlineData("RESUME nowhere", "no such database: nowhere")]
    [InlineData("ENABLE nowhere", "no such database: nowhere")]
    [InlineData("PAUSE pgbouncer", "cannot pause admin db: pgbouncer")]
    [InlineData("DISABLE pgbouncer", "cannot disable admin db: pgbouncer")]
    [InlineData("DISABLE", "a database is required")]
    [InlineData("ENABLE", "a database is required")]
    [InlineData("KILL_USER", "a user is required")]
    [InlineData("KILL_CLIENT", "invalid client pointer supplied")]
    [InlineData("KILL_CLIENT me", "invalid client pointer supplied")]
    [InlineData("KILL_CLIENT 999999999", "client not found")]
    [InlineData("RECONNECT_CLIENTS nowhere", "no such database: nowhere")]
    [InlineData("RECONNECT_CLIENTS app soon", "RECONNECT_CLIENTS expects a duration such as 90 or 5min, not 'soon'")]
    [InlineData("PAUSE app CLUSTER", "the configuration has no [cluster] section")]
    [InlineData("SHOW POOLS CLUSTER", "SHOW does not support CLUSTER")]
    [InlineData("SHUTDOWN WAIT_FOR_CLIENTS CLUSTER", "SHUTDOWN does not support CLUSTER")]
    public async Task A_command_that_cannot_run_names_the_reason(string command, string message)
    {
        await using var harness = await PoolerHarness.StartAsync();

        Assert.Equal(message, harness.Connect().Query(command).Error!.Message);
    }

    [Fact]
    public async Task Disable_rejects_new_clients_and_keeps_the_others()
    {
        await using var harness = await PoolerHarness.StartAsync();
        var console = harness.Connect();
        var client = harness.Connect("a", "app");

        Assert.Equal("DISABLE", console.Query("DISABLE app").Tag);
        Assert.Equal("database \"app\" is disabled", harness.Connect("b", "app").LoginResponse.Error!.Message);
        Assert.Equal("RECONNECT", console.Query("RECONNECT app").Tag);
        Assert.Equal("SELECT 1", client.Query("SELECT 1").Tag);
        Assert.Equal("ENABLE", console.Query("ENABLE app").Tag);
        Assert.Equal("SELECT 1", harness.Connect("b", "app").Query("SELECT 1").Tag);
    }

    [Fact]
    public async Task RECONNECT_closes_servers_on_release_and_WAIT_CLOSE_waits_for_that()
    {
        await using var harness = await PoolerHarness.StartAsync();
        var console = harness.Connect();
        var client = harness.Connect("a", "app");
        client.Query("BEGIN");

        Assert.Equal("RECONNECT", console.Query("RECONNECT").Tag);
        Assert.Equal(["1"], console.QueryShowColumn("SERVERS", "close_needed"));
        Assert.Equal("", console.Query("WAIT_CLOSE").MessageTypes);
        client.Query("COMMIT");
        Assert.Equal("WAIT_CLOSE", console.AdvanceAndRead(s_oneSecond).Tag);
        Assert.True(harness.Servers[0].InputEnded);
        Assert.Equal("SELECT 1", client.Query("SELECT 1").Tag);
        Assert.Equal(2, harness.Servers.Count);
    }

    [Fact]
    public async Task Reconnect_clients_disconnects_the_clients_of_a_database_one_after_the_other()
    {
        await using var harness = await PoolerHarness.StartAsync("max_client_conn = 100");
        var console = harness.Connect();
        ConsoleClient[] clients = [.. Enumerable.Range(0, 20).Select(_ => harness.Connect("a", "app"))];
        var otherClient = harness.Connect("a", "list");

        Assert.Equal("RECONNECT_CLIENTS 20", console.Query("RECONNECT_CLIENTS app 100").Tag);
        harness.Transport.Advance(50 * s_oneSecond);
        Assert.InRange(clients.Count(client => client.Peer.InputEnded), 8, 12);
        var laterClient = harness.Connect("a", "app");
        harness.Transport.Advance(51 * s_oneSecond);

        Assert.All(clients, client =>
            Assert.Equal(("FATAL", "57P01", "RECONNECT_CLIENTS: connect again"), GetErrorParts(client.Read().Error!))
        );
        Assert.Equal("SELECT 1", laterClient.Query("SELECT 1").Tag);
        Assert.Equal("SELECT 1", otherClient.Query("SELECT 1").Tag);
        Assert.Contains("RECONNECT_CLIENTS", console.QueryShowColumn("CLOSES", "reason"));
    }

    [Fact]
    public async Task Kill_disconnects_all_clients_and_pauses()
    {
        await using var harness = await PoolerHarness.StartAsync();
        var console = harness.Connect();
        var busyClient = harness.Connect("a", "app");
        busyClient.Query("BEGIN");
        var otherClient = harness.Connect("a", "list");

        Assert.Equal("KILL", console.Query("KILL app").Tag);
        Assert.Equal(("FATAL", "57P01", "admin forced disconnect"), GetErrorParts(busyClient.Read().Error!));
        Assert.True(busyClient.Peer.InputEnded);
        Assert.True(harness.Servers[0].InputEnded || harness.Servers[0].Error != 0);
        Assert.Equal("SELECT 1", otherClient.Query("SELECT 1").Tag);
        var laterClient = harness.Connect("b", "app");
        Assert.Equal("", laterClient.Query("SELECT 1").MessageTypes);
        Assert.Equal("RESUME", console.Query("RESUME app").Tag);
        Assert.Equal("SELECT 1", laterClient.AdvanceAndRead(s_oneSecond).Tag);
    }

    [Fact]
    public async Task Kill_client_disconnects_one_client()
    {
        await using var harness = await PoolerHarness.StartAsync();
        var console = harness.Connect();
        var killedClient = harness.Connect("a", "app");
        var otherClient = harness.Connect("b", "app");
        var id = console.Query("SHOW CLIENTS").Rows.Single(row => row[1] == "a")[^2];

        Assert.Equal("KILL_CLIENT", console.Query($"KILL_CLIENT {id}").Tag);
        Assert.Equal("admin forced disconnect", killedClient.Read().Error!.Message);
        Assert.Equal("SELECT 1", otherClient.Query("SELECT 1").Tag);
        Assert.Equal("client not found", console.Query($"KILL_CLIENT {id}").Error!.Message);
    }

    [Fact]
    public async Task Reload_applies_a_valid_file_and_keeps_the_settings_for_an_invalid_one()
    {
        var file = Path.Combine(Path.GetTempPath(), $"dcp-reload-{Guid.NewGuid():N}.ini");
        try
        {
            await using var harness = await PoolerHarness.StartAsync(configFile: file);
            var console = harness.Connect();
            await File.WriteAllTextAsync(
                file,
                $"{PoolerHarness.BaseConfig}\nmax_client_conn = 7\nlisten_port = 9999",
                TestContext.Current.CancellationToken
            );
            Assert.Equal("RELOAD", console.Query("RELOAD").Tag);
            Assert.Equal(7, harness.Pooler.Host.Settings.MaxClientConn);
            Assert.Equal(6432, harness.Pooler.Host.Settings.ListenPort);

            await File.WriteAllTextAsync(
                file,
                $"{PoolerHarness.BaseConfig}\nmax_client_conn = lots",
                TestContext.Current.CancellationToken
            );
            Assert.Equal(
                ("ERROR", "F0000", "RELOAD failed, see logs for additional details"),
                GetErrorParts(console.Query("RELOAD").Error!)
            );
            Assert.Equal(7, harness.Pooler.Host.Settings.MaxClientConn);
        }
        finally
        {
            File.Delete(file);
        }
    }

    [Fact]
    public async Task Reload_reads_the_file_that_SET_conffile_names()
    {
        using TempFolder folder = new();
        var otherFile = folder.Write("other.ini", $"{PoolerHarness.BaseConfig}\nmax_client_conn = 7\n");
        await using var harness = await PoolerHarness.StartAsync(
            configFile: folder.Write("dcp.ini", PoolerHarness.BaseConfig)
        );
        var console = harness.Connect();

        Assert.Null(console.Query($"SET conffile = '{otherFile}'").Error);
        Assert.Equal("RELOAD", console.Query("RELOAD").Tag);

        Assert.Equal(7, harness.Pooler.Host.Settings.MaxClientConn);
    }

    [Fact]
    public async Task A_handover_without_a_socket_allows_another_attempt()
    {
        await using var harness = await PoolerHarness.StartAsync();
        var pooler = harness.Pooler;

        Assert.True(pooler.TryBeginHandover());
        Assert.False(pooler.TryBeginHandover());
        pooler.HandOver(-1);
        Assert.True(pooler.TryBeginHandover());
    }

    [Fact]
    public async Task Shutdown_gives_no_response()
    {
        await using var harness = await PoolerHarness.StartAsync();
        var console = harness.Connect();

        Assert.Equal("", console.Query("SHUTDOWN").MessageTypes);
        Assert.True(console.Peer.InputEnded);
        harness.Transport.Advance(s_oneSecond);
        Assert.True(harness.Pooler.ShutdownTask.IsCompleted);
    }

    [Theory]
    [InlineData("WAIT_FOR_CLIENTS")]
    [InlineData("wait_for_servers")]
    public async Task A_graceful_SHUTDOWN_responds_and_keeps_the_console_usable(string mode)
    {
        await using var harness = await PoolerHarness.StartAsync();
        var console = harness.Connect();
        var client = harness.Connect("a", "app");
        client.Query("BEGIN");

        Assert.Equal("SHUTDOWN", console.Query($"SHUTDOWN {mode}").Tag);
        Assert.Equal("pooler is shutting down", console.Query("RESUME").Error!.Message);
        Assert.False(harness.Pooler.ShutdownTask.IsCompleted);
        client.Query("COMMIT");
        client.Peer.Close();
        Assert.Equal("SHOW", console.Query("SHOW CLIENTS").Tag);
        harness.Transport.Advance(s_oneSecond);
        Assert.True(harness.Pooler.ShutdownTask.IsCompleted);
    }

    private static (string, string, string) GetErrorParts(ErrorFields error) =>
        (error.Severity, error.SqlState, error.Message);
}
