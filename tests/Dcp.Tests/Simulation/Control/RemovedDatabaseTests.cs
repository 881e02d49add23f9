using System.Net.Sockets;
using Dcp.Server.Targets;
using Dcp.Tests.Net.Faults;

namespace Dcp.Tests.Simulation;

/// <summary>Databases and hosts that a reload removes while they are in use.</summary>
public sealed class RemovedDatabaseTests
{
    private const string OtherEntry = "other = host=10.0.0.1";

    [Fact]
    public async Task Removing_a_database_clears_its_no_matching_host_problem()
    {
        await using var world = World.Start(
            new WorldOptions { Databases = "app = host=10.0.0.1 target_session_attrs=standby" }
        );
        world.Database.Defaults[TargetRole.HotStandbyParameter] = "off";
        world.Database.Defaults[TargetRole.DefaultReadOnlyParameter] = "off";
        world.BeginLogin();
        world.AdvanceSeconds(5);
        Assert.Contains("no host is a standby", Assert.Single(GetActiveProblems(world)), StringComparison.Ordinal);

        Assert.Null(world.Reload(new WorldOptions { Databases = OtherEntry }));
        world.AdvanceSeconds(5);
        Assert.Empty(GetActiveProblems(world));
        world.AssertClean();
    }

    [Fact]
    public async Task A_removed_database_keeps_no_server_for_min_pool_size()
    {
        await using var world = World.Start(
            new WorldOptions { Databases = "app = host=10.0.0.1 min_pool_size=1", Settings = "server_idle_timeout = 5" }
        );
        world.Login().Execute("echo x");
        world.AdvanceSeconds(1);
        Assert.Single(world.Database.Backends);

        Assert.Null(world.Reload(new WorldOptions { Databases = OtherEntry }));
        world.AdvanceSeconds(20);
        Assert.Empty(world.Database.Backends);
        world.AssertClean();
    }

    [Fact]
    public async Task Removing_a_database_clears_its_unreachable_host_problem()
    {
        var isUnreachable = false;
        await using var world = World.Start(
            new WorldOptions
            {
                WrapTransport = inner => new FaultTransport(inner, _ =>
                    isUnreachable
                        ? new FaultPlan
                        {
                            ConnectDelay = TimeSpan.FromSeconds(5),
                            ConnectError = SocketError.HostUnreachable,
                        }
                        : FaultPlan.None
                ),
            }
        );
        world.Login().Terminate();
        isUnreachable = true;
        world.Pools.All.Single().CloseAll("test");
        var client = world.Login();
        client.SendQuery("echo x");
        world.AdvanceSeconds(7);
        Assert.Contains("not reachable", Assert.Single(GetActiveProblems(world)), StringComparison.Ordinal);

        Assert.Null(world.Reload(new WorldOptions { Databases = OtherEntry }));
        world.AdvanceSeconds(20);
        Assert.Empty(GetActiveProblems(world));
        isUnreachable = false;
        world.AssertClean();
    }

    [Fact]
    public async Task A_node_list_that_arrives_after_node_list_was_turned_off_is_ignored()
    {
        const string entry = "app = host=10.0.0.1 flavor=cockroachdb check=off check_user=alice";
        await using var world = World.Start(
            new WorldOptions { Databases = $"{entry} node_list=cluster node_list_inter=1s" }
        );
        world.Database.Schema.Nodes = ["10.0.0.1:5432", "10.0.0.2:5432"];
        world.AdvanceSeconds(5);
        Assert.Equal(2, CountHosts());

        world.Database.LoginDelay = TimeSpan.FromSeconds(3);
        world.AdvanceSeconds(3);
        Assert.Null(world.Reload(new WorldOptions { Databases = entry }));
        Assert.Equal(1, CountHosts());
        world.AdvanceSeconds(10);
        Assert.Equal(1, CountHosts());
        world.AssertClean();

        int CountHosts() => world.Pooler.Host.Registry.Databases.Single().Targets!.States.Count;
    }

    private static IEnumerable<string> GetActiveProblems(World world) =>
        world.Pools.Log.Problems.All.Where(problem => problem.EndedAt is null).Select(problem => problem.Text);
}
