using System.Net;
using Dcp.Server.Targets;
using Dcp.Tests.Config;
using Dcp.Tests.Simulation.Scripted;

namespace Dcp.Tests.Simulation;

/// <summary>
/// Each test causes an incident, finds it in every view, follows the remedy, and sees the problem end.
/// </summary>
public sealed class AvailabilityProblemTests
{
    private const string Admin = "admin_users = alice\n";
    private const string OneHost = "app = host=10.0.0.1";
    private const string TwoHosts = "app = host=10.0.0.1,10.0.0.2 check=tcp";
    private const string Frontend = "[frontend in]\nbind = 127.0.0.1:7000\nserver one = 10.0.0.1:5432";

    [Theory]
    [InlineData("PAUSE app", "info paused app")]
    [InlineData("PAUSE \"my-db\"", "info paused my-db")]
    [InlineData("PAUSE", "info paused all databases")]
    [InlineData("KILL app", "info paused app")]
    [InlineData("DISABLE app", "info disabled app")]
    [InlineData("DRAIN \"10.9.9.9\"", "info drain 10.9.9.9")]
    [InlineData("SET TARGET app/10.0.0.1 STATE maint", "info target 10.0.0.1:5432")]
    [InlineData("SET TARGET app/10.0.0.1 STATE drain", "info target 10.0.0.1:5432")]
    public async Task A_planned_state_is_listed_at_once_and_raises_no_alert(string command, string expected)
    {
        await using var world = World.Start(Options($"{OneHost}\nmy-db = host=10.0.0.1"));
        world.Login().Execute("echo before");
        world.AssertNoProblems();

        world.Administer(command);
        world.AssertProblems(expected);
        world.AdvanceSeconds(20);
        world.Follow(world.AssertProblems(expected));

        world.AssertNoProblems();
        Assert.Equal("after", world.Login().Execute("echo after").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_host_that_restarts_during_a_pause_is_planned_until_the_pause_ends()
    {
        await using var world = World.Start(Options(TwoHosts));
        var second = StartSecondHost(world);
        var client = world.Login();
        world.Administer("PAUSE app");
        client.SendQuery("echo waited");
        second.Stop();
        world.AdvanceSeconds(20);

        world.AssertProblems("info target 10.0.0.2:5432", "info paused app");
        Assert.Equal("1 client is waiting.", world.Pooler.Log.Problems.Current[1].Evidence);
        world.Administer("RESUME app");
        world.AssertProblems("warning target 10.0.0.2:5432");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_host_of_many_entries_is_one_problem_until_it_is_started_or_removed(bool isStarted)
    {
        await using var world = World.Start(Options(string.Join('\n', "abcde".Select(letter => letter + TwoHosts))));
        world.AdvanceSeconds(10);
        var problem = world.AssertProblems("warning target 10.0.0.2:5432");
        Assert.Equal("host 10.0.0.2:5432 is down: L4CON Connection refused.", problem.Summary);
        Assert.Equal("This affects \"aapp\", \"bapp\", \"capp\" and 2 more.", problem.Evidence);

        if (isStarted)
            StartSecondHost(world);
        else
            Assert.Null(world.Reload(Options(OneHost)));
        world.AdvanceSeconds(10);
        world.AssertNoProblems();
    }

    [Theory]
    [InlineData("check=tcp")]
    [InlineData("")]
    public async Task The_outage_of_an_only_host_is_listed_and_ends_without_clients(string check)
    {
        await using var world = World.Start(Options($"{OneHost} {check}"));
        world.AdvanceSeconds(5);
        world.Database.Stop();
        if (check == "")
            world.BeginLogin().Close();
        world.AdvanceSeconds(30);
        world.AssertProblems("critical database app");

        world.Database.Start();
        world.AdvanceSeconds(10);
        world.AssertNoProblems();
    }

    [Fact]
    public async Task An_only_host_that_was_never_up_is_critical_until_the_entry_is_corrected()
    {
        await using var world = World.Start(Options("app = host=10.0.0.2 check=tcp"));
        world.AdvanceSeconds(10);
        world.AssertProblems("critical database app");

        Assert.Null(world.Reload(Options($"{OneHost} check=tcp")));
        world.AdvanceSeconds(10);
        world.AssertNoProblems();
    }

    [Theory]
    [InlineData("/primary", false)]
    [InlineData("/health", true)]
    public async Task A_standby_that_declines_a_check_for_the_primary_is_healthy(string path, bool isProblem)
    {
        await using NodePair nodes = new($"check=http://:8080{path}", healthPath: path);
        nodes.HealthResponses[1] = NodePair.NotReadyResponse("no");
        nodes.World.AdvanceSeconds(20);

        Assert.Equal(("UP", "DOWN"), (nodes.GetStatus(0), nodes.GetStatus(1)));
        Assert.Equal(isProblem ? 1 : 0, nodes.World.Pooler.Log.Problems.Current.Count);
    }

    [Fact]
    public async Task A_missing_primary_is_listed_without_clients_until_a_promotion()
    {
        await using var world = World.Start(
            Options($"{OneHost} check=query check_user=alice target_session_attrs=read-write")
        );
        SetRole(world.Database, isStandby: true);
        world.AdvanceSeconds(15);
        world.AssertProblems("critical hosts app");

        SetRole(world.Database, isStandby: false);
        world.AdvanceSeconds(5);
        world.AssertNoProblems();
    }

    [Theory]
    [InlineData("app", "28000", "critical")]
    [InlineData("app", "28P01", "critical")]
    [InlineData("mistyped", "28000", "warning")]
    [InlineData("unlisted", "28P01", "critical")]
    public async Task A_rejected_login_is_critical_unless_the_client_may_have_mistyped_it(
        string database,
        string sqlState,
        string severity
    )
    {
        await using var world = World.Start(Options($"{OneHost}\n* = host=10.0.0.1"));
        world.Database.LoginError = Dcp.Wire.ErrorFields.Fatal(sqlState, "no");
        world.BeginLogin("alice", database);

        world.AssertProblems($"{severity} login {database}/alice");
    }

    [Fact]
    public async Task Next_to_a_served_user_only_a_login_that_has_worked_is_critical()
    {
        await using var world = World.Start(Options(OneHost));
        world.Login("alice").Execute("BEGIN");
        var carol = world.Login("carol");
        world.Database.LoginError = Dcp.Wire.ErrorFields.Fatal("28P01", "no");
        world.BeginLogin("bob");
        world.AssertProblems("warning login app/bob");

        world.Administer("RECONNECT");
        carol.SendQuery("echo rejected");
        world.AdvanceSeconds(1);
        world.AssertProblems("critical login app/carol", "warning login app/bob");
    }

    [Fact]
    public async Task Clients_that_mistype_their_database_cause_only_a_warning()
    {
        await using var world = World.Start(Options(OneHost));
        for (var i = 0; i < 10; i++)
            world.BeginLogin("alice", "mistyped");

        world.AssertProblems("warning login clients");
    }

    [Fact]
    public async Task Writes_on_a_standby_are_listed_until_the_entry_asks_for_the_primary()
    {
        await using var world = World.Start(Options(OneHost));
        SetRole(world.Database, isStandby: true);
        SetRole(StartSecondHost(world), isStandby: false);
        world.Login().Execute("fail 42501");
        world.AssertNoProblems();

        world.Login().Execute("fail 25006");
        Assert.Equal(
            "1 write has failed, the last as alice on 10.0.0.1:5432.",
            world.AssertProblems("warning standby app").Evidence
        );

        Assert.Null(world.Reload(Options($"{TwoHosts} target_session_attrs=read-write")));
        world.AdvanceSeconds(32);

        // On a primary, the same error only means that the client has chosen a read-only transaction.
        Assert.Equal("25006", world.Login().Execute("fail 25006").Error?.SqlState);
        world.AssertNoProblems();
    }

    [Theory]
    [InlineData("check")]
    [InlineData("")]
    public async Task A_frontend_without_a_server_is_listed_until_one_is_started(string check)
    {
        await using var world = World.Start(
            Options(OneHost, $"{Frontend} {check}\nserver spare = 10.0.0.3:5432 disabled")
        );
        world.AdvanceSeconds(5);
        world.AssertNoProblems();
        world.Database.Stop();
        ConnectToFrontend(world);
        world.AdvanceSeconds(15);
        Assert.Equal(
            "1 client got no server.",
            world.AssertProblems("critical frontend in", "critical target 10.0.0.1:5432").Evidence
        );

        world.Database.Start();
        world.AdvanceSeconds(32);
        world.AssertNoProblems();
    }

    [Fact]
    public async Task A_full_frontend_is_listed_until_maxconn_is_raised()
    {
        await using var world = World.Start(Options(OneHost, $"{Frontend}\nmaxconn = 1"));
        ConnectToFrontend(world);
        ConnectToFrontend(world);
        Assert.Equal("It has 2 clients, with 1 in the queue.", world.AssertProblems("warning frontend in").Evidence);

        var frontend = world.Pooler.Frontends.All[0];
        frontend.Configure(frontend.Config with { MaxConn = 10 });
        world.AssertNoProblems();
    }

    [Fact]
    public async Task Nearly_too_many_clients_are_listed_until_the_limit_is_raised()
    {
        await using var world = World.Start(Options(OneHost, "max_client_conn = 20"));
        for (var i = 0; i < 18; i++)
            world.Login();
        world.AssertProblems("warning clients max_client_conn");

        world.Administer("SET max_client_conn = 40");
        world.AssertNoProblems();
    }

    [Fact]
    public async Task A_shortage_of_memory_is_listed_until_the_limit_is_raised()
    {
        await using var world = World.Start(Admin);
        var memory = world.Pooler.Host.Memory;
        (memory.Limit, memory.OtherBytes) = (100 << 20, 70 << 20);
        world.BeginLogin();
        world.AssertProblems("critical memory " + Server.Session.MemoryLimit.ProblemSubject);

        memory.Limit *= 2;
        world.AdvanceSeconds(32);
        world.Login();
        world.AssertNoProblems();
    }

    [Fact]
    public async Task A_skipped_line_of_the_user_list_is_listed_without_its_password_until_it_is_corrected()
    {
        var options = Options(OneHost);
        options.Userlist[""] = "hunter2";
        await using var world = World.Start(options);
        var problem = world.AssertProblems("warning users auth_file");
        Assert.EndsWith("users.txt:5: warning: the user name is empty.", problem.Evidence, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", problem.Text, StringComparison.Ordinal);

        Assert.Null(world.Reload(Options(OneHost)));
        world.AssertNoProblems();
    }

    [Theory]
    [InlineData("auth_hba_file", "host all all all trust\n")]
    [InlineData("auth_file", "\"alice\" \"secret\"\n")]
    public async Task A_faulty_file_that_SET_has_named_is_listed_until_a_correct_one_replaces_it(
        string setting,
        string line
    )
    {
        using TempFolder folder = new();
        await using var world = World.Start(Admin);
        world.Administer($"SET {setting} = '{folder.Write("faulty", line + "include x")}'");
        world.AssertProblems($"warning users {setting}");

        world.Administer($"SET {setting} = '{folder.Write("correct", line)}'");
        world.AssertNoProblems();
    }

    [Fact]
    public async Task A_client_that_delays_a_pause_is_listed_until_it_is_disconnected()
    {
        await using var world = World.Start(Admin);
        world.Login().Execute("begin");
        world.Login("alice", "pgbouncer").SendQuery("PAUSE app");
        world.AdvanceSeconds(6);
        var problem = world.AssertProblems("warning wait server connections", "info paused app");

        world.Administer($"KILL_CLIENT {problem.Summary.Split("; client ")[1].Split(' ')[0]}");
        world.AdvanceSeconds(3);
        world.AssertProblems("info paused app");
    }

    private static WorldOptions Options(string databases, string settings = "") =>
        new() { Databases = databases, Settings = Admin + settings };

    private static ScriptedDatabase StartSecondHost(World world) =>
        new(world.Network, IPEndPoint.Parse("10.0.0.2:5432"));

    private static void ConnectToFrontend(World world) =>
        MemoryPeer.Connect(world.Network, IPEndPoint.Parse("127.0.0.1:7000"));

    private static void SetRole(ScriptedDatabase database, bool isStandby)
    {
        database.Defaults[TargetRole.HotStandbyParameter] = isStandby ? "on" : "off";
        database.Defaults[TargetRole.DefaultReadOnlyParameter] = "off";
    }
}
