using Dcp.SystemTests.Support;
using Dcp.Wire;

namespace Dcp.Tests.Simulation;

public sealed class TimeoutTests
{
    [Fact]
    public async Task A_client_that_waits_longer_than_query_wait_timeout_is_disconnected()
    {
        await using var world = World.Start("default_pool_size = 1\nquery_wait_timeout = 2");
        var (one, two, three) = (world.Login(), world.Login(), world.Login());
        one.SendQuery("sleep 4000");
        world.Run();
        two.SendQuery("echo two");
        world.AdvanceSeconds(1.9);
        Assert.False(two.IsClosed);
        world.AdvanceSeconds(0.5);
        three.SendQuery("echo three");
        world.AdvanceSeconds(1.7);

        Assert.Equal(("53300", "query_wait_timeout"), (two.FatalError?.SqlState, two.FatalError?.Message));
        Assert.Empty(world.Database.GetExecuted("echo two"));
        Assert.Equal("slept", one.ReadResponse().Row);
        Assert.Equal("three", three.ReadResponse().Row);
        Assert.Equal(1, world.Database.LoginCount);
        world.AssertClean();
    }

    [Fact]
    public async Task A_query_wait_timeout_error_includes_the_last_server_login_error()
    {
        await using var world = World.Start("query_wait_timeout = 2");
        var client = world.Login();
        client.Execute("echo in");
        world.Database.LoginError = ErrorFields.Fatal("53300", "too many connections for role \"alice\"");
        world.PoolStats().Pool.CloseAll("the test wants none");
        client.SendQuery("echo out");
        world.AdvanceSeconds(3);

        Assert.Equal("query_wait_timeout", client.FatalError?.Message);
        Assert.Equal(
            "The pooler's last login to the database failed: too many connections for role \"alice\"",
            client.FatalError?.Detail
        );
        world.AssertClean();
    }

    [Fact]
    public async Task A_transaction_idle_for_longer_than_idle_transaction_timeout_is_ended_with_its_server()
    {
        await using var world = World.Start("idle_transaction_timeout = 2");
        var (one, other) = (world.Login(), world.Login());
        other.Execute("echo other");
        one.Execute("begin");
        for (var i = 0; i < 3; i++)
        {
            world.AdvanceSeconds(1.5);
            Assert.Equal("busy", one.Execute("echo busy").Row);
        }

        one.SendQuery("sleep 5000");
        world.AdvanceSeconds(6);
        Assert.Equal("slept", one.ReadResponse().Row);
        world.AdvanceSeconds(1.5);

        Assert.Equal(("25P03", "idle transaction timeout"), (one.FatalError?.SqlState, one.FatalError?.Message));
        Assert.True(one.IsClosed);
        Assert.False(other.IsClosed);
        Assert.Empty(world.Database.Backends);
        world.AssertClean();
    }

    [Theory]
    [InlineData(3)]
    [InlineData(1)]
    public async Task A_partial_message_does_not_prevent_idle_transaction_timeout(int sentBytes)
    {
        await using var world = World.Start("idle_transaction_timeout = 2");
        var client = world.Login();
        client.Execute("begin");
        client.SendBytes(MessageBytes.From(output => FrontendMessages.WriteQuery(output, "echo no"))[..sentBytes]);
        world.AdvanceSeconds(3);

        Assert.Equal("25P03", client.FatalError?.SqlState);
        world.AssertClean();
    }

    [Theory]
    [InlineData("transaction")]
    [InlineData("session")]
    public async Task A_client_idle_for_longer_than_client_idle_timeout_is_disconnected(string mode)
    {
        await using var world = World.Start($"client_idle_timeout = 3\npool_mode = {mode}");
        var client = world.Login();
        world.AdvanceSeconds(2.5);
        Assert.Equal("busy", client.Execute("echo busy").Row);
        client.SendQuery("sleep 10000");
        world.AdvanceSeconds(12);
        Assert.Equal("slept", client.ReadResponse().Row);
        Assert.False(client.IsClosed);
        world.AdvanceSeconds(1.5);

        Assert.Equal(("57P05", "client_idle_timeout"), (client.FatalError?.SqlState, client.FatalError?.Message));
        Assert.Equal(1, world.PoolStats().IdleCount);
        world.AssertClean();
    }

    [Fact]
    public async Task With_the_defaults_of_PgBouncer_client_idle_timeout_spares_a_client_that_holds_a_server()
    {
        await using var world = World.Start("client_idle_timeout = 3\npool_mode = session\ndefaults = pgbouncer");
        var (holder, unused) = (world.Login(), world.Login());
        holder.Execute("echo first");

        world.AdvanceSeconds(10);

        Assert.Equal("client_idle_timeout", unused.FatalError?.Message);
        Assert.Equal("still", holder.Execute("echo still").Row);
        world.AssertClean();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(10)]
    public async Task A_client_that_does_not_log_in_is_disconnected_after_client_login_timeout(int sentBytes)
    {
        await using var world = World.Start("client_login_timeout = 4");
        var client = world.Connect();
        client.SendBytes(MessageBytes.Startup("alice", "app")[..sentBytes]);
        world.AdvanceSeconds(3.9);
        Assert.False(client.IsClosed);
        world.AdvanceSeconds(0.4);

        Assert.Equal("client_login_timeout", client.FatalError?.Message);
        Assert.True(client.IsClosed);
        world.AssertClean();
    }

    [Fact]
    public async Task A_client_that_does_not_give_its_password_is_disconnected_after_client_login_timeout()
    {
        await using var world = World.Start("client_login_timeout = 4\nauth_type = scram-sha-256");
        var client = world.Connect();
        client.SendBytes(MessageBytes.Startup("alice", "app"));
        world.AdvanceSeconds(4.3);

        Assert.Equal("client_login_timeout", client.FatalError?.Message);
        world.AssertClean();
    }

    [Fact]
    public async Task A_client_in_login_waits_for_a_server_no_longer_than_client_login_timeout()
    {
        await using var world = World.Start("client_login_timeout = 4\nserver_connect_timeout = 15");
        world.Database.LoginBehaviour = Scripted.LoginBehaviour.Silent;
        var client = world.BeginLogin();
        world.AdvanceSeconds(4.3);

        Assert.Equal("client_login_timeout", client.FatalError?.Message);
        world.AssertClean();
    }

    [Fact]
    public async Task A_query_that_runs_longer_than_query_timeout_ends_client_and_server()
    {
        await using var world = World.Start("query_timeout = 2");
        var client = world.Login();
        client.SendQuery("sleep 1500");
        world.AdvanceSeconds(10);
        Assert.Equal("slept", client.ReadResponse().Row);
        client.SendQuery("sleep 2500");
        world.AdvanceSeconds(2.3);

        Assert.Equal(
            ("08007", "query timeout (outcome unknown, may have committed)"),
            (client.FatalError?.SqlState, client.FatalError?.Message)
        );
        Assert.Empty(world.Database.Backends);
        world.AssertClean();
    }

    [Fact]
    public async Task Each_pipelined_query_has_its_own_query_timeout()
    {
        await using var world = World.Start("query_timeout = 2");
        var client = world.Login();
        client.SendQuery("sleep 1500");
        client.SendQuery("sleep 1500");
        client.SendQuery("sleep 5000");
        world.AdvanceSeconds(3.1);
        Assert.Equal(2, client.ResponseCount);
        Assert.False(client.IsClosed);
        world.AdvanceSeconds(2.2);

        Assert.Equal("08007", client.FatalError?.SqlState);
        world.AssertClean();
    }

    [Fact]
    public async Task A_timeout_error_is_not_inserted_into_a_partial_server_message()
    {
        await using var world = World.Start("query_timeout = 2");
        var client = world.Login();
        client.SendQuery("sleep 60000");
        world.Run();
        world.Database.Backends[0].SendUnsolicited(output => output.Write([(byte)'D', 0, 0, 1, 0, 0, 1]));
        world.AdvanceSeconds(3);

        Assert.True(client.IsClosed);
        Assert.Null(client.FatalError);
        Assert.True(client.HasPartialMessage(7));
        world.AssertClean();
    }

    [Fact]
    public async Task Without_timeouts_no_client_is_disconnected()
    {
        await using var world = World.Start("query_wait_timeout = 0\nclient_login_timeout = 0\ndefault_pool_size = 1");
        var (one, two) = (world.Login(), world.Login());
        var silentClient = world.Connect();
        one.Execute("begin");
        two.SendQuery("echo two");
        // The longest default is one hour.
        world.AdvanceSeconds(Effort.Choose(4_000, 100_000));

        Assert.False(silentClient.IsClosed);
        Assert.Equal("COMMIT", one.Execute("commit").Tag);
        Assert.Equal("two", two.ReadResponse().Row);
        world.AssertClean();
    }
}
