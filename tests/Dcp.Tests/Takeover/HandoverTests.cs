using Dcp.Client;
using Dcp.Tests.Hosting;

namespace Dcp.Tests.Takeover;

/// <summary>Whole takeovers. They run alone, because all poolers of a process share its inherited sockets.</summary>
[Collection<StartsProcesses>]
public sealed class HandoverTests
{
    [Fact]
    public async Task The_new_process_accepts_clients_while_the_old_one_still_serves_a_transaction()
    {
        await using var pair = await TakeoverPair.StartAsync();
        var oldClient = await pair.ConnectAsync();
        await oldClient("begin");

        await pair.TakeOverAsync();

        var newClient = await pair.ConnectAsync();
        Assert.Equal("new", (await newClient("echo new")).Rows[0][0]);
        Assert.Equal(1, pair.New.Host.ClientCount);
        Assert.Equal("COMMIT", (await oldClient("commit")).Tag);
    }

    [Theory]
    [InlineData(true, "7s")]
    [InlineData(false, "0")]
    public async Task An_idle_server_is_inherited_unless_a_login_trigger_has_made_its_settings(
        bool hasTrigger,
        string timeout
    )
    {
        await using var pair = await TakeoverPair.StartAsync("default_pool_size = 1");
        pair.Database.Defaults["server_version"] = "17.2";
        pair.Database.Schema.LoginTrigger = hasTrigger ? ("statement_timeout", timeout) : null;
        var oldClient = await pair.ConnectAsync();
        var oldProcessId = (await oldClient("pid")).Rows[0][0];
        await pair.WaitUntilAsync(() => pair.Old.Host.Pools.All.Single().Snapshot().IdleCount == 1);

        await pair.TakeOverAsync();
        await pair.WaitUntilAsync(() => pair.New.Host.ClientCount == 1);

        var newClient = await pair.ConnectAsync();
        Assert.Equal(timeout, (await newClient("show statement_timeout")).Rows[0][0]);
        Assert.Equal(hasTrigger, (await newClient("pid")).Rows[0][0] != oldProcessId);
    }

    /// <summary>Otherwise the first lastval after a takeover would find no value.</summary>
    [Fact]
    public async Task The_new_process_knows_that_a_pool_s_clients_call_lastval()
    {
        await using var pair = await TakeoverPair.StartAsync();
        var oldClient = await pair.ConnectAsync();
        await oldClient("echo lastval()");
        await oldClient("begin");
        var calls = pair.Old.Host.Pools.All.Single().Sequences.Calls;

        await pair.TakeOverAsync();

        Assert.NotEqual(default, calls);
        Assert.Equal(calls, pair.New.Host.Pools.All.Single().Sequences.Calls);
    }

    [Theory]
    [InlineData("echo idle", "PAUSE", "cannot take over while paused or suspended")]
    [InlineData("echo idle", "SUSPEND", "cannot take over while paused or suspended")]
    [InlineData("begin", "SHUTDOWN WAIT_FOR_CLIENTS", "pooler is shutting down")]
    public async Task A_process_that_is_paused_or_stopping_refuses_a_takeover(string sql, string command, string reason)
    {
        await using var pair = await TakeoverPair.StartAsync();
        var client = await pair.ConnectAsync();
        await client(sql);
        var console = await pair.ConnectAsync("pgbouncer", "pgbouncer");
        await console(command);

        var refusal = await Assert.ThrowsAsync<ServerErrorException>(() => console("TAKEOVER"));

        Assert.Equal(reason, refusal.Message);
    }

    [Fact]
    public async Task A_session_s_server_moves_with_its_superuser_status_and_may_stay()
    {
        await using var pair = await TakeoverPair.StartAsync("[users]\nalice = pool_mode=session");
        pair.Database.Defaults["is_superuser"] = "on";
        var client = await pair.ConnectAsync();
        await client("set is_superuser to off");

        await pair.TakeOverAsync();
        await pair.WaitUntilAsync(() => pair.New.Host.ClientCount == 1);
        await client("echo moved");

        var server = Assert.Single(pair.New.Host.Pools.All.Single().Snapshot().Servers);
        Assert.Equal(("off", null), (server.ReportedSuperuser, server.CloseReason));
    }

    [Theory]
    [InlineData("pgbouncer", "in clear")]
    [InlineData("boss", "")]
    public async Task SHOW_FDS_gives_a_plain_password_only_to_the_owner(string user, string expected)
    {
        await using var pair = await TakeoverPair.StartAsync("auth_user = alice\nauth_query = secret $1");
        pair.Database.Secrets["erin"] = "in clear";
        await pair.ConnectAsync("erin");
        var console = await pair.ConnectAsync(user, "pgbouncer");

        var rows = (await console("SHOW FDS")).RowsByColumn();

        Assert.Equal(expected, rows.Single(row => row["task"] == "client")["password"]);
    }

    [Theory]
    [InlineData("pgbouncer", true, true)]
    [InlineData("pgbouncer", false, false)]
    [InlineData("boss", true, false)]
    public async Task SHOW_FDS_gives_the_sockets_only_to_the_owner_after_SUSPEND(
        string user,
        bool isSuspended,
        bool getsSockets
    )
    {
        await using var pair = await TakeoverPair.StartAsync();

        var (rowCount, socketCount) = await pair.ReceiveSocketsAsync(
            user,
            isSuspended ? "SUSPEND" : "SHOW VERSION",
            "SHOW FDS"
        );

        Assert.NotEqual(0, rowCount);
        Assert.Equal(getsSockets ? rowCount : 0, socketCount);
    }
}
