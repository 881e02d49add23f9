namespace Dcp.Tests.Simulation;

/// <summary>Databases that share the connections to one server (max_host_connections).</summary>
public sealed class HostLimitTests
{
    private const string Settings = "max_host_connections = 10\ndefault_pool_size = 20";

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task A_burst_in_one_database_leaves_the_other_its_share(int reactors)
    {
        await using var world = World.Start(new WorldOptions { Settings = Settings, ReactorCount = reactors });
        var burstClients = StartBusyClients(world, "app", 30);
        RunWorkload(world, burstClients);
        Assert.Equal((8, 0), (CountServers(world, "app"), CountServers(world, "other")));

        var otherClients = StartBusyClients(world, "other", 30);
        RunWorkload(world, [.. burstClients, .. otherClients]);
        Assert.Equal((5, 5), (CountServers(world, "app"), CountServers(world, "other")));

        foreach (var client in otherClients)
            client.Terminate();
        world.AdvanceSeconds(1);
        RunWorkload(world, burstClients);
        Assert.Equal(8, CountServers(world, "app"));
        AssertClean(world);
    }

    [Fact]
    public async Task Long_sessions_cannot_take_another_database_s_guaranteed_share()
    {
        await using var world = World.Start($"{Settings}\npool_mode = session");
        SimClient[] sessions = [.. Enumerable.Range(0, 8).Select(_ => world.Login())];
        foreach (var session in sessions)
            Assert.Equal("kept", session.Execute("echo kept").Row);
        var lateClient = world.Login();
        lateClient.SendQuery("echo late");
        world.AdvanceSeconds(5);
        Assert.Equal(0, lateClient.ResponseCount);

        var (one, two) = (world.Login(database: "other"), world.Login(database: "other"));
        Assert.Equal("one", one.Execute("echo one").Row);
        Assert.Equal("two", two.Execute("echo two").Row);
        Assert.All(sessions, session => Assert.False(session.IsClosed));
        sessions[0].Terminate();
        world.AdvanceSeconds(1);
        Assert.Equal("late", lateClient.ReadResponse().Row);
        AssertClean(world);
    }

    [Fact]
    public async Task A_lower_limit_closes_servers_as_they_are_released()
    {
        await using var world = World.Start(Settings);
        var clients = StartBusyClients(world, "app", 30);
        RunWorkload(world, clients);
        world.Reload(new WorldOptions { Settings = "max_host_connections = 4\ndefault_pool_size = 20" });
        RunWorkload(world, clients);
        Assert.Equal(4, CountServers(world, "app"));

        world.Reload(new WorldOptions { Settings = "default_pool_size = 20" });
        RunWorkload(world, clients);
        Assert.Equal(20, CountServers(world, "app"));
        AssertClean(world);
    }

    [Fact]
    public async Task An_automatically_sized_pool_stays_within_the_limit()
    {
        await using var world = World.Start(
            "max_host_connections = 10\ndefault_pool_size = auto\nauto_pool_size_max = 50"
        );
        var clients = StartBusyClients(world, "app", 60);
        for (var i = 0; i < 10; i++)
            RunWorkload(world, clients);

        Assert.InRange(CountServers(world, "app"), 2, 8);
        Assert.InRange(world.Pools.All.Single(pool => pool.Database.Name == "app").Size, 2, 8);
        AssertClean(world);
    }

    /// <summary>Starts a number of clients that always have work.</summary>
    private static SimClient[] StartBusyClients(World world, string database, int count)
    {
        SimClient[] clients = [.. Enumerable.Range(0, count).Select(_ => world.Login(database: database))];
        foreach (var client in clients)
            client.SendQuery("sleep 100");
        return clients;
    }

    private static void RunWorkload(World world, SimClient[] clients)
    {
        var limit = world.Pooler.Host.Settings.MaxHostConnections;
        var backendsBefore = world.Database.Backends.Count;
        for (var i = 0; i < 200; i++)
        {
            foreach (var client in clients.Where(client => client.ResponseCount > 0))
            {
                Assert.Null(client.ReadResponse().Error);
                client.SendQuery("sleep 100");
            }

            world.AdvanceSeconds(0.05);
            Assert.True(limit == 0 || world.Database.Backends.Count <= Math.Max(limit, backendsBefore));
        }
    }

    private static int CountServers(World world, string database) =>
        world.Pools.All.Where(pool => pool.Database.Name == database).Sum(pool => pool.Snapshot().Servers.Count);

    private static void AssertClean(World world)
    {
        world.AssertClean();
        Assert.All(world.Pooler.Host.Registry.HostLimits.All, host => Assert.Equal(0, host.TotalLimit.Count));
        Assert.All(world.Pooler.Host.Registry.Databases, database => Assert.Equal(0, database.HostSlotCount));
    }
}
