using System.Buffers;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Overload;

/// <summary>The empty statements with which drivers' pools test a connection.</summary>
public sealed class ConnectionPingTests
{
    [Theory]
    [InlineData("")]
    [InlineData(";")]
    [InlineData("-- ping")]
    [InlineData(" /* ping */ ;")]
    public async Task A_test_is_answered_in_a_full_pool_as_the_database_answers_it(string sql)
    {
        await using var world = World.Start("default_pool_size = 1");
        var (direct, tester) = (world.LoginDirectly(), world.Login());
        foreach (var (client, text) in new[] { (direct, ""), (tester, sql) })
        {
            client.Send(output =>
            {
                FrontendMessages.WriteParse(output, "test", text);
                FrontendMessages.WriteSync(output);
            });
            world.Run();
            client.ReadResponse();
            if (client == tester)
                world.Login().Execute("begin");
            client.Transcript = [];
            client.Execute(text);
            client.ExecuteExtended(text);
            client.Send(output => BindAndExecute(output, "test"));
            world.Run();
        }

        Assert.Equal(direct.Transcript, tester.Transcript);
        direct.Close();
        world.AssertClean();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Jobs_that_test_their_connection_first_stay_useful_at_twice_the_capacity(double cancelling)
    {
        await using var world = OrderTests.Start();
        var jobs = new Jobs(world, 1) { Statements = ["", "sleep 50"], CancelShare = cancelling }.StartArrivals(160, 8);
        var startedAt = jobs.Now;
        world.AdvanceSeconds(8);

        Assert.InRange(jobs.UsefulSince(startedAt + 2), 0.95 * 6 * 80, (6 * 80) + 4);
        world.AdvanceSeconds(4);
        OrderTests.End(world, jobs);
    }

    [Theory]
    [InlineData("select 1")]
    [InlineData("-- ping\nselect 1")]
    [InlineData("/* ping")]
    [InlineData("; 1")]
    [InlineData("-- ä")]
    public async Task A_text_that_the_database_must_parse_waits_for_a_server(string sql)
    {
        await using var world = Start(out var tester);
        tester.SendQuery(sql);
        world.Run();

        Assert.Equal((0, 1), (tester.ResponseCount, world.Pool().Waiting));
        world.AssertClean();
    }

    [Fact]
    public async Task A_test_with_a_parameter_waits_for_a_server()
    {
        await using var world = Start(out var tester);
        tester.SendExtended("", "surplus");
        world.Run();

        Assert.Equal((0, 1), (tester.ResponseCount, world.Pool().Waiting));
        world.AssertClean();
    }

    [Fact]
    public async Task A_test_goes_to_the_database_if_a_server_is_free()
    {
        await using var world = World.Start();
        var tester = world.Login();
        tester.Execute("echo first");
        tester.Execute("-- ping");

        Assert.Contains("-- ping", world.Database.Queries);
        world.AssertClean();
    }

    [Theory]
    [InlineData("frozen")]
    [InlineData("stopped")]
    [InlineData("paused")]
    public async Task A_test_is_not_answered_locally_for_an_unavailable_database(string state)
    {
        await using var world = Start(out var tester);
        Assert.Null(tester.Execute("").Error);
        if (state == "stopped")
            world.Database.Stop();
        else if (state == "paused")
            world.Pools.PauseAll();
        else
            world.Database.Stall(true);
        world.AdvanceSeconds(state == "frozen" ? 1.1 : 0);
        tester.SendQuery("");
        world.AdvanceSeconds(3);

        Assert.Equal(0, tester.ResponseCount);
    }

    [Fact]
    public async Task A_waiting_test_is_answered_when_the_database_responds_to_another_client()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (holder, slow, tester) = (world.Login(), world.Login(), world.Login());
        holder.Execute("begin");
        slow.SendQuery("sleep 20000");
        world.AdvanceSeconds(2);
        tester.SendQuery(";");
        world.AdvanceSeconds(2);
        Assert.Equal(0, tester.ResponseCount);

        holder.Execute("commit");
        world.AdvanceSeconds(0.3);
        Assert.Equal((1, 0), (tester.ResponseCount, slow.ResponseCount));
        world.AssertClean();
    }

    [Fact]
    public async Task A_test_replaces_the_unnamed_statement()
    {
        await using var world = World.Start("default_pool_size = 1");
        var (tester, holder) = (world.Login(), world.Login());
        tester.ExecuteExtended("echo earlier");
        holder.Execute("begin");
        tester.ExecuteExtended("");
        holder.Execute("commit");
        tester.Send(output => BindAndExecute(output, ""));
        world.Run();

        var response = tester.ReadResponse();
        Assert.Null(response.Error);
        Assert.Empty(response.Rows);
        world.AssertClean();
    }

    private static void BindAndExecute(IBufferWriter<byte> output, string name)
    {
        FrontendMessages.WriteBind(output, "", name, [], [], []);
        FrontendMessages.WriteExecute(output, ""u8);
        FrontendMessages.WriteSync(output);
    }

    /// <summary>Starts a pool whose only server is in another client's transaction.</summary>
    private static World Start(out SimClient tester)
    {
        var world = World.Start("default_pool_size = 1");
        tester = world.Login();
        world.Login().Execute("begin");
        return world;
    }
}
