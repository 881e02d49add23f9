using Dcp.Server.Admin;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>PAUSE, WAIT_CLOSE and shutdowns with clients that do not release their servers.</summary>
public sealed class BoundedWaitTests
{
    private const string Settings = "admin_users = dave\ndefault_pool_size = 3\n";

    [Theory]
    [InlineData(" app")]
    [InlineData("")]
    public async Task A_pinned_client_keeps_its_server_through_a_pause_and_waits_like_any_other(string database)
    {
        await using var world = World.Start(Settings);
        var (pinned, admin) = (LoginPinned(world), LoginAdmin(world));
        var pid = pinned.Execute("pid").Row;

        var pause = Run(world, admin, $"PAUSE{database}", seconds: 0.1);
        pinned.SendQuery("pid");
        world.AdvanceSeconds(30);

        Assert.Equal("PAUSE", pause.Tag);
        Assert.Contains("pinned clients keep 1 server connection open", Assert.Single(pause.Notices));
        Assert.Equal(0, pinned.ResponseCount);
        admin.Execute($"RESUME{database}");
        Assert.Equal(pid, pinned.ReadResponse().Row);
        Assert.Equal("WAIT_CLOSE", admin.Execute("WAIT_CLOSE").Tag);
        world.AssertClean();
    }

    [Fact]
    public async Task A_pause_waits_for_the_transaction_of_a_pinned_client_but_not_for_its_next()
    {
        await using var world = World.Start(Settings);
        var (pinned, admin) = (LoginPinned(world), LoginAdmin(world));
        pinned.Execute("begin");
        admin.SendQuery("PAUSE");
        world.AdvanceSeconds(1);
        Assert.Equal(0, admin.ResponseCount);

        pinned.SendQuery("commit");
        pinned.SendQuery("echo next");
        world.AdvanceSeconds(0.5);

        Assert.Equal("PAUSE", admin.ReadResponse().Tag);
        world.AssertClean();
    }

    [Fact]
    public async Task A_pinned_client_can_release_a_lock_that_an_open_transaction_may_need()
    {
        await using var world = World.Start(Settings);
        var (pinned, other, admin) = (LoginPinned(world), world.Login(), LoginAdmin(world));
        other.Execute("begin");
        admin.SendQuery("PAUSE");
        world.Run();

        Assert.Equal("unlock", Run(world, pinned, "echo unlock", seconds: 1.5).Row);

        other.Execute("commit");
        world.AdvanceSeconds(0.5);
        Assert.Equal("PAUSE", admin.ReadResponse().Tag);
        world.AssertClean();
    }

    [Fact]
    public async Task The_held_request_of_a_pinned_client_has_query_wait_timeout()
    {
        await using var world = World.Start($"{Settings}query_wait_timeout = 5");
        var pinned = LoginPinned(world);
        Run(world, LoginAdmin(world), "PAUSE", seconds: 0.1);

        pinned.SendQuery("echo late");
        world.AdvanceSeconds(6);

        Assert.Equal("query_wait_timeout", pinned.FatalError?.Message);
        world.AssertClean();
    }

    [Theory]
    [InlineData("RECONNECT")]
    [InlineData("restart")]
    public async Task A_pinned_client_learns_that_its_server_did_not_outlast_the_pause(string cause)
    {
        await using var world = World.Start(Settings);
        var (pinned, admin) = (LoginPinned(world), LoginAdmin(world));
        Run(world, admin, "PAUSE", seconds: 0.1);
        pinned.SendQuery("echo stale");

        if (cause == "RECONNECT")
            admin.Execute(cause);
        else
            world.Database.Stop(ErrorFields.Fatal(SqlState.AdminShutdown, "terminating connection"));
        admin.Execute("RESUME");

        Assert.Equal(SqlState.AdminShutdown, pinned.FatalError?.SqlState);
        Assert.Empty(world.Database.GetExecuted("echo stale"));
        world.AssertClean();
    }

    [Theory]
    [InlineData("PAUSE app 5")]
    [InlineData("PAUSE \"\" 5s")]
    public async Task A_pause_that_times_out_is_undone_and_names_the_client(string command)
    {
        await using var world = World.Start(Settings);
        var (holder, other) = (world.Login("alice", "app", ("application_name", "job")), world.Login());
        holder.Execute("begin");
        var admin = LoginAdmin(world);
        admin.SendQuery(command);
        world.Run();
        other.SendQuery("echo waited");

        world.AdvanceSeconds(4.5);
        var problem = Assert.Single(world.Pooler.Host.Log.Problems.All, problem => problem.Kind == ProblemKind.Wait);
        world.AdvanceSeconds(2);

        const string holderText = @"waiting for 1 server connection; job \(client \d+\) has been idle in transaction";
        var response = admin.ReadResponse();
        Assert.Matches(holderText, problem.Text);
        Assert.Matches(holderText, Assert.Single(response.Notices));
        Assert.Matches($"^PAUSE timed out after 5 s and was undone: still {holderText}", response.Error?.Message);
        Assert.Equal("waited", other.ReadResponse().Row);
        Assert.Equal(0, world.Pooler.Host.Log.Problems.GetActiveCount(ProblemKind.Wait));
        world.AssertClean();
    }

    [Fact]
    public async Task An_invalid_time_pauses_nothing()
    {
        await using var world = World.Start(Settings);

        Assert.Contains("expects a duration", LoginAdmin(world).Execute("PAUSE app soon").Error?.Message);

        Assert.Equal("on", world.Login().Execute("echo on").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task Reconnect_leaves_a_pinned_client_alone_until_wait_close_needs_its_server()
    {
        await using var world = World.Start(Settings);
        var (pinned, admin) = (LoginPinned(world), LoginAdmin(world));
        admin.Execute("RECONNECT");
        world.AdvanceSeconds(30);
        Assert.False(pinned.IsClosed);

        Assert.Equal("WAIT_CLOSE", Run(world, admin, "WAIT_CLOSE", seconds: 3).Tag);

        Assert.Contains("locks and temporary tables are gone", pinned.FatalError?.Detail);
        world.AssertClean();
    }

    [Fact]
    public async Task Wait_close_can_time_out_and_interrupts_no_transaction()
    {
        await using var world = World.Start(Settings);
        var (pinned, admin) = (LoginPinned(world), LoginAdmin(world));
        pinned.Execute("begin");
        admin.Execute("RECONNECT");

        Assert.Equal(SqlState.QueryCanceled, Run(world, admin, "WAIT_CLOSE app 5", seconds: 6).SqlState);

        Assert.Equal("COMMIT", pinned.Execute("commit").Tag);
        world.AssertClean();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    [InlineData(9)]
    public async Task A_shutdown_waits_for_transactions_and_then_or_after_5_s_disconnects_pinned_clients(int seconds)
    {
        await using var world = World.Start(Settings);
        var (pinned, other) = (LoginPinned(world), world.Login());
        other.Execute("begin");

        world.Pooler.Shutdown(ShutdownMode.WaitForServers);
        world.AdvanceSeconds(seconds);
        Assert.Equal((seconds > 5, false), (pinned.IsClosed, world.Pooler.Ended.IsCompleted));
        Assert.Equal("COMMIT", other.Execute("commit").Tag);
        world.AdvanceSeconds(1.5);

        Assert.True(world.Pooler.Ended.IsCompleted);
        Assert.Equal("server shutting down", pinned.FatalError?.Message);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Shutdown_timeout_ends_the_wait_for_an_idle_transaction(bool waitsForClients)
    {
        await using var world = World.Start("shutdown_timeout = 20");
        var client = world.Login();
        client.Execute("begin");

        world.Pooler.Shutdown(waitsForClients ? ShutdownMode.WaitForClients : ShutdownMode.WaitForServers);
        world.AdvanceSeconds(19);
        Assert.False(client.IsClosed);
        world.AdvanceSeconds(3);

        Assert.True(world.Pooler.Ended.IsCompleted);
        Assert.Equal("server shutting down", client.FatalError?.Message);
        Assert.Equal(waitsForClients ? 0 : 1, world.Log.Count("the shutdown is waiting for 1 server connection"));
    }

    private static SimClient LoginAdmin(World world) => world.Login("dave", "pgbouncer");

    private static SimClient LoginPinned(World world)
    {
        var client = world.Login();
        Assert.Null(client.Execute("create temp table t").Error);
        return client;
    }

    private static SimResponse Run(World world, SimClient client, string sql, double seconds)
    {
        client.SendQuery(sql);
        world.AdvanceSeconds(seconds);
        return client.ReadResponse();
    }
}
