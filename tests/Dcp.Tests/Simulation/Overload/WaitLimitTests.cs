using Dcp.Wire;

namespace Dcp.Tests.Simulation.Overload;

/// <summary>The time limits of a client that waits for a server.</summary>
public sealed class WaitLimitTests
{
    [Theory]
    [InlineData(0.05)]
    [InlineData(0.5)]
    [InlineData(1.25)]
    public async Task Query_wait_timeout_ends_the_connection_on_time(double timeoutSeconds)
    {
        await using var world = World.Start($"default_pool_size = 1\nquery_wait_timeout = {timeoutSeconds}");
        var (holder, client) = (world.Login(), world.Login());
        holder.SendQuery("sleep 10");
        world.Run();
        client.SendQuery("echo short wait");
        world.AdvanceSeconds(0.02);
        holder.SendQuery("begin");
        world.Run();
        client.SendQuery("echo never");
        world.AdvanceSeconds(timeoutSeconds - 0.001);
        Assert.Null(client.FatalError);
        world.AdvanceSeconds(0.002);

        Assert.Equal(("query_wait_timeout", true), (client.FatalError?.Message, client.IsClosed));
        world.AssertClean();
    }

    [Theory]
    [InlineData(0.05, false)]
    [InlineData(0.5, false)]
    [InlineData(0.5, true)]
    public async Task Queue_timeout_fails_the_request_and_keeps_the_connection(double timeoutSeconds, bool isExtended)
    {
        await using var world = World.Start($"default_pool_size = 1\nqueue_timeout = {timeoutSeconds}");
        var (holder, client) = (world.Login(), world.Login());
        holder.Execute("begin");
        if (isExtended)
            client.SendExtended("echo never");
        else
            client.SendQuery("echo never");
        world.AdvanceSeconds(timeoutSeconds - 0.001);
        Assert.Equal(0, client.ResponseCount);
        world.AdvanceSeconds(0.002);

        var response = client.ReadResponse();
        Assert.Equal(
            ("57014", false, TransactionStatus.Idle),
            (response.SqlState, response.Error!.IsFatal, response.Status)
        );
        holder.Execute("commit");
        Assert.Equal("again", client.ExecuteExtended("echo again").Row);
        Assert.Empty(world.Database.GetExecuted("echo never"));
        world.AssertClean();
    }

    [Fact]
    public async Task Queue_timeout_does_not_fail_a_BEGIN_with_pipelined_requests_behind_it()
    {
        await using var world = World.Start("default_pool_size = 1\nqueue_timeout = 0.5");
        var (holder, client) = (world.Login(), world.Login());
        holder.Execute("begin");
        client.SendQuery("begin");
        client.SendExtended("echo inside");
        world.AdvanceSeconds(2);
        holder.Execute("commit");

        Assert.Equal("BEGIN", client.ReadResponse().Tag);
        Assert.Equal(TransactionStatus.InTransaction, client.ReadResponse().Status);
        world.AssertClean();
    }

    [Fact]
    public async Task With_queue_timeout_an_overload_closes_no_connection()
    {
        await using var world = OrderTests.Start(settings: "queue_timeout = 0.25");
        var jobs = new Jobs(world, 1) { Timeouts = [100] }.StartArrivals(400, 10);
        world.AdvanceSeconds(11);

        Assert.InRange(jobs.SuccessesSince(), 0.95 * 800, 830);
        Assert.InRange(jobs.MaxLatency, 0, 0.301);
        Assert.DoesNotContain(world.Log.Lines, line => line.Contains("closing because", StringComparison.Ordinal));
        OrderTests.AssertDone(world, jobs);
    }
}
