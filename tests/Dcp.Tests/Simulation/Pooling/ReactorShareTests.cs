namespace Dcp.Tests.Simulation;

/// <summary>The way in which reactors share the servers of one pool.</summary>
public sealed class ReactorShareTests
{
    private const int ServerCount = 4;
    private const int ClientCount = 40;

    [Fact]
    public async Task Servers_rarely_move_between_equally_loaded_reactors()
    {
        await using var world = World.Start(
            new WorldOptions { ReactorCount = 2, Settings = $"default_pool_size = {ServerCount}" }
        );
        SimClient[] clients = [.. Enumerable.Range(0, ClientCount).Select(_ => world.Login())];
        Assert.All(world.Network.Reactors, reactor =>
            Assert.InRange(reactor.ConnectionCount, ClientCount / 2, (ClientCount / 2) + ServerCount)
        );
        RunQueries(world, clients, 3);
        var movesBefore = world.Network.Reactors.Sum(reactor => reactor.MovedInCount);

        RunQueries(world, clients, 20);

        var moves = world.Network.Reactors.Sum(reactor => reactor.MovedInCount) - movesBefore;
        Assert.InRange(moves, 0, ClientCount * 20 / 4);
        world.AssertClean();
    }

    [Fact]
    public async Task Clients_on_the_server_s_reactor_do_not_starve_other_reactors()
    {
        await using var world = World.Start(new WorldOptions { ReactorCount = 2, Settings = "default_pool_size = 1" });
        SimClient[] clients = [.. Enumerable.Range(0, 4).Select(_ => world.Login())];

        // The server is on the first client's reactor, and so is the third client. These two query repeatedly, the
        // others once.
        for (var i = 0; i < clients.Length; i++)
            clients[i].SendQuery($"sleep 10 {i}");
        world.Run();
        for (var round = 0; round < 6; round++)
        {
            world.Advance(TimeSpan.FromMilliseconds(10));
            foreach (var client in (SimClient[])[clients[0], clients[2]])
            {
                if (client.ResponseCount == 0)
                    continue;
                client.ReadResponse();
                client.SendQuery($"sleep 10 {Array.IndexOf(clients, client)}");
            }

            world.Run();
        }

        Assert.Equal([1, 1], [clients[1].ResponseCount, clients[3].ResponseCount]);
        world.AdvanceSeconds(1);
        world.AssertClean();
    }

    private static void RunQueries(World world, SimClient[] clients, int rounds)
    {
        for (var round = 0; round < rounds; round++)
        {
            foreach (var client in clients)
                client.SendQuery("sleep 1");
            world.AdvanceSeconds(1);
            Assert.All(clients, client => Assert.Equal("slept", client.ReadResponse().Row));
        }
    }
}
