using System.Globalization;

namespace Dcp.Tests.Simulation;

public sealed class QueueTests
{
    [Theory]
    [InlineData(1, 1)]
    [InlineData(1, 3)]
    [InlineData(3, 3)]
    [InlineData(3, 10)]
    [WholeMessages("Servers that finish at the same time must do so in order.")]
    public async Task Many_clients_are_served_first_come_first_served_by_few_servers(int reactors, int poolSize)
    {
        await using var world = World.Start(
            new WorldOptions { ReactorCount = reactors, Settings = $"default_pool_size = {poolSize}" }
        );
        SimClient[] clients = [.. Enumerable.Range(0, 30).Select(_ => world.Login())];
        for (var i = 0; i < clients.Length; i++)
        {
            clients[i].SendQuery($"sleep 10 {i}");
            world.Run();
        }

        world.AdvanceSeconds(1);

        Assert.All(clients, client => Assert.Equal("slept", client.ReadResponse().Row));
        var executionOrder = world
            .Database.GetExecuted("sleep")
            .Select(text => int.Parse(text.Split(' ')[2], CultureInfo.InvariantCulture))
            .ToArray();
        // When several servers become free at once, one that must move to another reactor starts slightly later.
        var slack = reactors == 1 ? 1 : poolSize;
        for (var i = 0; i < executionOrder.Length; i++)
            Assert.InRange(executionOrder[i], i - slack + 1, i + slack - 1);
        Assert.InRange(world.Database.PeakSessions, 1, poolSize);
        world.AssertClean();
    }

    [Fact]
    public async Task A_released_server_goes_to_a_waiting_client_before_a_new_one()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (first, second) = (world.Login(), world.Login());
        first.SendQuery("sleep 10 first");
        world.Run();
        second.SendQuery("sleep 10 second");
        world.Run();
        world.Advance(TimeSpan.FromMilliseconds(10));
        first.SendQuery("echo third");
        world.Run();

        Assert.Equal(0, second.ResponseCount);
        Assert.Equal(1, first.ResponseCount);
        world.AdvanceSeconds(1);
        Assert.Equal(["sleep 10 first", "sleep 10 second"], world.Database.GetExecuted("sleep"));
        Assert.Equal("third", (first.ReadResponse(), first.ReadResponse()).Item2.Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_pool_without_a_limit_opens_a_server_for_every_client()
    {
        await using var world = World.Start("default_pool_size = 0");
        SimClient[] clients = [.. Enumerable.Range(0, 12).Select(_ => world.Login())];
        foreach (var client in clients)
            client.SendQuery("sleep 1000");
        world.Run();

        Assert.Equal(12, world.Database.Backends.Count);
        world.AdvanceSeconds(1);
        Assert.All(clients, client => Assert.Equal("slept", client.ReadResponse().Row));
        world.AssertClean();
    }

    [Fact]
    public async Task Servers_of_other_reactors_are_handed_over()
    {
        await using var world = World.Start(new WorldOptions { ReactorCount = 4, Settings = "default_pool_size = 1" });
        SimClient[] clients = [.. Enumerable.Range(0, 8).Select(_ => world.Login())];
        for (var round = 0; round < 5; round++)
        {
            for (var i = 0; i < clients.Length; i++)
                Assert.Equal($"{i}", clients[i].Execute($"echo {i}").Row);
        }

        Assert.Equal(1, world.Database.LoginCount);
        Assert.Equal(4, world.Network.Reactors.Count(reactor => reactor.ConnectionCount > 0));
        world.AssertClean();
    }

    [Fact]
    public async Task Pools_of_different_users_and_databases_do_not_mix()
    {
        await using var world = World.Start("default_pool_size = 1");
        var alice = world.Login("alice", "app");
        var bob = world.Login("bob", "app");
        var aliceElsewhere = world.Login("alice", "other");

        string[] pids = [alice.Execute("pid").Row, bob.Execute("pid").Row, aliceElsewhere.Execute("pid").Row];

        Assert.Equal(3, pids.Distinct().Count());
        Assert.Equal(
            [("alice", "app"), ("bob", "app"), ("alice", "other")],
            world.Database.Backends.Select(backend => (backend.UserName, backend.DatabaseName))
        );
        world.AssertClean();
    }
}
