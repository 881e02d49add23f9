using Dcp.Tests.Simulation.Scripted;
using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>Servers that die at any point.</summary>
public sealed class ServerDeathTests
{
    private static readonly ErrorFields s_shutdownError = ErrorFields.Fatal(
        SqlState.AdminShutdown,
        "terminating connection"
    );

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task An_idle_server_that_dies_is_replaced_unnoticed(bool sendsError)
    {
        await using var world = World.Start("default_pool_size = 1");
        var client = world.Login();
        var pid = client.Execute("pid").Row;
        world.Database.Backends[0].Kill(sendsError ? s_shutdownError : null);
        world.Run();
        Assert.Empty(world.PoolStats().Servers);

        Assert.NotEqual(pid, client.Execute("pid").Row);
        world.AssertClean();
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    public async Task Servers_that_close_right_after_login_are_reopened_with_a_backoff(int reactors)
    {
        await using var world = World.Start(
            new WorldOptions { ReactorCount = reactors, Settings = "default_pool_size = 4" }
        );
        SimClient[] clients = [.. Enumerable.Range(0, 6).Select(_ => world.Login())];
        world.Pools.All.Single().CloseAll("test");
        world.Database.LoginBehaviour = LoginBehaviour.CloseAfterLogin;
        var loginsBefore = world.Database.LoginCount;
        foreach (var client in clients)
            client.SendQuery("echo x");
        world.AdvanceSeconds(2);
        Assert.InRange(world.Database.LoginCount - loginsBefore, 1, 60);

        world.Database.LoginBehaviour = LoginBehaviour.Normal;
        world.AdvanceSeconds(5);
        Assert.Equal("in", world.Login().Execute("echo in").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_server_that_crashes_in_mid_query_disconnects_only_its_client()
    {
        await using var world = World.Start("default_pool_size = 2");
        var (one, other) = (world.Login(), world.Login());
        other.SendQuery("sleep 1000");
        world.Run();
        one.SendQuery("crash");
        world.Run();

        Assert.Equal(("08007", true), (one.FatalError?.SqlState, one.IsClosed));
        world.AdvanceSeconds(1);
        Assert.Equal("slept", other.ReadResponse().Row);
        Assert.Equal("well", other.Execute("echo well").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_server_s_fatal_error_is_forwarded_without_a_second_one()
    {
        await using var world = World.Start();
        var client = world.Login();
        client.SendQuery("die");
        world.Run();

        Assert.Equal("57P01", client.FatalError?.SqlState);
        Assert.Equal("57P01", client.PartialResponse.SqlState);
        Assert.True(client.IsClosed);
        world.AssertClean();
    }

    [Fact]
    public async Task No_error_is_appended_to_a_truncated_server_message()
    {
        await using var world = World.Start();
        var client = world.Login();
        client.SendQuery("crash half");
        world.Run();

        Assert.True(client.IsClosed);
        Assert.Null(client.FatalError);
        Assert.True(client.PartialResponse.IsEmpty);
        world.AssertClean();
    }

    [Fact]
    public async Task A_server_that_dies_in_a_transaction_ends_its_client_in_session_pooling()
    {
        await using var world = World.Start("pool_mode = session");
        var client = world.Login();
        client.Execute("begin");
        world.Database.Backends[0].Kill(null);
        world.Run();

        Assert.Equal("08006", client.FatalError?.SqlState);
        Assert.True(client.IsClosed);
        world.AssertClean();
    }

    [Fact]
    public async Task An_unexpected_reply_closes_client_and_server()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (one, other) = (world.Login(), world.Login());
        one.SendQuery("nonsense");
        world.Run();

        Assert.Equal("08P01", one.FatalError?.SqlState);
        Assert.Equal("well", other.Execute("echo well").Row);
        Assert.Equal(2, world.Database.LoginCount);
        world.AssertClean();
    }

    [Fact]
    public async Task An_idle_server_may_send_asynchronous_messages()
    {
        await using var world = World.Start("default_pool_size = 1");
        var client = world.Login();
        world
            .Database.Backends[0]
            .SendUnsolicited(output =>
            {
                BackendMessages.WriteNoticeResponse(output, ErrorFields.Create("NOTICE", "00000", "hello"));
                BackendMessages.WriteParameterStatus(output, "TimeZone", "Asia/Tokyo");
                ServerMessages.WriteNotificationResponse(output, 7, "channel", "payload");
            });
        world.Run();

        Assert.Equal("well", client.Execute("echo well").Row);
        Assert.Equal(1, world.Database.LoginCount);
        // The client has not chosen a time zone, so it follows the database's.
        Assert.Equal("Asia/Tokyo", client.Parameters["TimeZone"]);
        Assert.Empty(world.Database.GetExecuted("SELECT pg_catalog.set_config"));
        world.AssertClean();
    }

    [Theory]
    [InlineData("C")]
    [InlineData("Z")]
    [InlineData("D")]
    public async Task An_idle_server_that_sends_any_other_message_is_closed(string type)
    {
        await using var world = World.Start("default_pool_size = 1");
        var client = world.Login();
        world.Database.Backends[0].SendUnsolicited(output => output.Write([(byte)type[0], 0, 0, 0, 5, (byte)'I']));
        world.Run();
        Assert.Empty(world.PoolStats().Servers);

        Assert.Equal("well", client.Execute("echo well").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task An_idle_server_with_half_a_message_is_not_used()
    {
        await using var world = World.Start("default_pool_size = 1");
        var client = world.Login();
        world.Database.Backends[0].SendUnsolicited(output => output.Write([(byte)'N', 0, 0, 0]));
        world.Run();

        Assert.Equal("well", client.Execute("echo well").Row);
        Assert.Equal(2, world.Database.LoginCount);
        world.AssertClean();
    }

    [Fact]
    public async Task A_database_that_goes_away_and_comes_back_keeps_its_idle_clients()
    {
        await using var world = World.Start();
        SimClient[] clients = [.. Enumerable.Range(0, 5).Select(_ => world.Login())];
        foreach (var client in clients)
            client.Execute("echo before");
        world.Database.Stop();
        world.Run();
        foreach (var client in clients)
            client.SendQuery("echo after");
        world.AdvanceSeconds(5);
        Assert.All(clients, client => Assert.Equal(0, client.ResponseCount));

        world.Database.Start();
        world.AdvanceSeconds(16);

        Assert.All(clients, client => Assert.Equal("after", client.ReadResponse().Row));
        world.AssertClean();
    }

    [Fact]
    public async Task A_server_that_closes_right_after_login_fails_only_one_query()
    {
        await using var world = World.Start();
        var client = world.Login();
        world.Pools.All.Single().CloseAll("test");
        world.Database.LoginBehaviour = LoginBehaviour.CloseAfterLogin;
        client.SendQuery("echo lost");
        world.AdvanceSeconds(10);

        // The query for the origin loses the first of these servers.
        Assert.Equal("08007", client.FatalError?.SqlState);
        Assert.Equal(3, world.Database.LoginCount);
        world.AssertClean();
    }

    /// <summary>
    /// If logins succeed but the connection is then closed at once, as a proxy without a database may do, dcp must
    /// pause between its attempts.
    /// </summary>
    [Fact]
    public async Task Min_pool_size_causes_no_login_storm_on_a_database_that_closes_after_login()
    {
        await using var world = World.Start("default_pool_size = 3\nmin_pool_size = 2");
        world.Login();
        world.Database.LoginBehaviour = LoginBehaviour.CloseAfterLogin;
        world.Pools.All.Single().CloseAll("test");
        var loginsBefore = world.Database.LoginCount;
        world.AdvanceSeconds(10);
        Assert.InRange(world.Database.LoginCount - loginsBefore, 10, 110);

        world.Database.LoginBehaviour = LoginBehaviour.Normal;
        world.AdvanceSeconds(1);
        Assert.Equal(2, world.PoolStats().Servers.Count);
        world.AssertClean();
    }
}
