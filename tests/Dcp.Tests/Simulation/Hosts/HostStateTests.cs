using System.Net;
using System.Text;
using Dcp.Server.Telemetry;
using Dcp.Server.Web.Exporters;

namespace Dcp.Tests.Simulation;

/// <summary>Every view reports a host that refuses connections or is silent, with or without a health check.</summary>
public sealed class HostStateTests
{
    [Fact]
    public async Task A_host_without_a_check_is_down_while_it_refuses_connections()
    {
        await using var world = World.Start();
        world.Login().Execute("echo before");
        world.Database.Stop();
        var client = world.Login();
        client.SendQuery("echo refused");
        world.AdvanceSeconds(1);
        client.Terminate();
        world.AdvanceSeconds(10);
        Assert.Equal(("DOWN (Connection refused)", 0), GetTargetStatus(world));

        world.Database.Start();
        world.AdvanceSeconds(4);

        Assert.Equal(("no check", 1), GetTargetStatus(world));
        world.AssertClean();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_stalled_pool_is_reported_as_full_only_if_its_database_responds(bool isFrozen)
    {
        await using var world = World.Start();
        world.OccupyServers(2);
        SimClient[] clients = [world.Login(), world.Login(), world.Login()];
        world.Database.SetStalled(true);
        world.Database.IgnoresNewConnections = isFrozen;
        foreach (var client in clients)
            client.SendQuery("echo stuck");

        world.AdvanceSeconds(12);

        Assert.Equal(
            isFrozen ? [ProblemKind.Database, ProblemKind.Target] : [ProblemKind.Pool],
            world.Pooler.Log.Problems.Current.Select(problem => problem.Kind)
        );
        Assert.Equal(isFrozen ? 0 : 1, world.Log.Count("Raise pool_size"));
        Assert.Equal(isFrozen ? ("DOWN (not responding)", 0) : ("no check", 1), GetTargetStatus(world));

        world.Database.IgnoresNewConnections = false;
        world.Database.SetStalled(false);
        world.AdvanceSeconds(10);
        Assert.All(clients, client => Assert.Equal("stuck", client.ReadResponse().Row));
        Assert.Equal(("no check", 1), GetTargetStatus(world));
        Assert.DoesNotContain(world.Pooler.Host.Log.Problems.All, problem => problem.EndedAt is null);
        world.AssertClean();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Requests_on_a_DOWN_node_fail_within_10_s_only_if_its_SQL_port_is_silent(bool isSilent)
    {
        await using NodePair nodes = new("check=http://:8081/");
        bool[] answersChecks = [true, true];
        ServeChecks(nodes.World, "10.0.0.1", () => answersChecks[0]);
        ServeChecks(nodes.World, "10.0.0.2", () => answersChecks[1]);
        nodes.World.AdvanceSeconds(5);
        var client = nodes.World.Login();
        client.Execute("begin");
        var nodeIndex = nodes.FindActiveNodeIndex();
        var node = nodeIndex == 0 ? nodes.World.Database : nodes.Second;
        answersChecks[nodeIndex] = false;
        node.IgnoresNewConnections = isSilent;

        client.SendQuery("sleep 20000");
        nodes.World.AdvanceSeconds(9);

        Assert.Equal("DOWN", nodes.GetStatus(nodeIndex));
        Assert.Equal(
            isSilent,
            (client.FatalError ?? (client.ResponseCount > 0 ? client.ReadResponse().Error : null)) is not null
        );
        Assert.Equal("elsewhere", nodes.World.Login().Execute("echo elsewhere").Row);
    }

    private static void ServeChecks(World world, string address, Func<bool> isAnswering) =>
        MemoryPeer.Listen(world.Network, new IPEndPoint(IPAddress.Parse(address), 8081), peer => peer.ActivityHandler =
                server =>
                {
                    if (server.Available == 0 || !isAnswering())
                        return;
                    server.ReadBuffered(server.Available);
                    server.Write(Encoding.ASCII.GetBytes(NodePair.ReadyResponse));
                    server.Shutdown();
                });

    /// <summary>The status for the console, dcp top and the dashboard, and the value of dcp_target_up.</summary>
    private static (string Status, double Up) GetTargetStatus(World world)
    {
        var target = world.Pooler.Host.Registry.FindOrCreate("app")!.Targets!.States[0];
        var upMetric = TargetMetrics
            .Collect(world.Pooler, world.Network.Reactors[0].Clock)
            .Single(family => family.Name == "dcp.target.up")
            .Points.Single(point => point.Labels.Contains(("owner", "app")));
        return (Server.Admin.Shows.TargetsShow.FormatStatus(target), upMetric.Value);
    }
}
