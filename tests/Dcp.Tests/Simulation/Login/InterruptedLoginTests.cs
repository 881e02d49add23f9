using System.Net;
using Dcp.Server.Session;
using Dcp.Tests.Sampling;
using Dcp.Wire.Authentication;

namespace Dcp.Tests.Simulation;

/// <summary>Logins that are refused or abandoned before their password is checked.</summary>
public sealed class InterruptedLoginTests
{
    private const string Passthrough = "auth_type = passthrough\nauth_passthrough_require_tls = 0\nadmin_users = bob";

    [Theory]
    [InlineData(256, 3)]
    [InlineData(5, 256)]
    public async Task A_name_beyond_the_limit_is_refused(int userLength, int databaseLength)
    {
        await using var world = World.Start(
            new WorldOptions { Settings = "auth_type = any", Databases = "* = host=10.0.0.1 user=alice" }
        );

        var client = world.BeginLogin(new string('u', userLength), new string('d', databaseLength));

        Assert.Equal("28000", client.FatalError?.SqlState);
        world.AssertClean();
    }

    [Fact]
    public async Task A_client_that_never_sends_its_password_loses_its_place()
    {
        await using var world = World.Start($"{Passthrough}\nclient_login_timeout = 5");
        var client = world.ConnectRaw();
        client.Write(MessageBytes.Startup("alice", "app"));

        world.AdvanceSeconds(7);

        Assert.True(client.InputEnded);
        client.Close();
        world.AssertClean();
    }

    [Fact]
    public async Task A_client_that_waits_for_auth_query_s_server_can_time_out()
    {
        await using var world = World.Start("auth_type = md5\nauth_user = alice\nclient_login_timeout = 5");
        world.Database.IgnoresNewConnections = true;
        var client = world.BeginLogin("erin");

        world.AdvanceSeconds(7);

        Assert.Equal((true, 0), (client.IsClosed, world.PoolStats().WaitingCount));
    }

    [Theory]
    [InlineData("PAUSE", null)]
    [InlineData("PAUSE app", null)]
    [InlineData("DISABLE app", "55000")]
    public async Task No_password_is_verified_in_a_paused_or_disabled_database(string command, string? sqlState)
    {
        await using var world = Start(new WorldOptions { Settings = $"{Passthrough}\nclient_login_timeout = 5" });
        Assert.Null(world.Login("bob", "pgbouncer").Execute(command).Error);

        var client = world.BeginLogin();
        world.AdvanceSeconds(1);
        Assert.Equal(sqlState, client.FatalError?.SqlState);
        world.AdvanceSeconds(6);

        Assert.Equal((true, 0), (client.IsClosed, world.Database.LoginCount));
    }

    [Fact]
    public async Task An_address_for_other_databases_verifies_no_password()
    {
        const string entries = "app = host=10.0.0.1\nother = host=10.0.0.1 listen=10.0.0.9:5001";
        await using var world = Start(new WorldOptions { Settings = Passthrough, Databases = entries });
        world.PoolerEndPoint = new(world.PoolerEndPoint.Address, 5001);

        var client = world.BeginLogin();

        Assert.Equal(("28P01", 0), (client.FatalError?.SqlState, world.Database.LoginCount));
        world.AssertClean();
    }

    [Fact]
    public void A_full_table_of_failed_logins_delays_new_addresses_until_its_entries_expire()
    {
        ManualTime clock = new();
        LoginPenalty penalty = new(clock);
        for (var i = 0; i < 10_000; i++)
            penalty.RecordFailure(new IPAddress(i));

        Assert.Equal(TimeSpan.FromSeconds(1), penalty.RecordFailure(IPAddress.Broadcast));
        Assert.Equal(TimeSpan.FromMilliseconds(20), penalty.RecordFailure(new IPAddress(7)));
        clock.Advance(60);
        Assert.Equal(TimeSpan.Zero, penalty.RecordFailure(IPAddress.Broadcast));
    }

    private static World Start(WorldOptions options)
    {
        var world = World.Start(options);
        world.Database.AuthMethod = LoginMethod.Plain;
        world.Database.Secrets["alice"] = World.Password;
        return world;
    }
}
