using Dcp.Wire;
using static Dcp.Tests.Simulation.ServerLossTests;

namespace Dcp.Tests.Simulation;

/// <summary>The batches, pipelines and historical reads that may run again after the loss of their server.</summary>
public sealed class ResendRuleTests
{
    private const string Sync = "";

    [Fact]
    [WholeRequests("The server must receive the whole batch before it is lost.")]
    public async Task A_statement_behind_a_begin_may_have_crashed_its_host_too()
    {
        await using var world = Start();
        var client = world.Login();
        world.Database.SetStalled(true);
        SendBatches(client, "begin", ReadSql);
        world.Run();
        InjectFault(world, Fault.HostCrash);

        AssertDisconnected(client, "08006", "(rolled back)");
        world.AssertClean();
    }

    [Theory]
    [InlineData(true, $"{ReadSql} as of system time '-1s'", false)]
    [InlineData(true, $"{ReadSql} AS OF SYSTEM TIME '-1s';", false)]
    [InlineData(true, $"{ReadSql} /* as of system time */", true)]
    [InlineData(true, $"{ReadSql} as system, time", true)]
    [InlineData(true, ReadSql, true)]
    [InlineData(false, $"{ReadSql} as of system time '-1s'", true)]
    public async Task Only_a_historical_read_is_repeated_without_a_read_only_block(
        bool isCockroach,
        string sql,
        bool usesBlock
    )
    {
        await using var world = Start();
        if (isCockroach)
            world.Database.BecomeCockroach();
        var client = world.Login();
        world.Database.SetStalled(true);
        client.SendQuery(sql);
        world.Run();
        InjectFault(world, Fault.FastShutdown);

        Assert.Equal("SELECT 1", client.ReadResponse().Tag);
        Assert.Equal(usesBlock, world.Database.Queries.Contains("BEGIN READ ONLY"));
        world.AssertClean();
    }

    [Fact]
    [WholeMessages("The end of one transaction must arrive together with the responses of the next.")]
    public async Task A_pipelined_block_that_CockroachDB_may_have_committed_has_an_unknown_outcome()
    {
        await using var world = Start();
        world.Database.BecomeCockroach();
        var client = world.Login();
        client.Execute("echo the server is open");
        client.Send(output =>
        {
            FrontendMessages.WriteQuery(output, ReadSql);
            FrontendMessages.WriteQuery(output, "begin");
            FrontendMessages.WriteQuery(output, "create index on t (a)");
        });
        world.Run();
        Assert.All(Enumerable.Range(0, 3), _ => Assert.Null(client.ReadResponse().Error));

        InjectFault(world, Fault.HostCrash);

        AssertDisconnected(client, "08007", "outcome unknown");
        world.AssertClean();
    }

    [Theory]
    [InlineData(false, ReadSql, "begin")]
    [InlineData(false, WriteSql, "begin")]
    [InlineData(false, "begin", Sync, WriteSql)]
    [InlineData(false, "begin", WriteSql, "commit", "rollback")]
    [InlineData(true, "commit", "rollback")]
    [InlineData(true, "rollback", WriteSql)]
    [InlineData(true, "rollback", ReadSql)]
    [InlineData(true, "select dblink_exec('insert')")]
    [InlineData(true, "select dblink_exec('insert')", "rollback")]
    [WholeRequests("The server must receive the whole pipeline before it is lost.")]
    public async Task A_pipeline_that_may_have_committed_does_not_run_again(bool isInBlock, params string[] statements)
    {
        await using var world = Start(isInBlock ? ReplayOption : "");
        world.Database.Schema.Functions = [new("dblink_exec", Extension: "dblink")];
        var client = world.Login();
        if (isInBlock)
            client.Execute("begin");
        world.Database.SetStalled(true);
        SendBatches(client, statements);
        world.Run();
        InjectFault(world, Fault.FastShutdown);

        AssertDisconnected(client, "08007", "outcome unknown");
        world.AssertClean();
    }

    /// <summary>The standby may have been promoted before the block began.</summary>
    [Theory]
    [InlineData(true, ReadSql)]
    [InlineData(false, "begin read only", "update one 0", "commit")]
    [WholeRequests("The standby must receive the whole batch before it is lost.")]
    public async Task A_lost_standby_s_request_moves_only_if_it_cannot_have_written(
        bool moves,
        params string[] statements
    )
    {
        await using var world = ReadRoutingWorld.Start("statement", out var standby);
        var client = ReadRoutingWorld.Login(world);
        client.Execute("set default_transaction_read_only to on");
        Assert.Null(ReadRoutingWorld.ExecuteAndWait(world, client, ReadSql).Error);
        standby.SetStalled(true);
        SendBatches(client, statements);
        world.AdvanceSeconds(0.01);

        standby.Stop(ErrorFields.Fatal(SqlState.AdminShutdown, "terminating connection"));
        world.AdvanceSeconds(5);

        Assert.Equal((moves, !moves), (client.ResponseCount == 1, client.IsClosed));
        Assert.Equal(moves, world.Database.GetExecuted(statements[^1]).Any());
    }

    /// <summary>dblink writes on a connection of its own, even from a standby.</summary>
    [Theory]
    [InlineData(ReadSql, "08006")]
    [InlineData("select dblink_exec('insert')", "08007")]
    public async Task A_lost_standby_may_have_written_through_dblink(string sql, string sqlState)
    {
        await using var world = ReadRoutingWorld.Start("statement", out var standby);
        world.Database.Schema.Functions = standby.Schema.Functions = [new("dblink_exec", Extension: "dblink")];
        var client = ReadRoutingWorld.Login(world);
        Assert.Null(ReadRoutingWorld.ExecuteAndWait(world, client, "begin read only").Error);
        Assert.Null(ReadRoutingWorld.ExecuteAndWait(world, client, ReadSql).Error);
        Assert.Equal((0, 1), ReadRoutingWorld.CountExecuted(world, standby, ReadSql));
        standby.SetStalled(true);
        client.SendQuery(sql);
        world.AdvanceSeconds(0.01);

        standby.Stop();
        world.AdvanceSeconds(5);

        Assert.Equal(sqlState, client.FatalError?.SqlState);
        Assert.Empty(world.Database.GetExecuted(sql));
    }

    /// <summary>Sends the statements in one packet. <see cref="Sync"/> ends a batch, and so does the end.</summary>
    private static void SendBatches(SimClient client, params string[] statements) =>
        client.Send(output =>
        {
            foreach (var sql in statements.Append(Sync))
            {
                if (sql == Sync)
                {
                    FrontendMessages.WriteSync(output);
                    continue;
                }

                FrontendMessages.WriteParse(output, "", sql);
                FrontendMessages.WriteBind(output, "", "", [], [], []);
                FrontendMessages.WriteExecute(output, ""u8);
            }
        });
}
