using Dcp.Server.Config.Schema;

namespace Dcp.Tests.Simulation;

/// <summary>SET and RELOAD change the limits of clients that are connected already.</summary>
public sealed class SessionReconfigurationTests
{
    [Theory]
    [InlineData("query_wait_timeout", "53300", "query_wait_timeout")]
    [InlineData("query_timeout", "57014", "query_timeout")]
    public async Task A_changed_limit_also_applies_to_clients_that_already_wait(
        string setting,
        string sqlState,
        string message
    )
    {
        await using var world = World.Start("default_pool_size = 1\nquery_wait_timeout = 120");
        var (one, two) = (world.Login(), world.Login());
        one.SendQuery("begin");
        world.Run();
        two.SendQuery("echo two");
        world.AdvanceSeconds(7);
        Set(world, setting, "10");
        world.AdvanceSeconds(2.5);
        Assert.False(two.IsClosed);
        world.AdvanceSeconds(1);

        Assert.Equal((sqlState, message), (two.FatalError?.SqlState, two.FatalError?.Message));
        Assert.False(one.IsClosed);
        world.AssertClean();
    }

    [Fact]
    public async Task A_new_timeout_that_has_already_passed_ends_the_wait_at_once()
    {
        await using var world = World.Start("default_pool_size = 1\nquery_wait_timeout = 0");
        var (one, two) = (world.Login(), world.Login());
        one.SendQuery("begin");
        world.Run();
        two.SendQuery("echo two");
        world.AdvanceSeconds(300);
        Set(world, "query_wait_timeout", "20");
        world.AdvanceSeconds(0.3);

        Assert.Equal("query_wait_timeout", two.FatalError?.Message);
        world.AssertClean();
    }

    [Fact]
    public async Task A_longer_timeout_extends_a_wait_and_zero_disables_it()
    {
        await using var world = World.Start("default_pool_size = 1\nquery_wait_timeout = 5");
        var (one, two) = (world.Login(), world.Login());
        one.SendQuery("begin");
        world.Run();
        two.SendQuery("echo two");
        world.AdvanceSeconds(4);
        Set(world, "query_wait_timeout", "20");
        world.AdvanceSeconds(15);
        Assert.False(two.IsClosed);
        Set(world, "query_wait_timeout", "0");
        world.AdvanceSeconds(600);
        one.Execute("commit");

        Assert.Equal("two", two.ReadResponse().Row);
        world.AssertClean();
    }

    [Theory]
    [InlineData("transaction")]
    [InlineData("session")]
    public async Task A_lowered_timeout_disconnects_a_client_that_is_already_idle(string mode)
    {
        await using var world = World.Start($"pool_mode = {mode}");
        var client = world.Login();
        client.Execute("echo idle");
        world.AdvanceSeconds(50);
        Set(world, "client_idle_timeout", "60");
        world.AdvanceSeconds(9);
        Assert.False(client.IsClosed);
        world.AdvanceSeconds(1.5);

        Assert.Equal("client_idle_timeout", client.FatalError?.Message);
        world.AssertClean();
    }

    [Theory]
    [InlineData("idle_transaction_timeout", "idle transaction timeout")]
    [InlineData("transaction_timeout", "transaction timeout")]
    public async Task A_lowered_timeout_ends_an_open_transaction(string setting, string message)
    {
        await using var world = World.Start();
        var client = world.Login();
        client.Execute("begin");
        world.AdvanceSeconds(50);
        Set(world, setting, "60");
        world.AdvanceSeconds(9);
        Assert.False(client.IsClosed);
        world.AdvanceSeconds(1.5);

        Assert.Equal(message, client.FatalError?.Message);
        world.AssertClean();
    }

    [Fact]
    public async Task A_lowered_timeout_ends_a_running_query()
    {
        await using var world = World.Start();
        var client = world.Login();
        client.SendQuery("sleep 100000");
        world.AdvanceSeconds(5);
        Set(world, "query_timeout", "10");
        world.AdvanceSeconds(4.5);
        Assert.False(client.IsClosed);
        world.AdvanceSeconds(1);

        Assert.Equal("query timeout (outcome unknown, may have committed)", client.FatalError?.Message);
        world.AssertClean();
    }

    [Fact]
    public async Task A_changed_limit_also_applies_to_logins_that_have_begun()
    {
        await using var world = World.Start("client_login_timeout = 60");
        var client = world.Connect();
        world.AdvanceSeconds(5);
        Set(world, "client_login_timeout", "7");
        world.AdvanceSeconds(1.5);
        Assert.False(client.IsClosed);
        world.AdvanceSeconds(1);

        Assert.Equal("client_login_timeout", client.FatalError?.Message);
        world.AssertClean();
    }

    [Theory]
    [InlineData("client_login_timeout", "client_login_timeout")]
    [InlineData("query_wait_timeout", "query_wait_timeout")]
    public async Task A_changed_timeout_applies_to_a_login_that_waits_for_a_server(string setting, string message)
    {
        await using var world = World.Start(
            "client_login_timeout = 60\nquery_wait_timeout = 50\nserver_connect_timeout = 20"
        );
        world.Database.LoginBehaviour = Scripted.LoginBehaviour.Silent;
        var client = world.BeginLogin();
        world.AdvanceSeconds(5);
        Set(world, setting, "7");
        world.AdvanceSeconds(1.5);
        Assert.False(client.IsClosed);
        world.AdvanceSeconds(1);

        Assert.Equal(message, client.FatalError?.Message);
        world.AssertClean();
    }

    [Fact]
    public async Task A_user_keeps_its_own_limit_and_a_reload_changes_it()
    {
        await using var world = World.Start(new WorldOptions { UserEntries = "alice = client_idle_timeout=30" });
        var client = world.Login();
        Set(world, "client_idle_timeout", "10");
        world.AdvanceSeconds(20);
        Assert.False(client.IsClosed);
        Assert.Null(world.Reload(new WorldOptions { UserEntries = "alice = client_idle_timeout=25" }));
        world.AdvanceSeconds(6);

        Assert.Equal("client_idle_timeout", client.FatalError?.Message);
        world.AssertClean();
    }

    [Fact]
    public async Task Client_login_timeout_does_not_apply_after_the_login()
    {
        await using var world = World.Start("client_login_timeout = 60");
        var client = world.Login();
        client.Execute("begin");
        world.AdvanceSeconds(30);
        Set(world, "client_login_timeout", "5");
        world.AdvanceSeconds(30);

        Assert.Equal("busy", client.Execute("echo busy").Row);
        world.AssertClean();
    }

    private static void Set(World world, string setting, string value)
    {
        Assert.Equal(SettingOutcome.Changed, world.Pooler.Set(setting, value).Outcome);
        world.Run();
    }
}
