using Dcp.Wire;
using static Dcp.Tests.Simulation.ServerLossTests;

namespace Dcp.Tests.Simulation;

/// <summary>Requests that look fit for a second run, but must not get one.</summary>
public sealed class ForbiddenRepeatTests
{
    [Fact]
    public async Task A_read_is_not_repeated_without_its_read_only_transaction()
    {
        await using var world = Start();
        var client = SendHanging(world, world.Login(), ReadSql);
        world.Database.GetError = sql => sql == "BEGIN READ ONLY" ? "53200" : null;

        InjectFault(world, Fault.FastShutdown, clearsHang: true);

        Assert.True(client.IsClosed);
        Assert.Single(world.Database.GetExecuted(ReadSql));
        world.AssertClean();
    }

    [Fact]
    [WholeRequests("The server must receive the whole batch before it is lost.")]
    public async Task A_batch_that_only_begins_with_a_historical_read_is_not_repeated_without_that_transaction()
    {
        await using var world = Start();
        world.Database.BecomeCockroach();
        var client = world.Login();
        world.Database.SetStalled(true);
        client.Send(output =>
        {
            foreach (var sql in (string[])[$"{ReadSql} as of system time '-1s'", ReadSql])
            {
                FrontendMessages.WriteParse(output, "", sql);
                FrontendMessages.WriteBind(output, "", "", [], [], []);
                FrontendMessages.WriteExecute(output, ""u8);
            }

            FrontendMessages.WriteSync(output);
        });
        world.Run();

        InjectFault(world, Fault.FastShutdown);

        Assert.Null(client.ReadResponse().Error);
        Assert.Contains("BEGIN READ ONLY", world.Database.Queries);
        world.AssertClean();
    }

    [Fact]
    public async Task A_failed_replay_disconnects_a_client_whose_earlier_results_are_gone()
    {
        await using var world = Start(ReplayOption);
        var client = world.Login();
        client.Execute("begin");
        client.Execute("tick");

        client.SendQuery("update first 0; update second 1");
        world.AdvanceSeconds(5);

        Assert.Equal((true, 0), (client.IsClosed, client.ResponseCount));
        world.AssertClean();
    }

    [Fact]
    public async Task A_repeated_read_whose_commit_fails_is_not_confirmed()
    {
        await using var world = Start();
        var client = SendHanging(world, world.Login(), ReadSql);
        world.Database.FailingCommits = 1;

        InjectFault(world, Fault.FastShutdown, clearsHang: true);

        Assert.Equal((true, 0), (client.IsClosed, client.ResponseCount));
        world.AssertClean();
    }

    [Theory]
    [InlineData(0.5)]
    [InlineData(30)]
    public async Task A_read_with_an_unconfirmed_cancel_request_is_not_repeated(double cancelSeconds)
    {
        await using var world = Start();
        var client = SendHanging(world, world.Login(), ReadSql);
        world.Database.CancelDelay = TimeSpan.FromSeconds(100);
        world.Cancel(client);
        world.AdvanceSeconds(cancelSeconds);

        InjectFault(world, Fault.FastShutdown, clearsHang: true);

        Assert.True(client.IsClosed);
        Assert.Single(world.Database.GetExecuted(ReadSql));
    }

    [Fact]
    public async Task A_transaction_is_replayed_only_as_often_as_retry_transactions_allows()
    {
        await using var world = Start("retry_transactions=1");
        var client = world.Login();
        client.Execute("begin");
        InjectFault(world, Fault.FastShutdown);
        Assert.Null(client.Execute(WriteSql).Error);

        InjectFault(world, Fault.FastShutdown);

        AssertDisconnected(client, "08006", "(rolled back)");
        world.AssertClean();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(100_000)]
    public async Task A_replay_never_leaves_out_a_write_that_was_sent_behind_a_running_request(int padding)
    {
        await using var world = Start(ReplayOption);
        var client = world.Login();
        client.Execute("begin");
        SendWriteBehind(world, client, ReadSql, padding);

        InjectFault(world, Fault.FastShutdown);

        var hasCommitted = !client.IsClosed && client.Execute("commit").Error is null;
        Assert.Equal(hasCommitted ? 1 : 0, world.Database.Notifications.Count);
        world.AssertClean();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(100_000)]
    public async Task A_write_behind_a_serialization_failure_runs_once(int padding)
    {
        await using var world = Start("retry_serialization=3");

        SendWriteBehind(world, world.Login(), "update one 1", padding);

        Assert.Single(world.Database.Notifications);
        world.AssertClean();
    }

    [Fact]
    public async Task A_frozen_standby_keeps_a_request_that_the_primary_could_not_run_instead()
    {
        await using var world = ReadRoutingWorld.Start("statement", out var standby);
        var client = ReadRoutingWorld.Login(world);
        Assert.Null(client.Execute("begin isolation level repeatable read read only").Error);
        Assert.Null(client.Execute(ReadRoutingWorld.ReadSql).Error);

        standby.SetStalled(true);
        client.SendQuery(ReadRoutingWorld.ReadSql);
        world.AdvanceSeconds(1.5);
        standby.SetStalled(false);
        world.Run();

        Assert.Null(client.ReadResponse().Error);
        Assert.Equal((0, 2), ReadRoutingWorld.CountExecuted(world, standby, "values"));
        world.AssertClean();
    }

    /// <summary>Sends a write while another request runs, and reads both responses.</summary>
    private static void SendWriteBehind(World world, SimClient client, string sql, int padding)
    {
        world.Database.SetStalled(true);
        client.SendQuery(sql);
        world.Run();
        client.SendQuery(WriteSql + new string(' ', padding));
        world.Run();
        world.Database.SetStalled(false);
        world.AdvanceSeconds(1);
        client.ReadResponse();
        Assert.Equal("NOTIFY", client.ReadResponse().Tag);
    }

    private static SimClient SendHanging(World world, SimClient client, string sql)
    {
        world.Database.HangOnText = sql;
        client.SendQuery(sql);
        world.Run();
        return client;
    }
}
