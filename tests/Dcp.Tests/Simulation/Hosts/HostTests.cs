using System.Net;
using Dcp.Server.Targets;
using Dcp.Tests.Simulation.Scripted;
using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>
/// Databases with several hosts: which one a server goes to, and what happens when one of them goes or comes back.
/// </summary>
public sealed class HostTests
{
    private const string TwoHosts = "host=10.0.0.1,10.0.0.2";

    [Fact]
    public async Task One_dead_host_of_two_causes_no_client_error()
    {
        await using var world = Start(TwoHosts, out _, isSecondListening: false);
        for (var i = 0; i < 10; i++)
            Assert.Equal("in", world.Login().Execute("echo in").Row);

        world.AssertClean();
    }

    [Theory]
    [InlineData("round-robin", 4, 4)]
    [InlineData("leastconn", 4, 4)]
    [InlineData("first", 8, 0)]
    [InlineData("disable", 8, 0)]
    public async Task Servers_are_spread_as_the_policy_says(string policy, int firstHostServers, int secondHostServers)
    {
        await using var world = Start($"{TwoHosts} load_balance_hosts={policy}", out var secondHost);
        world.OccupyServers(8);

        Assert.Equal((firstHostServers, secondHostServers), (world.Database.Backends.Count, secondHost.Backends.Count));
        world.AssertClean();
    }

    [Fact]
    public async Task A_host_marked_down_loses_its_idle_servers_and_gets_no_new_ones()
    {
        await using var world = Start($"{TwoHosts} check=tcp inter=1s fall=2", out var secondHost);
        world.OccupyServers(8);
        secondHost.StopListening();
        world.AdvanceSeconds(5);
        Assert.Equal((4, 0), (world.Database.Backends.Count, secondHost.Backends.Count));
        Assert.Equal(1, world.Log.Count("server app/10.0.0.2 is DOWN"));

        world.OccupyServers(8);
        Assert.Equal((8, 0), (world.Database.Backends.Count, secondHost.Backends.Count));
        world.AssertClean();
    }

    [Fact]
    public async Task A_server_in_use_stays_with_its_client_without_on_marked_down()
    {
        await using var world = Start(
            "host=10.0.0.2,10.0.0.1 load_balance_hosts=first check=tcp inter=1s fall=2",
            out var secondHost
        );
        var client = world.Login();
        Assert.Null(client.Execute("begin").Error);
        secondHost.StopListening();
        world.AdvanceSeconds(5);
        Assert.Equal("in", client.Execute("echo in").Row);
        Assert.Null(client.Execute("commit").Error);
        Assert.Empty(secondHost.Backends);
        Assert.Equal("in", client.Execute("echo in").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task On_marked_down_closes_servers_in_use()
    {
        await using var world = Start(
            "host=10.0.0.2,10.0.0.1 load_balance_hosts=first check=tcp inter=1s fall=2 on_marked_down=shutdown-sessions",
            out var secondHost
        );
        var client = world.Login();
        client.SendQuery("sleep 60000");
        world.Run();
        secondHost.StopListening();
        world.AdvanceSeconds(5);

        Assert.Empty(secondHost.Backends);
        Assert.True(client.IsClosed || client.ResponseCount > 0);
        world.AssertClean();
    }

    [Fact]
    public async Task Existing_servers_are_rebalanced_when_a_host_comes_back()
    {
        await using var world = Start($"{TwoHosts} check=tcp inter=1s fall=1 rise=1", out var secondHost);
        secondHost.StopListening();
        world.AdvanceSeconds(3);
        world.OccupyServers(8);
        Assert.Equal((8, 0), (world.Database.Backends.Count, secondHost.Backends.Count));

        secondHost.Start();
        world.AdvanceSeconds(10);
        Assert.Equal((4, 4), (world.Database.Backends.Count, secondHost.Backends.Count));
        var loginsBefore = world.Database.LoginCount + secondHost.LoginCount;
        world.AdvanceSeconds(30);
        Assert.Equal(loginsBefore, world.Database.LoginCount + secondHost.LoginCount);
        world.AssertClean();
    }

    [Fact]
    public async Task No_more_busy_servers_are_moved_than_necessary()
    {
        await using var world = Start(
            $"{TwoHosts} check=tcp inter=1s fall=1 rise=1 pool_mode=session",
            out var secondHost
        );
        secondHost.StopListening();
        world.AdvanceSeconds(3);
        SimClient[] clients = [.. Enumerable.Range(0, 8).Select(_ => world.Login())];
        Assert.All(clients, client => Assert.Equal("in", client.Execute("echo in").Row));
        secondHost.Start();
        world.AdvanceSeconds(20);
        Assert.Equal((8, 0), (world.Database.Backends.Count, secondHost.Backends.Count));
        foreach (var client in clients)
            client.Terminate();
        world.AdvanceSeconds(1);

        Assert.Equal(4, world.Database.Backends.Count);
        world.AssertClean();
    }

    [Fact]
    public async Task Without_checks_a_promotion_is_detected_within_a_second_even_after_a_long_wait()
    {
        await using var world = Start(
            $"{TwoHosts} target_session_attrs=primary",
            out var secondHost,
            settings: "query_wait_timeout = 0"
        );
        SetRole(world.Database, isStandby: true);
        SetRole(secondHost, isStandby: true);
        var client = world.BeginLogin();
        world.AdvanceSeconds(50);
        Assert.False(client.IsLoggedIn);

        SetRole(secondHost, isStandby: false);
        world.AdvanceSeconds(1.1);
        Assert.True(client.IsLoggedIn);
        world.AssertClean();
    }

    [Fact]
    public async Task Slow_start_fills_a_host_gradually()
    {
        await using var world = Start($"{TwoHosts} check=tcp inter=1s fall=1 rise=1 slowstart=60s", out var secondHost);
        secondHost.StopListening();
        world.AdvanceSeconds(3);
        world.OccupyServers(8);
        secondHost.Start();
        world.AdvanceSeconds(15);
        var earlyServerCount = secondHost.Backends.Count;
        world.AdvanceSeconds(70);

        Assert.InRange(earlyServerCount, 0, 2);
        Assert.Equal((4, 4), (world.Database.Backends.Count, secondHost.Backends.Count));
        world.AssertClean();
    }

    [Fact]
    public async Task When_every_host_is_down_clients_wait_and_are_served_as_soon_as_one_is_up()
    {
        await using var world = Start($"{TwoHosts} check=tcp inter=1s fall=1 rise=1", out var secondHost);
        secondHost.StopListening();
        world.Database.StopListening();
        world.AdvanceSeconds(3);
        var client = world.BeginLogin();
        world.AdvanceSeconds(20);
        Assert.False(client.IsLoggedIn);

        world.Database.Start();
        world.AdvanceSeconds(1.2);
        Assert.True(client.IsLoggedIn);
        world.AssertClean();
    }

    [Fact]
    public async Task A_host_that_does_not_answer_leaves_time_for_the_next()
    {
        await using var world = Start(
            "host=10.0.0.2,10.0.0.1",
            out var secondHost,
            settings: "server_connect_timeout = 6"
        );
        secondHost.LoginBehaviour = LoginBehaviour.Silent;
        var client = world.BeginLogin();
        world.AdvanceSeconds(3.1);
        Assert.True(client.IsLoggedIn);

        // From now on the responsive host is tried first.
        world.OccupyServers(3);
        world.AssertClean();
    }

    [Theory]
    [InlineData("read-write", true)]
    [InlineData("primary", true)]
    [InlineData("standby", false)]
    [InlineData("read-only", false)]
    [InlineData("prefer-standby", false)]
    public async Task Servers_go_to_hosts_of_the_role_that_is_asked_for(string sessionAttrs, bool expectsPrimary)
    {
        await using var world = Start($"{TwoHosts} target_session_attrs={sessionAttrs}", out var secondHost);
        SetRole(world.Database, isStandby: true);
        SetRole(secondHost, isStandby: false);
        world.OccupyServers(4);

        Assert.Equal(expectsPrimary ? (0, 4) : (4, 0), (world.Database.Backends.Count, secondHost.Backends.Count));
        world.AssertClean();
    }

    [Fact]
    public async Task Without_a_standby_prefer_standby_takes_the_primary()
    {
        await using var world = Start($"{TwoHosts} target_session_attrs=prefer-standby", out var secondHost);
        SetRole(world.Database, isStandby: false);
        secondHost.StopListening();

        Assert.Equal("in", world.Login().Execute("echo in").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_promotion_moves_the_servers_and_fails_no_waiting_client()
    {
        await using var world = Start($"{TwoHosts} target_session_attrs=read-write", out var secondHost);
        SetRole(world.Database, isStandby: false);
        SetRole(secondHost, isStandby: true);
        var client = world.Login();
        Assert.Equal("1", client.Execute("echo 1").Row);
        world.Database.Stop();
        world.Run();
        client.SendQuery("echo 2");
        world.AdvanceSeconds(2);
        Assert.Equal(0, client.ResponseCount);

        SetRole(secondHost, isStandby: false);
        world.AdvanceSeconds(5);
        Assert.Equal("2", client.ReadResponse().Row);
        Assert.Single(secondHost.Backends);
        world.AssertClean();
    }

    [Theory]
    [InlineData("standby")]
    [InlineData("prefer-standby")]
    public async Task A_host_that_says_it_was_promoted_is_no_longer_used_as_a_standby(string sessionAttrs)
    {
        await using var world = Start($"{TwoHosts} target_session_attrs={sessionAttrs}", out var secondHost);
        SetRole(world.Database, isStandby: true);
        SetRole(secondHost, isStandby: true);
        world.OccupyServers(4);
        SetRole(world.Database, isStandby: false);
        foreach (var backend in world.Database.Backends.ToArray())
            backend.SendUnsolicited(connection =>
                BackendMessages.WriteParameterStatus(connection, "in_hot_standby", "off")
            );
        world.AdvanceSeconds(1);
        Assert.Empty(world.Database.Backends);

        world.OccupyServers(4);
        Assert.Equal((0, 4), (world.Database.Backends.Count, secondHost.Backends.Count));
        world.AssertClean();
    }

    [Fact]
    public async Task Draining_a_host_on_the_console_empties_it()
    {
        await using var world = Start(TwoHosts, out var secondHost);
        world.OccupyServers(8);
        GetTargets(world).TrySetStateOrWeight("10.0.0.2", AdminState.Drain, null);
        world.AdvanceSeconds(1);
        Assert.Equal((4, 0), (world.Database.Backends.Count, secondHost.Backends.Count));

        GetTargets(world).TrySetStateOrWeight("10.0.0.2", AdminState.Ready, null);
        world.OccupyServers(8);
        world.AdvanceSeconds(10);
        Assert.Equal((4, 4), (world.Database.Backends.Count, secondHost.Backends.Count));
        world.AssertClean();
    }

    [Theory]
    [InlineData("host=10.0.0.1,10.0.0.2 check=tcp inter=2s")]
    [InlineData("host=10.0.0.1,10.0.0.2 check=pgsql inter=1s")]
    [InlineData("host=10.0.0.1,10.0.0.2")]
    public async Task Servers_still_count_for_their_host_after_a_reload_changes_the_check(string entry)
    {
        await using var world = Start($"{TwoHosts} check=tcp inter=1s", out var secondHost);
        world.OccupyServers(8);
        Assert.Null(
            world.Reload(new WorldOptions { Databases = $"app = {entry}", Settings = "default_pool_size = 8" })
        );
        Assert.Equal([4, 4], GetTargets(world).States.Select(target => target.ConnectionCount));

        GetTargets(world).TrySetStateOrWeight("10.0.0.2", AdminState.Maint, null);
        world.AdvanceSeconds(1);
        Assert.Empty(secondHost.Backends);
        world.AssertClean();
    }

    [Fact]
    public async Task A_host_that_is_down_stays_down_after_a_reload_until_its_new_check_passes()
    {
        await using var world = Start($"{TwoHosts} check=tcp inter=1s fall=1 rise=2", out var secondHost);
        secondHost.StopListening();
        world.AdvanceSeconds(3);
        world.Reload(
            new WorldOptions
            {
                Databases = $"app = {TwoHosts} check=tcp inter=500ms fall=1 rise=2",
                Settings = "default_pool_size = 8",
            }
        );
        Assert.Equal([true, false], GetTargets(world).States.Select(target => target.IsUp));

        secondHost.Start();
        world.AdvanceSeconds(2);
        Assert.Equal([true, true], GetTargets(world).States.Select(target => target.IsUp));
        world.AssertClean();
    }

    private static TargetSet GetTargets(World world) =>
        world.Pooler.Host.Registry.Databases.Single(database => database.Name == "app").Targets!;

    private static World Start(
        string entry,
        out ScriptedDatabase secondHost,
        bool isSecondListening = true,
        string settings = ""
    )
    {
        var world = World.Start(
            new WorldOptions { Databases = $"app = {entry}", Settings = $"default_pool_size = 8\n{settings}" }
        );
        secondHost = new ScriptedDatabase(world.Network, new IPEndPoint(IPAddress.Parse("10.0.0.2"), 5432));
        if (!isSecondListening)
            secondHost.StopListening();
        world.Run();
        return world;
    }

    private static void SetRole(ScriptedDatabase database, bool isStandby)
    {
        database.Defaults[TargetRole.HotStandbyParameter] = isStandby ? "on" : "off";
        database.Defaults[TargetRole.DefaultReadOnlyParameter] = "off";
    }
}
