using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>
/// A client may use its protocol-level prepared statements in SQL, by its own names, on every server. Other clients may
/// not.
/// </summary>
public sealed class AliasedQueryTests
{
    [Fact]
    public async Task SQL_EXECUTE_runs_a_protocol_level_statement_on_any_server()
    {
        await using var world = World.Start("default_pool_size = 2");
        var (client, other) = (world.Login(), world.Login());
        Prepare(world, client, "mine", "echo well");
        Assert.Equal("well", client.Execute("execute mine").Row);
        other.Execute("begin");
        Assert.Equal("well", client.Execute("execute mine").Row);
        Assert.Equal("well", client.ExecuteExtended("execute mine").Row);
        client.Execute("begin");
        Assert.Equal("well", client.Execute("execute mine").Row);
        Assert.Equal("well", client.ExecuteExtended("execute mine").Row);
        Assert.Equal("well", client.Execute("execute mine").Row);
        client.Execute("commit");
        other.Execute("rollback");

        Assert.Equal(2, world.Database.LoginCount);
        AssertNoAliasRemains(world);
        Assert.Equal(
            "ERROR 26000: prepared statement \"mine\" does not exist",
            other.Execute("execute mine").Error!.ToString()
        );
        world.AssertClean();
    }

    [Fact]
    public async Task Without_state_tracking_SQL_EXECUTE_finds_no_protocol_level_statement()
    {
        await using var world = World.Start("transaction_state = ignore");
        var client = world.Login();
        Prepare(world, client, "mine", "echo well");

        Assert.Equal("26000", client.Execute("execute mine").SqlState);
        Assert.Equal("26000", client.ExecuteExtended("execute mine").SqlState);
        world.AssertClean();
    }

    [Fact]
    public async Task Two_clients_can_have_different_statements_of_the_same_name()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (one, two) = (world.Login(), world.Login());
        Prepare(world, one, "s", "echo one");
        Prepare(world, two, "s", "echo two");
        for (var i = 0; i < 3; i++)
        {
            one.SendQuery("execute s");
            two.SendQuery("execute s");
            one.SendQuery("execute s");
            two.SendExtended("execute s");
            world.Run();
            Assert.Equal(["one", "one"], [one.ReadResponse().Row, one.ReadResponse().Row]);
            Assert.Equal(["two", "two"], [two.ReadResponse().Row, two.ReadResponse().Row]);
        }

        AssertNoAliasRemains(world);
        world.AssertClean();
    }

    [Fact]
    public async Task A_closed_statement_no_longer_exists_for_SQL()
    {
        await using var world = World.Start("default_pool_size = 1");
        var client = world.Login();
        Prepare(world, client, "s", "echo one");
        client.Execute("begin");
        Assert.Equal("one", client.Execute("execute s").Row);
        client.Send(output => FrontendMessages.WriteClose(output, ObjectKind.Statement, "s"u8));
        client.Send(FrontendMessages.WriteSync);
        world.Run();
        client.ReadResponse();
        Prepare(world, client, "s", "echo two");
        Assert.Equal("two", client.Execute("execute s").Row);
        Assert.Equal("DEALLOCATE", client.Execute("deallocate s").Tag);
        Assert.Equal("26000", client.Execute("execute s").SqlState);
        client.Execute("rollback");
        Assert.Equal("26000", client.Execute("execute s").SqlState);
        Assert.Equal("PREPARE", client.Execute("prepare s as echo three").Tag);
        Assert.Equal("three", client.Execute("execute s").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task An_evicted_statement_fails_with_one_error_in_a_failed_transaction()
    {
        await using var world = World.Start("default_pool_size = 1\nmax_prepared_statements = 1");
        var client = world.Login();
        Prepare(world, client, "s", "echo one");
        Prepare(world, client, "t", "echo two");
        client.Execute("begin");
        client.Execute("fail 22012");
        client.Transcript = [];
        Assert.Equal("25P02", client.Execute("execute s").SqlState);
        Assert.Equal(["E", "Z"], client.Transcript.Select(message => message[..1]));
        client.Execute("rollback");
        Assert.Equal("one", client.Execute("execute s").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task SQL_and_protocol_statements_share_one_namespace()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (client, other) = (world.Login(), world.Login());
        Prepare(world, client, "s", "echo mine");
        other.Execute("echo between");
        Assert.Equal(
            "ERROR 42P05: prepared statement \"s\" already exists",
            client.Execute("prepare s as echo other").Error!.ToString()
        );
        Assert.Equal("mine", client.Execute("execute s").Row);
        Assert.Equal("PREPARE", client.Execute("prepare t as echo other").Tag);
        other.Execute("echo between");
        Assert.Equal("42P05", Prepare(world, client, "t", "echo mine").SqlState);
        Assert.Equal("other", client.Execute("execute t").Row);
        Assert.Equal("DEALLOCATE", client.Execute("deallocate t").Tag);
        Assert.Null(Prepare(world, client, "t", "echo mine").Error);
        other.Execute("echo between");
        Assert.Equal("mine", client.Execute("execute t").Row);
        Assert.Equal("mine", client.Execute("execute s").Row);
        AssertNoAliasRemains(world);
        world.AssertClean();
    }

    [Fact]
    public async Task A_server_is_reused_if_its_client_leaves_right_after_EXECUTE()
    {
        await using var world = World.Start("default_pool_size = 1");
        for (var i = 0; i < 3; i++)
        {
            var client = world.Login();
            Prepare(world, client, "s", "echo well");
            client.OnInput = () =>
            {
                client.OnInput = null;
                client.Send(FrontendMessages.WriteTerminate);
            };
            Assert.Equal("well", client.Execute("execute s").Row);
        }

        Assert.Equal(1, world.Database.LoginCount);
        AssertNoAliasRemains(world);
        world.AssertClean();
    }

    [Fact]
    public async Task A_client_that_disconnects_during_EXECUTE_leaves_no_alias_behind()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (client, other) = (world.Login(), world.Login());
        Prepare(world, client, "s", "sleep 100");
        client.SendQuery("execute s");
        client.Abort();
        world.Run();
        Assert.Equal("well", other.Execute("echo well").Row);
        Assert.Equal("26000", other.Execute("execute s").SqlState);
        AssertNoAliasRemains(world);
        world.AssertClean();
    }

    private static SimResponse Prepare(World world, SimClient client, string name, string sql)
    {
        client.Send(output => FrontendMessages.WriteParse(output, name, sql));
        client.Send(FrontendMessages.WriteSync);
        world.Run();
        return client.ReadResponse();
    }

    private static void AssertNoAliasRemains(World world) =>
        Assert.All(world.Database.Backends.SelectMany(backend => backend.StatementNames), name =>
            Assert.StartsWith("PGBOUNCER_", name)
        );
}
