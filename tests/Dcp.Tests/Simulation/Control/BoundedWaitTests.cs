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
        var (pinnedClient, admin) = (LoginPinned(world), LoginAdmin(world));
        var pid = pinnedClient.Execute("pid").Row;

        var pauseResponse = ExecuteAndWait(world, admin, $"PAUSE{database}", seconds: 0.1);
        pinnedClient.SendQuery("pid");
        world.AdvanceSeconds(30);

        Assert.Equal("PAUSE", pauseResponse.Tag);
        Assert.Contains("pinned clients keep 1 server connection open", Assert.Single(pauseResponse.Notices));
        Assert.Equal(0, pinnedClient.ResponseCount);
        admin.Execute($"RESUME{database}");
        Assert.Equal(pid, pinnedClient.ReadResponse().Row);
        Assert.Equal("WAIT_CLOSE", admin.Execute("WAIT_CLOSE").Tag);
        world.AssertClean();
    }

    [Fact]
    public async Task A_pause_waits_for_the_transaction_of_a_pinned_client_but_not_for_its_next()
    {
        await using var world = World.Start(Settings);
        var (pinnedClient, admin) = (LoginPinned(world), LoginAdmin(world));
        pinnedClient.Execute("begin");
        admin.SendQuery("PAUSE");
        world.AdvanceSeconds(1);
        Assert.Equal(0, admin.ResponseCount);

        pinnedClient.SendQuery("commit");
        pinnedClient.SendQuery("echo next");
        world.AdvanceSeconds(0.5);

        Assert.Equal("PAUSE", admin.ReadResponse().Tag);
        world.AssertClean();
    }

    [Fact]
    public async Task A_pinned_client_can_release_a_lock_that_an_open_transaction_may_need()
    {
        await using var world = World.Start(Settings);
        var (pinnedClient, other, admin) = (LoginPinned(world), world.Login(), LoginAdmin(world));
        other.Execute("begin");
        admin.SendQuery("PAUSE");
        world.Run();

        Assert.Equal("unlock", ExecuteAndWait(world, pinnedClient, "echo unlock", seconds: 1.5).Row);

        other.Execute("commit");
        world.AdvanceSeconds(0.5);
        Assert.Equal("PAUSE", admin.ReadResponse().Tag);
        world.AssertClean();
    }

    [Fact]
    public async Task Query_wait_timeout_applies_to_a_pinned_client_during_a_pause()
    {
        await using var world = World.Start($"{Settings}query_wait_timeout = 5");
        var pinnedClient = LoginPinned(world);
        ExecuteAndWait(world, LoginAdmin(world), "PAUSE", seconds: 0.1);

        pinnedClient.SendQuery("echo late");
        world.AdvanceSeconds(6);

        Assert.Equal("query_wait_timeout", pinnedClient.FatalError?.Message);
        world.AssertClean();
    }

    [Theory]
    [InlineData("RECONNECT")]
    [InlineData("restart")]
    public async Task A_pinned_client_gets_an_error_if_its_server_was_closed_during_the_pause(string cause)
    {
        await using var world = World.Start(Settings);
        var (pinnedClient, admin) = (LoginPinned(world), LoginAdmin(world));
        ExecuteAndWait(world, admin, "PAUSE", seconds: 0.1);
        pinnedClient.SendQuery("echo stale");

        if (cause == "RECONNECT")
            admin.Execute(cause);
        else
            world.Database.Stop(ErrorFields.Fatal(SqlState.AdminShutdown, "terminating connection"));
        admin.Execute("RESUME");

        Assert.Equal(SqlState.AdminShutdown, pinnedClient.FatalError?.SqlState);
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

        const string holderPattern =
            @"waiting for 1 server connection; job \(client \d+\) has been idle in transaction";
        var response = admin.ReadResponse();
        Assert.Matches(holderPattern, problem.Text);
        Assert.Matches(holderPattern, Assert.Single(response.Notices));
        Assert.Matches($"^PAUSE timed out after 5 s and was undone: still {holderPattern}", response.Error?.Message);
        Assert.Equal("waited", other.ReadResponse().Row);
        Assert.Equal(0, world.Pooler.Host.Log.Problems.GetActiveCount(ProblemKind.Wait));
        world.AssertClean();
    }

    [Fact]
    public async Task PAUSE_with_an_invalid_timeout_pauses_nothing()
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
        var (pinnedClient, admin) = (LoginPinned(world), LoginAdmin(world));
        admin.Execute("RECONNECT");
        world.AdvanceSeconds(30);
        Assert.False(pinnedClient.IsClosed);

        Assert.Equal("WAIT_CLOSE", ExecuteAndWait(world, admin, "WAIT_CLOSE", seconds: 3).Tag);

        Assert.Contains("locks and temporary tables are gone", pinnedClient.FatalError?.Detail);
        world.AssertClean();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Wait_close_ends_although_a_pinned_client_is_never_idle(int pipelineLength)
    {
        await using var world = World.Start(Settings);
        var (pinnedClient, admin) = (LoginPinned(world), LoginAdmin(world));
        admin.Execute("RECONNECT");
        admin.SendQuery("WAIT_CLOSE");
        for (var i = 1; i < pipelineLength; i++)
            pinnedClient.SendExtended("sleep 370");

        for (var round = 0; round < 15 && !pinnedClient.IsClosed; round++)
        {
            pinnedClient.SendExtended("sleep 370");
            world.AdvanceSeconds(0.37);
        }

        Assert.Contains("locks and temporary tables are gone", pinnedClient.FatalError?.Detail);
        world.AdvanceSeconds(0.2);
        Assert.Equal("WAIT_CLOSE", admin.ReadResponse().Tag);
        world.AssertClean();
    }

    [Fact]
    public async Task Wait_close_can_time_out_and_interrupts_no_transaction()
    {
        await using var world = World.Start(Settings);
        var (pinnedClient, admin) = (LoginPinned(world), LoginAdmin(world));
        pinnedClient.Execute("begin");
        admin.Execute("RECONNECT");

        Assert.Equal(SqlState.QueryCanceled, ExecuteAndWait(world, admin, "WAIT_CLOSE app 5", seconds: 6).SqlState);

        Assert.Equal("COMMIT", pinnedClient.Execute("commit").Tag);
        world.AssertClean();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(2)]
    [InlineData(9)]
    public async Task A_shutdown_disconnects_pinned_clients_after_the_last_transaction_or_5_s(int seconds)
    {
        await using var world = World.Start(Settings);
        var (pinnedClient, other) = (LoginPinned(world), world.Login());
        other.Execute("begin");

        world.Pooler.Shutdown(ShutdownMode.WaitForServers);
        world.AdvanceSeconds(seconds);
        Assert.Equal((seconds > 5, false), (pinnedClient.IsClosed, world.Pooler.ShutdownTask.IsCompleted));
        Assert.Equal("COMMIT", other.Execute("commit").Tag);
        world.AdvanceSeconds(1.5);

        Assert.True(world.Pooler.ShutdownTask.IsCompleted);
        Assert.Equal("server shutting down", pinnedClient.FatalError?.Message);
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

        Assert.True(world.Pooler.ShutdownTask.IsCompleted);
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

    private static SimResponse ExecuteAndWait(World world, SimClient client, string sql, double seconds)
    {
        client.SendQuery(sql);
        world.AdvanceSeconds(seconds);
        return client.ReadResponse();
    }
}
