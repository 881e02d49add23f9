using System.Net;
using Dcp.Server.Targets;
using Dcp.Server.Telemetry;
using Dcp.Tests.Simulation.Scripted;
using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>
/// A standby is promoted, an old primary comes back, a check fails: what clients notice in each case.
/// </summary>
public sealed class FailoverTests
{
    private const string CheckOptions = "check=query check_user=alice check_query='echo 1' inter=1s fall=2 rise=1";
    private const string TwoHostEntry = $"host=10.0.0.1,10.0.0.2 target_session_attrs=read-write {CheckOptions}";

    [Fact]
    public async Task A_request_on_a_superseded_primary_fails_with_an_unknown_outcome()
    {
        await using var world = StartWithStandby(out var secondHost);
        var client = world.Login();
        client.SendQuery("sleep 20000");
        world.AdvanceSeconds(2);
        world.Database.SetStalled(true);
        Promote(secondHost, 2);
        world.AdvanceSeconds(2);
        var error = client.FatalError;
        Assert.Equal(
            ("08007", "server connection closed: another host is the primary (outcome unknown, may have committed)"),
            (error?.SqlState, error?.Message)
        );
        Assert.Equal("new", world.Login().Execute("echo new").Row);

        // The old primary resumes and still claims to be the primary.
        world.Database.SetStalled(false);
        world.AdvanceSeconds(5);
        world.OccupyServers(4);
        Assert.Empty(world.Database.Backends);
        Assert.Equal(1, world.Log.Count("app/10.0.0.1 claims to be the primary (timeline 1), but 10.0.0.2"));
        Assert.Equal([false, true], GetTargetStates(world).Select(target => target.IsUp));

        // The old primary becomes a standby, so it counts as up again.
        SetRole(world.Database, isStandby: true);
        world.AdvanceSeconds(3);
        Assert.Equal([true, true], GetTargetStates(world).Select(target => target.IsUp));
        world.AssertClean();
    }

    [Fact]
    public async Task A_newer_primary_in_maintenance_does_not_supersede_the_old_one()
    {
        await using var world = StartWithStandby(out var secondHost);
        Promote(secondHost, 2);
        world.AdvanceSeconds(3);
        Assert.Equal([false, true], GetTargetStates(world).Select(target => target.IsUp));

        GetTargets(world).TrySetStateOrWeight("10.0.0.2", AdminState.Maint, null);
        world.AdvanceSeconds(2);
        Assert.Equal("in", world.Login().Execute("echo in").Row);
        Assert.Empty(secondHost.Backends);
        world.AssertClean();
    }

    [Fact]
    [WholeMessages("The logins must finish in the order in which they began.")]
    public async Task Without_checks_a_login_detects_the_demoted_primary()
    {
        await using var world = Start(
            "host=10.0.0.1,10.0.0.2 target_session_attrs=read-write server_keepalive_timeout=45",
            out var secondHost
        );
        SetRole(world.Database, isStandby: false);
        SetRole(secondHost, isStandby: false);
        (world.Database.Schema.Timeline, secondHost.Schema.Timeline) = (4, 5);
        world.OccupyServers(1);
        world.OccupyServers(1);
        world.PoolStats().Pool.CloseAll("the test wants none");
        world.OccupyServers(8);

        Assert.Equal((0, 8), (world.Database.Backends.Count, secondHost.Backends.Count));
        world.AssertClean();
    }

    [Fact]
    public async Task A_failing_check_keeps_the_only_primary_s_open_servers()
    {
        await using var world = StartWithStandby(out var secondHost);
        world.OccupyServers(4);
        var loginsBefore = world.Database.LoginCount;

        // As with a postmaster that hangs: new connections fail, and existing ones keep working.
        world.Database.StopListening();
        world.AdvanceSeconds(30);
        Assert.Equal([false, true], GetTargetStates(world).Select(target => target.IsUp));
        for (var i = 0; i < 5; i++)
        {
            world.OccupyServers(4);
            world.AdvanceSeconds(1);
        }

        Assert.True(world.Database.LoginCount - loginsBefore <= 2, "only checks that were under way have logged in");
        Assert.Empty(secondHost.Backends);

        Promote(secondHost, 2);
        world.AdvanceSeconds(2);
        Assert.Empty(world.Database.Backends);
        world.OccupyServers(4);
        world.Database.Start();
        SetRole(world.Database, isStandby: true);
        world.AssertClean();
    }

    [Fact]
    public async Task A_frozen_primary_gets_no_more_requests_and_clients_wait_for_a_promotion()
    {
        await using var world = StartWithStandby(out var secondHost);
        world.OccupyServers(4);
        world.Database.SetStalled(true);
        world.AdvanceSeconds(4);
        SimClient[] clients = [.. Enumerable.Range(0, 4).Select(_ => world.Login())];
        foreach (var client in clients)
            client.SendQuery("echo in");
        world.AdvanceSeconds(20);
        Assert.All(clients, client => Assert.Equal(0, client.ResponseCount));
        var problems = world.Pooler.Log.Problems;
        Assert.Equal([ProblemKind.Hosts, ProblemKind.Target], problems.All.Select(listed => listed.Kind));
        var problem = problems.All[0];
        Assert.Equal((ProblemKind.Hosts, null), (problem.Kind, problem.EndedAt));
        Assert.StartsWith("app: no host is read-write, 4 clients waiting, ", problem.Text, StringComparison.Ordinal);
        Assert.Equal(1, world.Log.Count("no host is read-write"));

        Promote(secondHost, 2);
        world.AdvanceSeconds(3);
        Assert.All(clients, client => Assert.Equal("in", client.ReadResponse().Row));
        Assert.Equal(ProblemKind.Target, Assert.Single(problems.Current).Kind);
        Assert.Equal(1, world.Log.Count("a host is available again"));
        world.Database.SetStalled(false);
        SetRole(world.Database, isStandby: true);
        world.AssertClean();
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task New_clients_are_sent_the_role_that_the_last_check_found(bool hasServers)
    {
        await using var world = Start($"host=10.0.0.1 {CheckOptions}", out _);
        SetRole(world.Database, isStandby: true);
        world.OccupyServers(1);
        Assert.Equal("on", GetInHotStandbyAtLogin(world));
        if (!hasServers)
            world.PoolStats().Pool.CloseAll("the test wants none");
        SetRole(world.Database, isStandby: false);
        world.AdvanceSeconds(1.2);
        Assert.Equal("off", GetInHotStandbyAtLogin(world));
        SetRole(world.Database, isStandby: true);
        world.AdvanceSeconds(1.2);
        Assert.Equal("on", GetInHotStandbyAtLogin(world));
        world.AssertClean();
    }

    [Fact]
    public async Task New_clients_are_sent_the_new_default_for_read_only_transactions()
    {
        await using var world = Start($"host=10.0.0.1 {CheckOptions}", out _);
        SetRole(world.Database, isStandby: false);
        world.OccupyServers(1);
        world.AdvanceSeconds(2);
        Assert.Equal("off", world.Login().Parameters[TargetRole.DefaultReadOnlyParameter]);
        world.Database.Defaults[TargetRole.DefaultReadOnlyParameter] = "on";
        world.AdvanceSeconds(1.2);
        Assert.Equal("on", world.Login().Parameters[TargetRole.DefaultReadOnlyParameter]);
        world.AssertClean();
    }

    [Fact]
    public async Task A_server_with_the_wrong_role_changes_no_login_parameters()
    {
        await using var world = Start(
            "host=10.0.0.2,10.0.0.1 load_balance_hosts=disable target_session_attrs=read-write",
            out var secondHost
        );
        SetRole(secondHost, isStandby: true);
        secondHost.Defaults["TimeZone"] = "Mars/Olympus";
        SetRole(world.Database, isStandby: false);
        world.OccupyServers(2);
        var client = world.Login();

        Assert.Equal("off", client.Parameters[TargetRole.HotStandbyParameter]);
        Assert.NotEqual("Mars/Olympus", client.Parameters["TimeZone"]);
        world.AssertClean();
    }

    [Fact]
    public async Task A_connected_client_is_notified_of_a_promotion_with_its_next_response()
    {
        await using var world = Start("host=10.0.0.1", out _);
        SetRole(world.Database, isStandby: true);
        SimClient[] clients = [world.Login(), world.Login()];
        Assert.All(clients, client => Assert.Equal("in", client.Execute("echo in").Row));
        SetRole(world.Database, isStandby: false);
        foreach (var backend in world.Database.Backends.ToArray())
            backend.SendUnsolicited(connection =>
                BackendMessages.WriteParameterStatus(connection, TargetRole.HotStandbyParameter, "off")
            );
        world.Run();
        Assert.All(clients, client => Assert.Equal("on", client.Parameters[TargetRole.HotStandbyParameter]));

        Assert.All(clients, client => Assert.Equal("in", client.Execute("echo in").Row));
        Assert.All(clients, client => Assert.Equal("off", client.Parameters[TargetRole.HotStandbyParameter]));
        world.AssertClean();
    }

    [Fact]
    public async Task A_client_whose_primary_became_a_standby_is_disconnected_when_a_write_is_rejected()
    {
        await using var world = Start("host=10.0.0.1", out _);
        SetRole(world.Database, isStandby: false);
        var writer = world.Login();
        Assert.Equal("in", writer.Execute("echo in").Row);
        var reader = world.Login();
        world.Database.Stop(ErrorFields.Fatal(SqlState.AdminShutdown, "terminating connection"));
        world.Run();
        world.Database.Start();
        SetRole(world.Database, isStandby: true);
        Assert.Equal("in", reader.Execute("echo in").Row);

        Assert.Equal("25006", writer.Execute("fail 25006").Error?.SqlState);
        world.Run();
        Assert.True(writer.IsClosed);
        Assert.Equal("the database has become a standby", writer.FatalError?.Message);
        Assert.Equal("in", reader.Execute("echo in").Row);

        // A client that logs in now knows that it is on a standby.
        var lateClient = world.Login();
        Assert.Equal("25006", lateClient.Execute("fail 25006").Error?.SqlState);
        Assert.Equal("in", lateClient.Execute("echo in").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_new_client_learns_that_the_primary_is_full()
    {
        await using var world = Start("host=10.0.0.1,10.0.0.2 target_session_attrs=read-write", out var secondHost);
        SetRole(world.Database, isStandby: false);
        SetRole(secondHost, isStandby: true);
        world.Database.LoginError = ErrorFields.Fatal(SqlState.TooManyConnections, "sorry, too many clients already");
        for (var i = 0; i < 3; i++)
        {
            var client = world.BeginLogin(parameters: ("application_name", "psql"));
            world.AdvanceSeconds(2);
            Assert.Equal("sorry, too many clients already", client.FatalError?.Message);
        }

        world.Database.LoginError = null;
        world.AdvanceSeconds(2);
        Assert.Equal("in", world.Login().Execute("echo in").Row);
        world.AssertClean();
    }

    [Theory]
    [InlineData("host=10.0.0.1", true)]
    [InlineData("host=10.0.0.1,10.0.0.2 load_balance_hosts=disable", false)]
    public async Task A_write_on_a_demoted_primary_disconnects_its_client_unless_another_host_may_accept_it(
        string entry,
        bool disconnects
    )
    {
        await using var world = Start(entry, out _);
        SetRole(world.Database, isStandby: false);
        var client = world.Login();
        SetRole(world.Database, isStandby: true);
        world.PoolStats().Pool.CloseAll("the host has restarted");
        world.Run();

        Assert.Equal("25006", client.Execute("update orders 1 25006").SqlState);
        world.AdvanceSeconds(5);

        Assert.Equal(disconnects, client.IsClosed);
        world.AssertClean();
    }

    private static string GetInHotStandbyAtLogin(World world)
    {
        var client = world.Login();
        var inHotStandby = client.Parameters[TargetRole.HotStandbyParameter];
        client.Terminate();
        world.Run();
        return inHotStandby;
    }

    private static TargetSet GetTargets(World world) =>
        world.Pooler.Host.Registry.Databases.Single(database => database.Name == "app").Targets!;

    private static IReadOnlyList<TargetState> GetTargetStates(World world) => GetTargets(world).States;

    /// <summary>A primary on timeline 1, and a standby.</summary>
    private static World StartWithStandby(out ScriptedDatabase secondHost)
    {
        var world = Start(TwoHostEntry, out secondHost);
        SetRole(world.Database, isStandby: false);
        world.Database.Schema.Timeline = 1;
        SetRole(secondHost, isStandby: true);
        world.AdvanceSeconds(2);
        return world;
    }

    private static World Start(string entry, out ScriptedDatabase secondHost)
    {
        var world = World.Start(
            new WorldOptions
            {
                Databases = $"app = {entry}",
                Settings = "default_pool_size = 8\nserver_idle_timeout = 0",
            }
        );
        secondHost = new ScriptedDatabase(world.Network, new IPEndPoint(IPAddress.Parse("10.0.0.2"), 5432));
        return world;
    }

    private static void Promote(ScriptedDatabase database, uint timeline)
    {
        SetRole(database, isStandby: false);
        database.Schema.Timeline = timeline;
    }

    private static void SetRole(ScriptedDatabase database, bool isStandby)
    {
        database.Defaults[TargetRole.HotStandbyParameter] = isStandby ? "on" : "off";
        database.Defaults[TargetRole.DefaultReadOnlyParameter] = "off";
    }
}
