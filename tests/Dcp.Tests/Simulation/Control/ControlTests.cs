using Dcp.Server.Admin;
using Dcp.Server.Pools;
using Dcp.Server.Telemetry;

namespace Dcp.Tests.Simulation;

/// <summary>PAUSE, RESUME, RELOAD and the shutdown modes.</summary>
public sealed class ControlTests
{
    [Fact]
    public async Task Pause_lets_transactions_finish_closes_servers_and_queues_new_requests()
    {
        await using var world = World.Start("default_pool_size = 3");
        var (one, two, three) = (world.Login(), world.Login(), world.Login());
        two.Execute("echo idle");
        one.Execute("begin");
        PoolSet.Pause(world.Pooler.Host.Registry.Databases);
        world.Run();
        Assert.Equal((1, 0), (world.PoolStats().ActiveCount, world.PoolStats().IdleCount));
        two.SendQuery("echo two");
        var lateClient = world.BeginLogin("bob");
        world.AdvanceSeconds(10);
        Assert.Equal(0, two.ResponseCount);
        Assert.False(lateClient.IsLoggedIn);
        Assert.Equal("mine", one.Execute("echo mine").Row);
        one.Execute("commit");
        Assert.Empty(world.PoolStats().Servers);
        Assert.Empty(world.Database.Backends);

        PoolSet.Resume(world.Pooler.Host.Registry.Databases);
        world.Run();

        Assert.Equal("two", two.ReadResponse().Row);
        Assert.True(lateClient.IsLoggedIn);
        Assert.Equal("three", three.Execute("echo three").Row);
        world.AssertClean();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task After_a_pause_new_clients_get_the_database_s_current_parameters(bool pausesAll)
    {
        await using var world = World.Start();
        var databases = world.Pooler.Host.Registry.Databases;
        world.Login().Execute("echo before");
        if (pausesAll)
            world.Pools.PauseAll();
        else
            PoolSet.Pause(databases);
        world.Run();
        var clientDuringPause = world.Login();
        world.Database.Defaults["TimeZone"] = "Asia/Tokyo";

        if (pausesAll)
            world.Pools.ResumeAll();
        else
            PoolSet.Resume(databases);
        var client = world.Login();

        Assert.Equal("UTC", clientDuringPause.Parameters["TimeZone"]);
        Assert.Equal("Asia/Tokyo", client.Parameters["TimeZone"]);
        Assert.Equal("Asia/Tokyo", client.Execute("show TimeZone").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task Pausing_one_database_does_not_affect_the_others()
    {
        await using var world = World.Start();
        var (paused, unpaused) = (world.Login("alice", "app"), world.Login("alice", "other"));
        PoolSet.Pause(world.Pooler.Host.Registry.Databases.Where(database => database.Name == "app"));
        world.Run();
        paused.SendQuery("echo here");
        world.AdvanceSeconds(1);

        Assert.Equal(0, paused.ResponseCount);
        Assert.Equal("there", unpaused.Execute("echo there").Row);
        PoolSet.Resume(world.Pooler.Host.Registry.Databases);
        world.Run();
        Assert.Equal("here", paused.ReadResponse().Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_larger_pool_size_takes_effect_at_the_reload()
    {
        await using var world = World.Start("default_pool_size = 1");
        SimClient[] clients = [.. Enumerable.Range(0, 4).Select(_ => world.Login())];
        foreach (var client in clients)
            client.SendQuery("sleep 1000");
        world.Run();
        Assert.Single(world.Database.Backends);

        Assert.Null(world.Reload(new WorldOptions { Settings = "default_pool_size = 3" }));

        Assert.Equal(3, world.Database.Backends.Count);
        world.AdvanceSeconds(2);
        Assert.All(clients, client => Assert.Equal("slept", client.ReadResponse().Row));
        world.AssertClean();
    }

    [Fact]
    public async Task A_smaller_pool_size_closes_only_the_surplus_servers()
    {
        await using var world = World.Start("default_pool_size = 4");
        SimClient[] clients = [.. Enumerable.Range(0, 4).Select(_ => world.Login())];
        foreach (var client in clients)
            client.SendQuery("sleep 10");
        world.AdvanceSeconds(1);
        Assert.Equal(4, world.PoolStats().IdleCount);

        world.Reload(new WorldOptions { Settings = "default_pool_size = 3" });
        world.AdvanceSeconds(2);

        Assert.Equal(3, world.PoolStats().IdleCount);
        world.AssertClean();
    }

    [Fact]
    public async Task A_database_removed_from_the_file_closes_its_clients_and_servers()
    {
        await using var world = World.Start();
        var (idle, busy, waiting, otherDatabaseClient) = (
            world.Login(),
            world.Login(),
            world.Login("bob"),
            world.Login("alice", "other")
        );
        idle.Execute("echo warm");
        otherDatabaseClient.Execute("echo warm");
        busy.Execute("begin");
        world.Database.LoginDelay = TimeSpan.FromSeconds(1);
        waiting.SendQuery("echo never");

        world.Reload(new WorldOptions { Databases = "other = host=10.0.0.1" });
        world.AdvanceSeconds(2);

        Assert.All([idle, busy, waiting], client => Assert.Equal("database removed", client.FatalError?.Message));
        Assert.Equal("well", otherDatabaseClient.Execute("echo well").Row);
        Assert.Equal("3D000", world.BeginLogin().FatalError?.SqlState);
        Assert.Single(world.Database.Backends);
        world.AssertClean();
    }

    [Fact]
    public async Task Servers_of_a_database_that_has_moved_are_replaced_when_they_are_free()
    {
        await using var world = World.Start();
        Scripted.ScriptedDatabase newHost = new(
            world.Network,
            new System.Net.IPEndPoint(System.Net.IPAddress.Parse("10.0.0.2"), 5432)
        );
        var (idle, busy) = (world.Login(), world.Login());
        busy.Execute("begin");
        idle.Execute("echo warm");

        world.Reload(new WorldOptions { Databases = "app = host=10.0.0.2\nother = host=10.0.0.1" });

        Assert.Single(world.Database.Backends);
        Assert.Equal("new", idle.Execute("echo new").Row);
        Assert.Equal(["new"], newHost.GetExecuted("echo").Select(text => text[5..]));
        busy.Execute("commit");
        Assert.Empty(world.Database.Backends);
        Assert.Equal("new", busy.Execute("echo new").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_reload_of_an_invalid_config_changes_nothing()
    {
        await using var world = World.Start("default_pool_size = 2");
        var client = world.Login();

        var problems = world.Reload(new WorldOptions { Settings = "default_pool_size = many" });

        Assert.NotNull(problems);
        Assert.Contains(problems, problem => problem.Text.Contains("default_pool_size", StringComparison.Ordinal));
        Assert.Equal(2, world.Pooler.Host.Settings.DefaultPoolSize);
        Assert.Equal("well", client.Execute("echo well").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_shutdown_that_waits_for_clients_ends_when_the_last_has_left()
    {
        await using var world = World.Start();
        var (one, two) = (world.Login(), world.Login());
        world.Pooler.Shutdown(ShutdownMode.WaitForClients);
        Assert.True(world.Pooler.Host.IsShuttingDown);
        world.AdvanceSeconds(5);
        Assert.Equal("still here", one.Execute("echo still here").Row);
        Assert.Null(world.TryConnect());
        one.Terminate();
        world.AdvanceSeconds(5);
        Assert.False(world.Pooler.ShutdownTask.IsCompleted);
        two.Terminate();
        world.AdvanceSeconds(1);

        Assert.True(world.Pooler.ShutdownTask.IsCompleted);
    }

    [Fact]
    public async Task A_shutdown_that_waits_for_servers_rejects_new_transactions()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (idle, busy, waiting) = (world.Login(), world.Login(), world.Login());
        busy.Execute("begin");
        waiting.SendQuery("echo waiting");
        world.Run();
        world.Pooler.Shutdown(ShutdownMode.WaitForServers);
        world.AdvanceSeconds(1);
        Assert.Equal("57P01", waiting.FatalError?.SqlState);
        Assert.False(idle.IsClosed);
        idle.SendQuery("echo late");
        world.Run();
        Assert.Equal("57P01", idle.FatalError?.SqlState);
        Assert.Null(world.TryConnect());
        Assert.Equal("mine", busy.Execute("echo mine").Row);
        Assert.False(world.Pooler.ShutdownTask.IsCompleted);
        Assert.Equal("COMMIT", busy.Execute("commit").Tag);
        world.AdvanceSeconds(0.9);
        Assert.False(busy.IsClosed);
        world.AdvanceSeconds(1);

        Assert.Equal("57P01", busy.FatalError?.SqlState);
        Assert.True(world.Pooler.ShutdownTask.IsCompleted);
    }

    [Fact]
    public async Task A_shutdown_that_waits_for_servers_waits_for_clients_in_session_pooling()
    {
        await using var world = World.Start("pool_mode = session");
        var client = world.Login();
        client.Execute("echo idle");
        world.Pooler.Shutdown(ShutdownMode.WaitForServers);
        world.AdvanceSeconds(2);

        Assert.Equal("fine", client.Execute("echo fine").Row);
        Assert.False(world.Pooler.ShutdownTask.IsCompleted);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    public async Task A_shutdown_that_waits_for_servers_disconnects_replication_clients(int missingBytes)
    {
        await using var world = World.Start();
        var client = world.Login("alice", "app", ("replication", "yes"));
        client.SendQuery("sleep 600000");
        world.Run();
        world
            .Database.Backends[0]
            .SendUnsolicited(output => output.Write([(byte)'d', 0, 0, 0, (byte)(missingBytes + 6), 1, 2]));
        world.Run();
        world.Pooler.Shutdown(ShutdownMode.WaitForServers);
        world.AdvanceSeconds(2);

        Assert.True(world.Pooler.ShutdownTask.IsCompleted);
        // No error is sent in mid-message: the client would read it as replication data.
        Assert.Equal(missingBytes == 0 ? "57P01" : null, client.FatalError?.SqlState);
        Assert.Equal(missingBytes > 0, client.HasPartialMessage(7));
    }

    [Fact]
    public async Task An_immediate_shutdown_disconnects_all_clients()
    {
        await using var world = World.Start();
        var (idle, busy) = (world.Login(), world.Login());
        busy.SendQuery("sleep 60000");
        world.Run();
        world.Pooler.Shutdown(ShutdownMode.Immediate);
        world.AdvanceSeconds(1);

        Assert.True(world.Pooler.ShutdownTask.IsCompleted);
        Assert.Equal("57P01", idle.FatalError?.SqlState);
        Assert.Equal("08007", busy.FatalError?.SqlState);
    }

    [Fact]
    public async Task A_second_shutdown_request_exits_at_once()
    {
        await using var world = World.Start();
        var client = world.Login();
        world.Pooler.Shutdown(ShutdownMode.WaitForClients);
        world.AdvanceSeconds(5);
        world.Pooler.Shutdown(ShutdownMode.WaitForClients);
        world.AdvanceSeconds(1);

        Assert.True(world.Pooler.ShutdownTask.IsCompleted);
        Assert.Equal("57P01", client.FatalError?.SqlState);
    }

    [Fact]
    public async Task An_invalid_config_is_listed_as_a_problem_until_a_reload_succeeds()
    {
        await using var world = World.Start();

        Assert.NotNull(world.Reload(new WorldOptions { Settings = "pool_mode = transactoin" }));
        var problem = Assert.Single(world.Pooler.Log.Problems.All);
        Assert.Equal((ProblemKind.Config, null), (problem.Kind, problem.EndedAt));
        Assert.Contains("transactoin", problem.Text, StringComparison.Ordinal);
        Assert.Equal("well", world.Login().Execute("echo well").Row);

        Assert.Null(world.Reload(new WorldOptions()));
        Assert.NotNull(Assert.Single(world.Pooler.Log.Problems.All).EndedAt);
        world.AssertClean();
    }
}
