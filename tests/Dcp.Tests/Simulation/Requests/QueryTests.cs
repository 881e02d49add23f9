using Dcp.Wire;

namespace Dcp.Tests.Simulation;

public sealed class QueryTests
{
    [Fact]
    public async Task A_query_is_answered_and_its_server_is_kept_for_the_next()
    {
        await using var world = World.Start();
        var client = world.Login();

        Assert.Equal("hello", client.Execute("echo hello").Row);
        Assert.Equal("again", client.Execute("echo again").Row);

        Assert.Equal(1, world.Database.LoginCount);
        Assert.Equal(1, world.PoolStats().IdleCount);
        client.Terminate();
        world.Run();
        Assert.Equal(0, world.Pooler.Host.ClientCount);
        Assert.Equal(1, world.PoolStats().IdleCount);
        world.AssertClean();
    }

    [Fact]
    public async Task An_extended_query_is_answered()
    {
        await using var world = World.Start();
        var client = world.Login();

        Assert.Equal("one two", client.ExecuteExtended("echo $1 $2", "one", "two").Row);

        Assert.Equal(1, world.PoolStats().IdleCount);
        world.AssertClean();
    }

    [Fact]
    public async Task Pipelined_requests_are_answered_in_order()
    {
        await using var world = World.Start();
        var client = world.Login();
        for (var i = 0; i < 20; i++)
        {
            client.SendQuery($"echo simple{i}");
            client.SendExtended("echo $1", $"extended{i}");
        }

        world.Run();

        for (var i = 0; i < 20; i++)
        {
            Assert.Equal($"simple{i}", client.ReadResponse().Row);
            Assert.Equal($"extended{i}", client.ReadResponse().Row);
        }

        world.AssertClean();
    }

    [Fact]
    public async Task Empty_queries_multi_statement_queries_and_notices_are_relayed()
    {
        await using var world = World.Start();
        var client = world.Login();

        Assert.Empty(client.Execute("").Tags);
        Assert.Equal(["a", "b"], client.Execute("echo a; echo b").Rows);
        Assert.Equal(["beware"], client.Execute("notice beware").Notices);
        world.AssertClean();
    }

    [Fact]
    public async Task An_error_is_relayed_with_its_sqlstate_and_the_server_is_reused()
    {
        await using var world = World.Start();
        var client = world.Login();

        Assert.Equal("22012", client.Execute("fail 22012").SqlState);
        Assert.Equal("22012", client.ExecuteExtended("fail 22012").SqlState);
        Assert.Equal("26000", BindUnknownStatement(world, client).SqlState);
        Assert.Equal("well", client.Execute("echo well").Row);

        Assert.Equal(1, world.Database.LoginCount);
        world.AssertClean();
    }

    [Fact]
    public async Task COPY_in_and_out_are_relayed_completely()
    {
        await using var world = World.Start();
        var client = world.Login();
        client.SendQuery("copy in");
        world.Run();
        Assert.True(client.PartialResponse.AwaitsCopyData);
        for (var i = 0; i < 100; i++)
            client.Send(output => FrontendMessages.WriteCopyData(output, new byte[1000]));
        client.Send(FrontendMessages.WriteCopyDone);
        world.Run();
        Assert.Equal("COPY 100000", client.ReadResponse().Tag);

        var copyOutResponse = client.Execute("copy out 100 1000");

        Assert.Equal(("COPY 100", 100_000), (copyOutResponse.Tag, copyOutResponse.CopyBytes));
        Assert.Equal(1, world.PoolStats().IdleCount);
        world.AssertClean();
    }

    [Fact]
    public async Task The_server_is_reused_after_CopyFail()
    {
        await using var world = World.Start();
        var client = world.Login();
        client.SendQuery("copy in");
        client.Send(output => FrontendMessages.WriteCopyFail(output, "never mind"));
        world.Run();

        Assert.Equal("57014", client.ReadResponse().SqlState);
        Assert.Equal("well", client.Execute("echo well").Row);
        Assert.Equal(1, world.Database.LoginCount);
        world.AssertClean();
    }

    [Fact]
    public async Task The_remaining_data_of_a_failed_copy_reaches_no_other_client()
    {
        await using var world = World.Start("default_pool_size = 1");
        var client = world.Login();
        var other = world.Login();
        client.SendQuery("copy in fail 1");
        client.Send(output => FrontendMessages.WriteCopyData(output, "bad"u8));
        // The database fails at the first CopyData, while the second is only partly sent.
        client.SendBytes([(byte)'d', 0, 0, 0, 24, .. new byte[10]]);
        world.Run();
        Assert.Equal("22P02", client.ReadResponse().SqlState);

        Assert.Equal("mine", other.Execute("echo mine").Row);

        client.SendBytes(new byte[10]);
        client.Send(FrontendMessages.WriteCopyDone);
        Assert.Equal("well", client.Execute("echo well").Row);
        world.AssertClean();
    }

    private static SimResponse BindUnknownStatement(World world, SimClient client)
    {
        client.Send(output =>
        {
            FrontendMessages.WriteBind(output, "", "nobody", [], [], []);
            FrontendMessages.WriteExecute(output, ""u8);
            FrontendMessages.WriteSync(output);
        });
        world.Run();
        return client.ReadResponse();
    }
}
