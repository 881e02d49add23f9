using Dcp.Server.Targets;
using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>
/// A database that cannot be reached: some clients get an error at once, others wait because it may return.
/// </summary>
public sealed class OutageTests
{
    private const string UnreachableError = "database \"app\" is not reachable: 10.0.0.1:5432: Connection refused";

    private static readonly (string, string) s_psqlParameter = ("application_name", "psql");

    [Fact]
    public async Task Applications_wait_for_a_database_that_starts_later_than_dcp()
    {
        await using var world = World.Start();
        world.Database.Stop();
        var client = world.BeginLogin();
        world.AdvanceSeconds(50);
        Assert.False(client.IsClosed || client.IsLoggedIn);

        world.Database.Start();
        world.AdvanceSeconds(1);
        Assert.Equal("in", client.Execute("echo in").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_database_that_has_never_answered_is_reported_to_psql_at_once()
    {
        await using var world = World.Start();
        world.Database.Stop();
        for (var i = 0; i < 3; i++)
        {
            var client = world.BeginLogin(parameters: s_psqlParameter);
            world.AdvanceSeconds(0.5 + i);
            Assert.Null(client.FatalError?.Detail);
            Assert.Equal(
                (SqlState.ConnectionFailure, UnreachableError),
                (client.FatalError?.SqlState, client.FatalError?.Message)
            );
            Assert.True(client.IsClosed);
        }

        Assert.Equal(1, world.Log.Count($"Warning {UnreachableError}"));
        world.Database.Start();
        world.AdvanceSeconds(1);
        Assert.Equal("in", world.Login().Execute("echo in").Row);
        Assert.Equal(1, world.Log.Count("Information database \"app\" is reachable again"));
        world.AssertClean();
    }

    [Fact]
    public async Task A_short_outage_fails_no_new_client()
    {
        await using var world = World.Start();
        var connectedClient = world.Login();
        world.Database.Stop();
        world.AdvanceSeconds(1);
        var (defaultClient, psqlClient) = (
            world.BeginLogin(),
            world.BeginLogin(parameters: [s_psqlParameter, ("search_path", "other")])
        );
        defaultClient.SendQuery("echo usual");
        connectedClient.SendQuery("echo served");
        world.AdvanceSeconds(40);
        Assert.False(psqlClient.IsLoggedIn);
        Assert.False(defaultClient.IsClosed || psqlClient.IsClosed || connectedClient.IsClosed);

        world.Database.Start();
        world.AdvanceSeconds(1);
        Assert.True(psqlClient.IsLoggedIn);
        Assert.Equal(("usual", "served"), (defaultClient.ReadResponse().Row, connectedClient.ReadResponse().Row));
        world.AssertClean();
    }

    [Fact]
    public async Task An_outage_longer_than_client_login_timeout_is_reported_to_new_clients_only()
    {
        await using var world = World.Start("client_login_timeout = 20\nquery_wait_timeout = 50");
        var connectedClient = world.Login();
        world.Database.Stop();
        world.AdvanceSeconds(1);
        connectedClient.SendQuery("echo served");
        world.AdvanceSeconds(40);
        var lateClient = world.BeginLogin();
        world.AdvanceSeconds(1);
        Assert.Equal(UnreachableError, lateClient.FatalError?.Message);
        Assert.False(connectedClient.IsClosed);

        world.AdvanceSeconds(10);
        Assert.Equal(
            ("query_wait_timeout", UnreachableError),
            (connectedClient.FatalError?.Message, connectedClient.FatalError?.Detail)
        );
        world.Database.Start();
        var newClient = world.BeginLogin();
        world.AdvanceSeconds(1);
        Assert.Equal("in", newClient.Execute("echo in").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_host_marked_down_long_ago_is_reported_to_new_clients_at_once()
    {
        await using var world = World.Start(
            new WorldOptions
            {
                Databases = "app = host=10.0.0.1 check=tcp inter=1s fall=2",
                Settings = "client_login_timeout = 20",
            }
        );
        world.Login().Terminate();
        world.Database.Stop();
        world.AdvanceSeconds(10);
        var earlyClient = world.BeginLogin();
        earlyClient.SendQuery("echo early");
        world.AdvanceSeconds(5);
        Assert.False(earlyClient.IsClosed);
        world.AdvanceSeconds(10);

        var lateClient = world.BeginLogin();
        world.AdvanceSeconds(1);
        Assert.Equal(UnreachableError, lateClient.FatalError?.Message);
        world.Database.Start();
        world.AdvanceSeconds(5);
        Assert.Equal("early", earlyClient.ReadResponse().Row);
        Assert.Equal("in", world.Login().Execute("echo in").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_switchover_fails_no_new_client_though_no_host_has_served_yet()
    {
        await using var world = World.Start(
            new WorldOptions { Databases = "app = host=10.0.0.1,10.0.0.2 target_session_attrs=read-write" }
        );
        world.Database.Defaults[TargetRole.HotStandbyParameter] = "on";
        world.Database.Defaults[TargetRole.DefaultReadOnlyParameter] = "off";
        var client = world.BeginLogin(parameters: s_psqlParameter);
        world.AdvanceSeconds(30);
        Assert.False(client.IsClosed || client.IsLoggedIn);

        world.Database.Defaults[TargetRole.HotStandbyParameter] = "off";
        world.AdvanceSeconds(2);
        Assert.True(client.IsLoggedIn);
        world.AssertClean();
    }

    [Fact]
    public async Task A_failing_entry_stays_unreachable_although_another_at_its_address_works()
    {
        await using var world = World.Start(
            new WorldOptions
            {
                Databases =
                    "app = host=10.0.0.1\nother = host=10.0.0.1 check=query check_user=bob check_query=notes inter=1s",
            }
        );
        world.Database.HangOnText = "notes";
        world.AdvanceSeconds(10);
        Assert.Equal("in", world.Login().Execute("echo in").Row);
        Assert.Equal((1, 0), (world.Log.Count("\"other\" is not reachable"), world.Log.Count("is reachable again")));

        world.Database.HangOnText = null;
        world.AdvanceSeconds(10);
        Assert.Equal(1, world.Log.Count("\"other\" is reachable again"));
    }

    [Fact]
    public async Task A_changed_address_counts_as_never_reached()
    {
        await using var world = World.Start();
        world.Login().Terminate();
        Assert.Null(world.Reload(new WorldOptions { Databases = "app = host=10.0.0.1 port=5999" }));

        var client = world.BeginLogin(parameters: s_psqlParameter);
        world.AdvanceSeconds(0.5);
        Assert.Equal(
            "database \"app\" is not reachable: 10.0.0.1:5999: Connection refused",
            client.FatalError?.Message
        );
        world.AssertClean();
    }
}
