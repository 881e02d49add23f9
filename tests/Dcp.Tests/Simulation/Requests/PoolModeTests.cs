using Dcp.Wire;

namespace Dcp.Tests.Simulation;

public sealed class PoolModeTests
{
    [Fact]
    public async Task A_transaction_keeps_its_server_to_its_end()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (one, other) = (world.Login(), world.Login());
        Assert.Equal(TransactionStatus.InTransaction, one.Execute("begin").Status);
        other.SendQuery("echo other");
        world.AdvanceSeconds(60);
        Assert.Equal(0, other.ResponseCount);
        Assert.Equal("mine", one.Execute("echo mine").Row);
        Assert.Equal(0, other.ResponseCount);

        Assert.Equal("COMMIT", one.Execute("commit").Tag);

        Assert.Equal("other", other.ReadResponse().Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_failed_transaction_keeps_its_server_until_it_is_rolled_back()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (one, other) = (world.Login(), world.Login());
        one.Execute("begin");
        Assert.Equal(TransactionStatus.Failed, one.Execute("fail 23505").Status);
        Assert.Equal("25P02", one.Execute("echo no").SqlState);
        other.SendQuery("echo other");
        world.Run();
        Assert.Equal(0, other.ResponseCount);

        Assert.Equal("ROLLBACK", one.Execute("rollback").Tag);

        Assert.Equal("other", other.ReadResponse().Row);
        Assert.Equal(1, world.Database.LoginCount);
        world.AssertClean();
    }

    [Fact]
    [WholeRequests("The requests of different clients must arrive in order.")]
    public async Task An_extended_transaction_without_sync_keeps_its_server()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (one, other) = (world.Login(), world.Login());
        one.Send(output =>
        {
            FrontendMessages.WriteParse(output, "", "echo half");
            FrontendMessages.WriteBind(output, "", "", [], [], []);
            FrontendMessages.WriteExecute(output, ""u8);
            FrontendMessages.WriteFlush(output);
        });
        other.SendQuery("echo other");
        world.Run();
        Assert.Equal(["half"], one.PartialResponse.Rows);
        Assert.Equal(0, other.ResponseCount);

        one.Send(FrontendMessages.WriteSync);
        world.Run();

        Assert.Equal("half", one.ReadResponse().Row);
        Assert.Equal("other", other.ReadResponse().Row);
        world.AssertClean();
    }

    [Fact]
    public async Task Session_pooling_keeps_a_server_until_the_client_leaves_and_resets_it_for_the_next()
    {
        await using var world = World.Start("pool_mode = session\ndefault_pool_size = 1");
        var one = world.Login();
        Assert.Equal("SET", one.Execute("set search_path to mine").Tag);
        var other = world.Login();
        other.SendQuery("show search_path");
        world.Run();
        Assert.Equal("mine", one.Execute("show search_path").Row);
        Assert.Equal(0, other.ResponseCount);

        one.Terminate();
        world.Run();

        Assert.Equal("\"$user\", public", other.ReadResponse().Row);
        Assert.Equal(1, world.Database.LoginCount);
        Assert.Single(world.Database.GetExecuted("DISCARD"));
        world.AssertClean();
    }

    [Fact]
    public async Task A_server_whose_reset_query_fails_is_closed()
    {
        await using var world = World.Start(
            "pool_mode = session\ndefault_pool_size = 1\nserver_reset_query = fail 55000"
        );
        var one = world.Login();
        one.Execute("echo one");
        one.Terminate();
        world.Run();

        Assert.Equal("two", world.Login().Execute("echo two").Row);

        Assert.Equal(2, world.Database.LoginCount);
        Assert.Equal(1, world.Log.Count("reset query failed"));
        world.AssertClean();
    }

    [Fact]
    public async Task Without_a_reset_query_the_server_keeps_its_session_state()
    {
        await using var world = World.Start("pool_mode = session\ndefault_pool_size = 1\nserver_reset_query =");
        var one = world.Login();
        one.Execute("set search_path to mine");
        one.Terminate();
        world.Run();

        Assert.Equal("mine", world.Login().Execute("show search_path").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task Statement_pooling_allows_no_transaction_block()
    {
        await using var world = World.Start("pool_mode = statement\ndefault_pool_size = 1");
        var (one, other) = (world.Login(), world.Login());
        Assert.Equal("fine", one.Execute("echo fine").Row);
        one.SendQuery("begin");
        world.Run();

        Assert.Equal("0A000", one.FatalError?.SqlState);
        Assert.True(one.IsClosed);
        Assert.Equal("well", other.Execute("echo well").Row);
        Assert.Equal(2, world.Database.LoginCount);
        world.AssertClean();
    }

    [Fact]
    public async Task Pool_mode_can_be_set_per_user_and_per_database()
    {
        await using var world = World.Start(
            new WorldOptions
            {
                Settings = "default_pool_size = 1",
                Databases = "app = host=10.0.0.1 pool_mode=session\nother = host=10.0.0.1",
                UserEntries = "bob = pool_mode=statement",
            }
        );
        var alice = world.Login();
        alice.Execute("echo hello");
        var bob = world.Login("bob", "other");
        bob.SendQuery("begin");
        world.Run();

        Assert.Equal(1, world.PoolStats().ActiveCount);
        Assert.Equal("0A000", bob.FatalError?.SqlState);
        world.AssertClean();
    }
}
