using System.Net;
using Dcp.Server.Cluster;
using Dcp.Tests.Simulation;
using Dcp.Tests.Simulation.Scripted;
using Dcp.Wire;

namespace Dcp.Tests.Cluster;

public sealed class AdmissionMonitorTests
{
    private const string Entry = "app = host=10.0.0.1 user=alice";

    private static readonly ErrorFields s_rejection = ErrorFields.Fatal("28000", "no pg_hba.conf entry");

    [Theory]
    [InlineData(true, 120, 6)]
    [InlineData(false, 24, 32)]
    public async Task An_idle_node_learns_of_its_rejection_and_of_the_repair(
        bool holdsVip,
        int probes,
        int repairSeconds
    )
    {
        await using var world = Start(Entry, out var monitor, holdsVip);
        world.Database.LoginError = s_rejection;
        world.AdvanceSeconds(6);
        Assert.Equal(s_rejection.Message, monitor.Rejection);

        world.AdvanceSeconds(594);
        Assert.InRange(world.Database.LoginCount, probes - 1, probes + 1);

        world.Database.LoginError = null;
        world.AdvanceSeconds(repairSeconds);
        Assert.Null(monitor.Rejection);
        Assert.Equal(1, world.Log.Count("the database rejects this node"));
    }

    [Theory]
    [InlineData("53300")]
    [InlineData("57P01")]
    [InlineData("57P03")]
    [InlineData("28P01")]
    [InlineData("3D000")]
    public async Task Other_errors_are_no_rejection(string sqlState)
    {
        await using var world = Start(Entry, out var monitor);
        world.Database.LoginError = ErrorFields.Fatal(sqlState, "not now");
        world.AdvanceSeconds(20);

        Assert.NotEqual(0, world.Database.LoginCount);
        Assert.Null(monitor.Rejection);
    }

    [Fact]
    public async Task A_dead_host_hides_no_rejection_but_one_that_admits_the_node_does()
    {
        await using var world = Start("app = host=10.0.0.2,10.0.0.1", out var monitor);
        world.Database.LoginError = s_rejection;
        world.AdvanceSeconds(6);
        Assert.NotNull(monitor.Rejection);

        _ = new ScriptedDatabase(world.Network, IPEndPoint.Parse("10.0.0.2:5432"));
        world.AdvanceSeconds(10);
        Assert.Null(monitor.Rejection);

        var rejectedLogins = world.Database.LoginCount;
        world.AdvanceSeconds(60);
        Assert.Equal(rejectedLogins, world.Database.LoginCount);
    }

    [Theory]
    [InlineData(false, 1)]
    [InlineData(true, AdmissionLogin.MaxPerHost)]
    public async Task A_round_costs_no_more_with_many_databases(bool isRejected, int logins)
    {
        await using var world = Start(
            string.Join('\n', Enumerable.Range(0, 300).Select(i => $"t{i} = host=10.0.0.1")),
            out _
        );
        world.Database.LoginError = isRejected ? s_rejection : null;
        world.AdvanceSeconds(1);
        var firstRound = world.Database.LoginCount;
        world.AdvanceSeconds(5);

        Assert.Equal((logins, 2 * logins), (firstRound, world.Database.LoginCount));
    }

    [Fact]
    public async Task A_reload_replaces_the_hosts()
    {
        await using var world = Start(Entry, out var monitor);
        world.Database.LoginError = s_rejection;
        world.AdvanceSeconds(100);
        world.Reload(new WorldOptions { Databases = "app = host=10.0.0.2" });
        world.AdvanceSeconds(8);

        Assert.Null(monitor.Rejection);
        Assert.Equal([IPEndPoint.Parse("10.0.0.2:5432")], monitor.Addresses);
    }

    [Theory]
    [InlineData("app", "user=bob dbname=real", "bob@real")]
    [InlineData("app", "", "bob@app carol@app dave@app alice@app")]
    [InlineData("dave", "", "dave@dave bob@dave carol@dave alice@dave")]
    [InlineData("app", "check_user=c check_dbname=d auth_user=dave", "c@d dave@app bob@app carol@app")]
    [InlineData("*", "", "")]
    [InlineData("*", "user=bob check_dbname=d", "bob@d")]
    [InlineData("*", "auth_user=dave auth_dbname=d", "dave@d bob@d carol@d alice@d")]
    public async Task The_configuration_alone_chooses_the_logins(string name, string keys, string expected)
    {
        await using var world = World.Start(
            new WorldOptions { Databases = $"{name} = host=10.0.0.1 {keys}", Settings = "admin_users = alice" }
        );

        var logins = AdmissionLogin.Choose(world.Pools.Registry.Config).Values.SelectMany(list => list);

        Assert.Equal(expected, string.Join(' ', logins.Select(login => $"{login.User}@{login.DbName}")));
    }

    private static World Start(string databases, out AdmissionMonitor monitor, bool holdsVip = false)
    {
        var world = World.Start(new WorldOptions { Databases = databases });
        monitor = new AdmissionMonitor(world.Pools, () => holdsVip);
        monitor.Start();
        return world;
    }
}
