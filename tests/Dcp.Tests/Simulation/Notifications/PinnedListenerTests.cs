namespace Dcp.Tests.Simulation.Notifications;

/// <summary>Listeners that were pinned for lack of a slot return to the shared connection.</summary>
public sealed class PinnedListenerTests
{
    [Theory]
    [InlineData("max_db_connections", 2, 1)]
    [InlineData("max_db_connections", 6, 3)]
    [InlineData("max_user_connections", 6, 2)]
    [InlineData("max_host_connections", 6, 1)]
    public async Task Listeners_that_hold_every_slot_free_them_and_miss_nothing(string limit, int cap, int reactorCount)
    {
        await using var world = World.Start(
            new WorldOptions
            {
                Settings = $"{limit} = {cap}\ndefault_pool_size = {cap}\nhost_guaranteed = 0",
                ReactorCount = reactorCount,
            }
        );
        SimClient[] listeners = [.. Enumerable.Range(0, cap).Select(_ => world.Login())];
        var sender = world.LoginDirectly();
        ListenTogether(listeners);
        string[] payloads = [.. Enumerable.Range(0, 100).Select(i => $"{i}")];
        foreach (var payload in payloads)
        {
            sender.Execute($"notify a, '{payload}'");
            world.AdvanceSeconds(0.01);
            Assert.InRange(world.Database.Backends.Count - 1, 1, cap);
        }

        Assert.All(listeners, listener => Assert.Equal(payloads, listener.Notifications.Select(one => one.Payload)));
        Assert.Equal((0, 1), (world.PoolStats().ActiveCount, world.PoolStats().ListeningServers.Count));
        Assert.All(listeners, listener => Assert.Equal("fine", listener.Execute("echo fine").Row));
        sender.Terminate();
        world.AssertClean();
    }

    [Theory]
    [InlineData("max_db_connections = 2", 0)]
    [InlineData("max_user_connections = 1", 2)]
    public async Task Listeners_of_two_users_share_a_server_only_if_both_can_still_run_queries(string limit, int pinned)
    {
        await using var world = World.Start(limit);
        SimClient[] listeners = [world.Login("alice"), world.Login("bob")];
        ListenTogether(listeners);
        world.AdvanceSeconds(60);

        Assert.Equal(pinned, world.Pools.All.Sum(pool => pool.Snapshot().ActiveCount));
        Array.ForEach(listeners, listener => listener.SendQuery("echo fine"));
        world.AdvanceSeconds(5);
        Assert.All(listeners, listener => Assert.Equal("fine", listener.ReadResponse().Row));
        world.AssertClean();
    }

    [Fact]
    public async Task A_single_listener_keeps_its_server_until_another_slot_is_free()
    {
        await using var world = World.Start("max_db_connections = 2");
        var (listener, worker) = (world.Login(), world.Login());
        worker.Execute("begin");
        listener.Execute("listen a");
        world.AdvanceSeconds(100);
        Assert.Equal("fine", listener.Execute("echo fine").Row);

        worker.Execute("notify a, 'pinned';commit");
        world.AdvanceSeconds(31);
        worker.Execute("notify a, 'shared'");

        Assert.Equal(0, world.PoolStats().ActiveCount);
        Assert.Equal(["pinned", "shared"], listener.Notifications.Select(one => one.Payload));
        world.AssertClean();
    }

    [Fact]
    public async Task A_listener_that_also_resets_its_startup_parameters_retries_too()
    {
        await using var world = World.Start("max_db_connections = 2");
        var (listener, worker) = (world.Login(parameters: ("application_name", "jobs")), world.Login());
        worker.Execute("begin");
        listener.SendQuery("reset all;listen a");
        world.AdvanceSeconds(100);

        worker.Execute("commit");
        world.AdvanceSeconds(31);

        Assert.Equal((0, 1), (world.PoolStats().ActiveCount, world.PoolStats().ListeningServers.Count));
        world.AssertClean();
    }

    [Fact]
    public async Task Retries_do_not_restart_pinned_idle_timeout()
    {
        await using var world = World.Start("max_db_connections = 1\npinned_idle_timeout = 60");
        var listener = world.Login();
        listener.Execute("listen a");
        world.AdvanceSeconds(63);

        Assert.Contains("pinned_idle_timeout", listener.FatalError?.Message);
        world.AssertClean();
    }

    private static void ListenTogether(SimClient[] listeners)
    {
        Array.ForEach(listeners, listener => listener.Execute("begin"));
        Array.ForEach(listeners, listener => listener.Execute("listen a;commit"));
    }
}
