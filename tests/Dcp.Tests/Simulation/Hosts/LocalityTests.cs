using System.Net;
using Dcp.Tests.Simulation.Scripted;

namespace Dcp.Tests.Simulation;

/// <summary>Nearer nodes are preferred, and distant ones are used if no nearer one is available.</summary>
public sealed class LocalityTests
{
    private const string Entry = "host=10.0.0.1,10.0.0.2 flavor=cockroachdb check=tcp inter=1s fall=1 rise=1";

    [Theory]
    [InlineData("region=west", 0, 8)]
    [InlineData("region=west,zone=z", 0, 8)]
    [InlineData("region=east,zone=a", 8, 0)]
    [InlineData("region=north", 4, 4)]
    public async Task Servers_are_on_the_nearest_nodes(string locality, int eastServers, int westServers)
    {
        await using var world = Start($"{Entry} locality={locality}", out var westNode);
        world.OccupyServers(8);
        world.AdvanceSeconds(10);

        Assert.Equal((eastServers, westServers), (world.Database.Backends.Count, westNode.Backends.Count));
        world.AssertClean();
    }

    [Fact]
    public async Task Farther_nodes_are_only_used_while_no_nearer_one_is_available()
    {
        await using var world = Start($"{Entry} locality=region=west,zone=b", out var westNode);
        world.OccupyServers(8);
        world.AdvanceSeconds(10);
        westNode.Stop();
        world.AdvanceSeconds(2);
        world.OccupyServers(8);
        Assert.Equal((8, 0), (world.Database.Backends.Count, westNode.Backends.Count));

        westNode.Start();
        world.AdvanceSeconds(15);
        Assert.Equal((0, 8), (world.Database.Backends.Count, westNode.Backends.Count));
        var loginsBefore = world.Database.LoginCount + westNode.LoginCount;
        world.AdvanceSeconds(30);
        Assert.Equal(loginsBefore, world.Database.LoginCount + westNode.LoginCount);
        world.AssertClean();
    }

    [Fact]
    public async Task Each_node_s_locality_is_queried_once()
    {
        await using var world = Start($"{Entry} locality=region=west", out var westNode);
        world.OccupyServers(8);
        world.AdvanceSeconds(30);

        Assert.InRange(world.Database.GetExecuted("SHOW LOCALITY").Count(), 0, 4);
        Assert.InRange(westNode.GetExecuted("SHOW LOCALITY").Count(), 1, 4);
        world.AssertClean();
    }

    [Fact]
    public async Task A_locality_query_that_timed_out_is_retried()
    {
        await using var world = Start($"{Entry} locality=region=west", out var westNode);
        westNode.HangOnText = "SHOW LOCALITY";
        world.Login().Terminate();
        world.Login().Terminate();
        world.AdvanceSeconds(40);
        westNode.HangOnText = null;
        world.OccupyServers(8);
        world.AdvanceSeconds(10);

        Assert.Equal((0, 8), (world.Database.Backends.Count, westNode.Backends.Count));
        world.AssertClean();
    }

    private static World Start(string entry, out ScriptedDatabase westNode)
    {
        var world = World.Start(
            new WorldOptions
            {
                Databases = $"app = {entry}",
                Settings = "default_pool_size = 8\nserver_idle_timeout = 0",
            }
        );
        westNode = new ScriptedDatabase(world.Network, new IPEndPoint(IPAddress.Parse("10.0.0.2"), 5432));
        world.Database.Defaults["locality"] = "region=east,zone=a";
        westNode.Defaults["locality"] = "region=west,zone=b";
        world.AdvanceSeconds(2);
        return world;
    }
}
