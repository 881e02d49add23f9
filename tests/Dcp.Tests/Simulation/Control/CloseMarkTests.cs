using Dcp.Server.Telemetry;
using static Dcp.Tests.Simulation.PlannedDisconnectTests;

namespace Dcp.Tests.Simulation;

/// <summary>A server that is merely not to be reused does not end its session.</summary>
public sealed class CloseMarkTests
{
    private const string FastClose = $"{SessionPooling}\nserver_fast_close = 1";

    private static readonly Dictionary<string, CloseReason> s_reasons = new()
    {
        ["rebalancing"] = CloseReason.Rebalanced,
        ["a new password"] = CloseReason.PasswordChanged,
        ["changed defaults"] = CloseReason.DefaultsChanged,
        ["a neighbor's loss"] = CloseReason.ServerLost,
        ["an undone pause"] = CloseReason.Paused,
    };

    public static TheoryData<string> Reasons => [.. s_reasons.Keys];

    [Theory]
    [MemberData(nameof(Reasons))]
    public async Task The_session_continues_and_no_other_client_gets_its_server(string reason)
    {
        await using var world = Start(FastClose);
        var (client, backend) = LogInAndMark(world, s_reasons[reason]);

        Assert.Equal("WAIT_CLOSE", world.Administer("WAIT_CLOSE").Tag);
        world.AdvanceSeconds(10);
        Assert.Equal(backend, client.Execute("pid").Row);
        client.Terminate();
        world.Run();

        Assert.NotEqual(backend, world.Login().Execute("pid").Row);
        world.AssertClean();
    }

    [Theory]
    [MemberData(nameof(Reasons))]
    public async Task The_mark_hides_no_later_RECONNECT(string reason)
    {
        await using var world = Start(FastClose);
        var (client, _) = LogInAndMark(world, s_reasons[reason]);

        world.Administer("RECONNECT");
        world.Pools.All.Single().CloseAll(s_reasons[reason]);
        world.AdvanceSeconds(1);

        Assert.Equal(CloseReason.ConfigurationChanged.Text, client.FatalError?.Message);
    }

    [Theory]
    [MemberData(nameof(Reasons))]
    public async Task The_mark_hides_no_later_PAUSE(string reason)
    {
        await using var world = Start(FastClose);
        var (client, _) = LogInAndMark(world, s_reasons[reason]);

        var admin = Begin(world, "PAUSE app");
        world.AdvanceSeconds(1);

        Assert.Equal(("paused", "PAUSE"), (client.FatalError?.Message, admin.ReadResponse().Tag));
    }

    [Theory]
    [MemberData(nameof(Reasons))]
    public async Task RESUME_disconnects_a_pinned_client_only_after_its_database_has_moved(string reason)
    {
        await using var world = Start("");
        var (client, backend) = LogInAndMark(world, s_reasons[reason]);

        PauseAndResume(world, "SHOW POOLS");
        Assert.Equal(backend, client.Execute("pid").Row);
        PauseAndResume(world, "RECONNECT");

        Assert.Equal(CloseReason.ConfigurationChanged.Text, client.FatalError?.Message);
    }

    [Fact]
    public async Task A_pause_does_not_let_a_server_with_an_old_password_be_reused()
    {
        await using var world = Start("");
        var (client, backend) = LogInAndMark(world, CloseReason.PasswordChanged);

        PauseAndResume(world, "SHOW POOLS");
        client.Execute("discard all");
        client.Terminate();
        world.Run();

        Assert.NotEqual(backend, world.Login().Execute("pid").Row);
    }

    [Fact]
    public async Task A_changed_read_only_state_ends_the_session()
    {
        await using var world = World.Start(
            new WorldOptions { Databases = "app = host=10.0.0.1 check=query check_user=alice", Settings = FastClose }
        );
        ReadRoutingWorld.SetRole(world.Database, isStandby: false, timeline: 1);
        var client = world.Login();
        client.Execute("echo in");
        world.AdvanceSeconds(10);
        Assert.False(client.IsClosed);

        world.Database.Defaults[Server.Targets.TargetRole.DefaultReadOnlyParameter] = "on";
        world.AdvanceSeconds(10);

        Assert.Equal(CloseReason.ReadOnlyChanged.Text, client.FatalError?.Message);
    }

    /// <summary>Returns a client that keeps its server, and that server's process id.</summary>
    private static (SimClient Client, string Backend) LogInAndMark(World world, CloseReason reason)
    {
        var client = world.Login();
        client.Execute("create temp table t");
        var backend = client.Execute("pid").Row;
        world.Pools.All.Single().CloseAll(reason);
        return (client, backend);
    }

    private static void PauseAndResume(World world, string commandInPause)
    {
        var admin = Begin(world, "PAUSE app");
        world.AdvanceSeconds(1);
        Assert.Equal("PAUSE", admin.ReadResponse().Tag);
        world.Administer(commandInPause);
        world.Administer("RESUME app");
        world.AdvanceSeconds(1);
    }
}
