using System.Net;
using Dcp.Server.Telemetry;
using Dcp.Tests.Simulation.Scripted;
using Dcp.Wire;
using static Dcp.Tests.Simulation.PlannedDisconnectTests;

namespace Dcp.Tests.Simulation.Freshness;

/// <summary>After RESUME, no client is left on a database that its address has left during the pause.</summary>
public sealed class MovedDatabaseTests
{
    [Theory]
    [InlineData("another system", false, true)]
    [InlineData("another database", false, true)]
    [InlineData("another host", false, true)]
    [InlineData("another host", true, false)]
    [InlineData("another system", true, true)]
    [InlineData("the same host", false, false)]
    public async Task A_pinned_client_is_disconnected_if_its_data_is_elsewhere(
        string target,
        bool isStandby,
        bool isEnded
    )
    {
        await using var world = Start("");
        var green = AddHost(world);
        ReadRoutingWorld.SetRole(world.Database, isStandby, timeline: 1);
        ReadRoutingWorld.SetRole(green, isStandby, timeline: 1);
        var pinned = LogInPinned(world);

        Pause(world);
        green.Schema.SystemId += target == "another system" ? 1 : 0;
        world.Database.Schema.DatabaseId += target == "another database" ? 1 : 0;
        world.Database.Route = target is "another system" or "another host" ? () => green : null;
        Resume(world);

        Assert.Equal(isEnded ? CloseReason.DatabaseMoved.Text : null, pinned.FatalError?.Message);
    }

    [Fact]
    public async Task Listeners_on_the_old_database_are_disconnected()
    {
        await using var world = Start("");
        var (green, listener) = (AddHost(world), LogInListener(world));

        Pause(world);
        world.Database.Route = () => green;
        Resume(world);

        Assert.Contains(CloseReason.DatabaseMoved.Text, listener.FatalError?.Message, StringComparison.Ordinal);
        Assert.Empty(world.Database.Backends);
    }

    [Fact]
    public async Task If_the_new_database_is_not_up_at_RESUME_its_first_login_decides()
    {
        await using var world = Start("");
        var (green, pinned) = (AddHost(world), LogInPinned(world));
        Pause(world);
        world.Database.Route = () => green;
        green.LoginError = ErrorFields.Fatal(SqlState.CannotConnectNow, "starting up");
        Resume(world);
        Assert.False(pinned.IsClosed);

        green.LoginError = null;
        world.Login().Execute("echo 1");
        world.AdvanceSeconds(1);

        Assert.Equal(CloseReason.DatabaseMoved.Text, pinned.FatalError?.Message);
    }

    [Fact]
    public async Task Primaries_that_the_pool_had_reached_keep_their_pinned_clients()
    {
        await using var world = Start("");
        var (second, pinned) = (AddHost(world), LogInPinned(world));
        world.Database.Route = () => second;
        world.OccupyServers(1);

        Pause(world);
        Resume(world);

        Assert.Equal("1", pinned.Execute("echo 1").Row);
    }

    [Fact]
    public async Task WAIT_CLOSE_ends_the_listeners_of_a_paused_database_at_once()
    {
        await using var world = Start("");
        var listener = LogInListener(world);
        Pause(world);
        world.Administer("RECONNECT app");

        var admin = Begin(world, "WAIT_CLOSE app");
        world.AdvanceSeconds(0.2);

        Assert.Equal(("WAIT_CLOSE", true), (admin.ReadResponse().Tag, listener.IsClosed));
        Assert.Empty(world.Database.Backends);
    }

    private static ScriptedDatabase AddHost(World world) =>
        new(world.Network, new IPEndPoint(IPAddress.Parse("10.0.0.2"), 5432));

    private static SimClient LogInPinned(World world)
    {
        var client = world.Login();
        Assert.Null(client.Execute("create temp table t").Error);
        return client;
    }

    private static SimClient LogInListener(World world)
    {
        var client = world.Login();
        Assert.Null(client.Execute("listen a").Error);
        world.AdvanceSeconds(2);
        return client;
    }

    private static void Pause(World world)
    {
        var admin = Begin(world, "PAUSE app");
        world.AdvanceSeconds(1);
        Assert.Equal("PAUSE", admin.ReadResponse().Tag);
    }

    private static void Resume(World world)
    {
        world.Administer("RESUME app");
        world.AdvanceSeconds(1);
    }
}
