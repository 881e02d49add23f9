using System.Net;
using Dcp.Server.Pools;
using Dcp.Tests.Simulation.Scripted;
using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>Pools whose servers are in another region, or behind a firewall.</summary>
public sealed class DistantPoolTests
{
    [Theory]
    [InlineData(2, "", 4)]
    [InlineData(8, "", 4)]
    [InlineData(100, "", 50)]
    [InlineData(300, "", 64)]
    [InlineData(100, "server_connect_rate = 2", 1)]
    [InlineData(100, "server_fast_login = 0", 1)]
    public async Task Simultaneous_logins_follow_the_distance_and_not_their_duration(
        int distance,
        string setting,
        int count
    )
    {
        await using var world = Start($"default_pool_size = 80\n{setting}");
        _ = new DistantLink(world, "10.0.1.1", "10.0.0.1", distance);
        world.Database.LoginDelay = TimeSpan.FromMilliseconds(700);
        BeginBurst(world, 80);
        Assert.Equal(count, world.PoolStats().LoginCount);
    }

    [Fact]
    public async Task A_near_host_gets_no_more_logins_because_another_is_far()
    {
        await using var world = Start("default_pool_size = 80", "host=10.0.1.1,10.0.0.1 check=tcp");
        _ = new DistantLink(world, "10.0.1.1", "10.0.0.1", 100);
        world.Database.LoginDelay = TimeSpan.FromMilliseconds(700);
        BeginBurst(world, 80);
        Assert.Equal(4, world.PoolStats().LoginCount);
    }

    [Theory]
    [InlineData(false, 1.8)]
    [InlineData(true, 0.8)]
    public async Task A_client_waits_for_one_check_after_a_firewall_has_lost_all_flows(bool resets, double seconds)
    {
        await using var world = Start("default_pool_size = 40\nauth_passthrough_ttl = 3600");
        DistantLink link = new(world, "10.0.1.1", "10.0.0.1", 80);
        BeginBurst(world, 40);
        world.AdvanceSeconds(60);
        Assert.Equal(40, world.Database.Backends.Count);
        link.LoseFlows(resets);

        var client = world.Login();
        client.SendQuery("echo served");
        world.AdvanceSeconds(seconds);
        Assert.Equal("served", client.ReadResponse().Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_slow_check_still_serves_its_client_if_no_login_succeeds()
    {
        await using var world = Start("auth_passthrough_ttl = 3600", "host=10.0.0.1");
        world.OccupyServers(2);
        world.AdvanceSeconds(60);
        world.Database.StopListening();
        world.Database.SetStalled(true);
        var client = world.Login();
        client.SendQuery("echo served");
        world.AdvanceSeconds(5);
        world.Database.SetStalled(false);
        world.Run();
        Assert.Equal("served", client.ReadResponse().Row);
        world.AssertClean();
    }

    [Theory]
    [InlineData("reads_consistency=session", true)]
    [InlineData("", true)]
    [InlineData("reads_wait=300ms", false)]
    public async Task A_standby_beyond_reads_wait_leaves_the_reads_to_a_near_one(string keys, bool isTooFar)
    {
        await using var world = Start("", $"host=10.0.0.1,10.0.0.2,10.0.1.3 check_user=alice reads=statement {keys}");
        ScriptedDatabase near = new(world.Network, IPEndPoint.Parse("10.0.0.2:5432"));
        ScriptedDatabase far = new(world.Network, IPEndPoint.Parse("10.0.0.3:5432"));
        _ = new DistantLink(world, "10.0.1.3", "10.0.0.3", 80);
        foreach (var host in (ScriptedDatabase[])[world.Database, near, far])
            ReadRoutingWorld.SetRole(host, isStandby: host != world.Database, timeline: 1);
        world.BeginLogin();
        world.AdvanceSeconds(2);
        var clients = Enumerable.Range(0, 6).Select(_ => ReadRoutingWorld.Login(world)).ToList();
        for (var round = 0; round < 12; round++)
        {
            if (round == 2)
                Array.ForEach([world.Database, near, far], host => host.ExecutedStatements.Clear());
            clients.ForEach(client => client.SendQuery(ReadRoutingWorld.ReadSql));
            world.AdvanceSeconds(1);
        }

        Assert.Equal((0, isTooFar ? 60 : 30), ReadRoutingWorld.CountExecuted(world, near, "values"));
        Assert.Equal(isTooFar, world.Administer("SHOW TARGETS").Rows.Contains("its round trip exceeds reads_wait"));
    }

    /// <summary>Only a few reads may run on the primary at a time while all standbys lag.</summary>
    [Fact]
    public async Task A_lone_standby_beyond_reads_wait_does_not_count_as_lagging()
    {
        await using var world = Start("", "host=10.0.0.1,10.0.1.3 check_user=alice reads=statement");
        ScriptedDatabase far = new(world.Network, IPEndPoint.Parse("10.0.0.3:5432"));
        _ = new DistantLink(world, "10.0.1.3", "10.0.0.3", 80);
        ReadRoutingWorld.SetRole(world.Database, isStandby: false, timeline: 1);
        ReadRoutingWorld.SetRole(far, isStandby: true, timeline: 1);
        world.BeginLogin();
        world.AdvanceSeconds(2);
        var client = ReadRoutingWorld.Login(world);

        for (var round = 0; round < 4; round++)
        {
            client.SendQuery(ReadRoutingWorld.ReadSql);
            world.AdvanceSeconds(1);
        }

        Assert.Contains("its round trip exceeds reads_wait", world.Administer("SHOW TARGETS").Rows);
        Assert.Equal((4, 0), ReadRoutingWorld.CountExecuted(world, far, "values"));
        Assert.Equal(0, ReadRoutingWorld.CountRoutes(world, RouteReason.Lag));
    }

    [Theory]
    [InlineData(80, "sleep 20", 1, true)]
    [InlineData(80, "sleep 200", 1, false)]
    [InlineData(80, "sleep 20", 10, false)]
    [InlineData(0, "sleep 100", 1, false)]
    [WholeMessages("A pipeline that arrives in pieces may take more round trips.")]
    public async Task A_full_pool_names_the_distance_if_round_trips_take_most_of_its_time(
        int distance,
        string sql,
        int pipelineLength,
        bool isNamed
    )
    {
        await using var world = Start("max_client_conn = 300");
        _ = new DistantLink(world, "10.0.1.1", "10.0.0.1", distance);
        BeginBurst(world, 2);
        world.AdvanceSeconds(30);
        for (var i = 0; i < 200; i++)
            world
                .Login()
                .Send(output =>
                {
                    for (var j = 0; j < pipelineLength; j++)
                        FrontendMessages.WriteQuery(output, sql);
                });
        world.AdvanceSeconds(8);

        var text = Assert.Single(world.Pooler.Log.Problems.Current).Text;
        var expected = isNamed ? "The database is 80 ms away, and round trips take 80 % of the time" : "";
        Assert.Equal(isNamed, text.Contains("round trips", StringComparison.Ordinal));
        Assert.StartsWith(
            $"app/alice: the pool is full with 2 server connections. {expected}",
            text,
            StringComparison.Ordinal
        );
    }

    private static World Start(string settings, string entry = "host=10.0.1.1") =>
        World.Start(new WorldOptions { Databases = $"app = {entry}", Settings = $"admin_users = alice\n{settings}" });

    /// <summary>Opens the first server, and then lets this many clients ask for one at once.</summary>
    private static void BeginBurst(World world, int clientCount)
    {
        world.BeginLogin();
        world.AdvanceSeconds(10);
        for (var i = 0; i < clientCount; i++)
            world.Login().SendQuery("sleep 5000");
        world.Run();
    }
}
