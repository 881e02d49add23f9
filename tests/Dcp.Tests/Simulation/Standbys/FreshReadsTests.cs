using Dcp.Server.Pools;
using Dcp.Wire;
using static Dcp.Tests.Simulation.ReadRoutingWorld;

namespace Dcp.Tests.Simulation;

/// <summary>The commits that a read on a standby must see, and the cost of that guarantee.</summary>
public sealed class FreshReadsTests
{
    private const string SessionConsistencyReads = "statement reads_consistency=session";

    [Fact]
    public async Task A_read_waits_for_a_commit_that_dcp_has_not_seen()
    {
        await using var world = Start("statement", out var standby);
        var client = Login(world);
        AdvanceWal(world.Database, 200);
        client.SendQuery(ReadSql);
        world.AdvanceSeconds(0.005);
        Assert.Equal(0, client.ResponseCount);
        AdvanceWal(standby, 200);
        world.AdvanceSeconds(0.003);
        Assert.Null(client.ReadResponse().Error);
        Assert.Equal((0, 1), CountExecuted(world, standby, "values"));
        world.AssertClean();
    }

    /// <summary>Transaction 100 stays open and writes. The standby has the commit of 101, or lacks it.</summary>
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_read_waits_for_commits_but_not_for_the_rows_of_an_open_transaction(bool hasCommit)
    {
        await using var world = Start("statement", out var standby);
        var client = Login(world);
        world.Database.Schema.Wal = new(false, 300, 1)
        {
            FlushedLsn = 200,
            Snapshot = new(100, 102, 1),
            CommitsHash = 1,
        };
        standby.Schema.Wal = new(true, 200, 1)
        {
            Snapshot = new(100, hasCommit ? 102 : 100, 0),
            CommitsHash = hasCommit ? 1 : 0,
        };

        Assert.Null(ExecuteAndWait(world, client, ReadSql).Error);
        Assert.Equal(hasCommit ? (0, 1) : (1, 0), CountExecuted(world, standby, "values"));
        Assert.Single(world.Database.Queries, sql => sql.Contains("txid_status", StringComparison.Ordinal));
        world.AssertClean();
    }

    [Fact]
    public async Task Reads_do_not_wait_for_a_standby_that_is_known_to_be_too_slow()
    {
        await using var world = Start("statement", out var standby);
        var client = Login(world);
        AdvanceWal(world.Database, 200);
        Assert.Null(ExecuteAndWait(world, client, ReadSql).Error);
        Assert.Null(client.Execute(ReadSql).Error);
        world.AdvanceSeconds(0.4);
        AdvanceWal(standby, 200);
        world.AdvanceSeconds(0.1);
        Assert.Null(client.Execute(ReadSql).Error);
        Assert.Equal((2, 1), CountExecuted(world, standby, "values"));

        // The next commit is expected to replay as slowly, which would delay each statement of a transaction.
        Assert.Null(client.Execute("begin read only").Error);
        Assert.Null(client.Execute("commit").Error);
        AdvanceWal(world.Database, 300);
        Assert.Null(client.Execute(ReadSql).Error);
        Assert.Equal((3, 1), CountExecuted(world, standby, "values"));
        Assert.Equal((1, 0), CountExecuted(world, standby, "begin"));
        world.AssertClean();
    }

    [Fact]
    [WholeRequests("The test is about bytes that arrive together.")]
    public async Task Reads_that_arrive_together_share_one_probe()
    {
        await using var world = Start("statement", out var standby);
        var clients = Enumerable.Range(0, 20).Select(_ => Login(world)).ToArray();
        Assert.All(clients, client => Assert.Null(client.Execute(ReadSql).Error));
        var pollsBefore = world.Database.Schema.WalPollCount;
        foreach (var client in clients)
            client.SendQuery(ReadSql);
        world.Run();
        Assert.All(clients, client => Assert.Null(client.ReadResponse().Error));
        Assert.InRange(world.Database.Schema.WalPollCount - pollsBefore, 1, 2);
        Assert.Equal((0, 40), CountExecuted(world, standby, "values"));
        world.AssertClean();
    }

    [Fact]
    public async Task Entries_with_the_same_hosts_share_one_lag_monitor_which_is_idle_without_reads()
    {
        await using var world = Start("statement", out var standby);
        var entries = Enumerable.Range(0, 20).Select(number => $"d{number} = {Hosts} reads=statement");
        Assert.Empty(world.Reload(new WorldOptions { Databases = string.Join('\n', entries) }) ?? []);
        var clients = Enumerable.Range(0, 20).Select(number => world.Login(database: $"d{number}")).ToArray();
        world.AdvanceSeconds(1);
        Assert.Single(standby.Backends);
        Assert.InRange(CountWalPolls(1), 9, 11);
        world.AdvanceSeconds(2);
        Assert.Equal(0, CountWalPolls(60));

        AdvanceWal(world.Database, 200);
        Assert.Null(ExecuteAndWait(world, clients[7], ReadSql).Error);
        Assert.Equal((1, 0), CountExecuted(world, standby, "values"));
        world.AssertClean();

        int CountWalPolls(double seconds)
        {
            var pollsBefore = world.Database.Schema.WalPollCount;
            world.AdvanceSeconds(seconds);
            return world.Database.Schema.WalPollCount - pollsBefore;
        }
    }

    [Fact]
    public async Task Each_statement_of_a_transaction_waits_unless_it_keeps_the_first_snapshot()
    {
        await using var world = Start("declared", out var standby);
        var (client, repeatableReader) = (Login(world), Login(world));
        Assert.Null(client.Execute("begin read only").Error);
        Assert.Null(repeatableReader.Execute("begin isolation level repeatable read read only").Error);
        Assert.All([client, repeatableReader], one => Assert.Null(one.Execute(ReadSql).Error));
        AdvanceWal(world.Database, 200);
        Assert.Null(repeatableReader.Execute(ReadSql).Error);
        client.SendQuery(ReadSql);
        world.AdvanceSeconds(0.3);
        Assert.Equal(0, client.ResponseCount);
        AdvanceWal(standby, 200);
        world.AdvanceSeconds(0.1);
        Assert.Null(client.ReadResponse().Error);

        // An open transaction cannot move to the primary, so after max_lag it fails.
        AdvanceWal(world.Database, 300);
        client.SendQuery(ReadSql);
        world.AdvanceSeconds(1.2);
        Assert.Equal("40001", client.ReadResponse().SqlState);
        Assert.Equal(("ROLLBACK", "COMMIT"), (client.Execute("commit").Tag, repeatableReader.Execute("commit").Tag));
        Assert.Equal((0, 4), CountExecuted(world, standby, "values"));
        world.AssertClean();
    }

    [Fact]
    public async Task A_transaction_that_may_block_the_WAL_replay_fails_only_after_max_lag()
    {
        await using var world = Start("declared", out var standby);
        var client = Login(world);
        Assert.Null(client.Execute("begin read only").Error);
        Assert.Null(client.Execute(ReadSql).Error);
        AdvanceWal(world.Database, 200);
        standby.Schema.Wal = standby.Schema.Wal!.Value with { ReplayMayBeBlocked = true };
        client.SendQuery(ReadSql);
        world.AdvanceSeconds(0.9);
        Assert.Equal(0, client.ResponseCount);
        world.AdvanceSeconds(0.3);
        Assert.Equal("40001", client.ReadResponse().SqlState);
        Assert.Null(client.Execute("commit").Error);
        world.AssertClean();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_read_that_waits_can_be_canceled(bool isInTransaction)
    {
        await using var world = Start("statement reads_wait=500ms", out var standby);
        var client = Login(world);
        if (isInTransaction)
            Assert.Null(client.Execute("begin read only").Error);
        AdvanceWal(world.Database, 200);
        client.SendQuery(ReadSql);
        world.AdvanceSeconds(0.1);
        world.Cancel(client);
        world.Run();
        var response = client.ReadResponse();
        Assert.Equal(SqlState.QueryCanceled, response.SqlState);
        Assert.Equal(isInTransaction ? TransactionStatus.Failed : TransactionStatus.Idle, response.Status);
        Assert.Equal("ROLLBACK", client.Execute("rollback").Tag);
        Assert.Equal((0, 0), CountExecuted(world, standby, "values"));
        world.AssertClean();
    }

    [Fact]
    public async Task A_client_is_disconnected_if_its_standby_is_lost_while_its_read_is_canceled()
    {
        await using var world = Start("statement reads_wait=500ms", out var standby);
        var client = Login(world);
        Assert.Null(client.Execute("begin read only").Error);
        AdvanceWal(world.Database, 200);
        client.SendQuery(ReadSql);
        world.AdvanceSeconds(0.1);
        standby.SetStalled(true);
        world.Cancel(client);
        world.Run();

        standby.Stop();
        world.Run();

        Assert.Equal((0, SqlState.ConnectionFailure), (client.ResponseCount, client.FatalError?.SqlState));
    }

    [Fact]
    public async Task Canceling_a_waiting_read_disconnects_a_client_whose_batch_has_not_ended()
    {
        await using var world = Start("statement reads_wait=500ms", out _);
        var client = Login(world);
        Assert.Null(client.Execute("begin read only").Error);
        AdvanceWal(world.Database, 200);
        client.Send(output =>
        {
            FrontendMessages.WriteParse(output, "", ReadSql);
            FrontendMessages.WriteBind(output, "", "", [], [], []);
            FrontendMessages.WriteExecute(output, ""u8);
            FrontendMessages.WriteQuery(output, "commit");
        });
        world.AdvanceSeconds(0.1);

        world.Cancel(client);
        world.Run();

        Assert.Equal(SqlState.QueryCanceled, client.FatalError?.SqlState);
    }

    [Fact]
    public async Task A_read_that_waits_for_a_turn_on_the_primary_can_be_canceled()
    {
        await using var world = Start("statement reads_on_primary=0", out _);
        var client = Login(world);
        AdvanceWal(world.Database, 200);
        world.AdvanceSeconds(1.5);
        client.SendQuery(ReadSql);
        world.AdvanceSeconds(5);
        Assert.Equal(1, world.PoolStats().WaitingCount);
        world.Cancel(client);
        world.Run();
        Assert.Equal(SqlState.QueryCanceled, client.ReadResponse().SqlState);
        Assert.Equal(0, world.PoolStats().WaitingCount);
        Assert.Equal("in", client.Execute("echo in").Row);
        world.AssertClean();
    }

    [Theory]
    [InlineData("statement", 0)]
    [InlineData(SessionConsistencyReads, 1)]
    public async Task Without_a_primary_reads_are_served_only_with_session_consistency(
        string readsOption,
        int expectedResponses
    )
    {
        await using var world = Start(readsOption, out _);
        var client = Login(world);
        world.Database.Stop();
        world.AdvanceSeconds(5);
        client.SendQuery(ReadSql);
        world.AdvanceSeconds(0.1);
        Assert.Equal(expectedResponses, client.ResponseCount);
    }

    [Fact]
    public async Task With_session_consistency_only_writes_of_the_same_dcp_session_count()
    {
        await using var world = Start(SessionConsistencyReads, out var standby);
        var (writer, sameSessionReader, other) = (Login(world), Login(world), Login(world));
        Assert.All([writer, sameSessionReader], one => Assert.Null(one.Execute("set dcp.session to 'user-42'").Error));
        Assert.All([sameSessionReader, other], one => Assert.Null(one.Execute(ReadSql).Error));

        // The writer keeps its server, so its lease does not end with the write.
        Assert.Null(writer.Execute("create temp table t").Error);
        world.AdvanceSeconds(0.3);
        Assert.Null(writer.Execute("update a 0").Error);
        AdvanceWal(world.Database, 200);
        Assert.Null(other.Execute(ReadSql).Error);
        Assert.Equal((0, 3), CountExecuted(world, standby, "values"));
        Assert.Null(ExecuteAndWait(world, sameSessionReader, ReadSql).Error);
        Assert.Equal((1, 3), CountExecuted(world, standby, "values"));
    }

    [Fact]
    public async Task With_session_consistency_a_pause_does_not_hide_a_standbys_lag()
    {
        await using var world = Start(SessionConsistencyReads, out var standby);
        var client = Login(world);
        Assert.Null(client.Execute(ReadSql).Error);
        world.AdvanceSeconds(10);
        AdvanceWal(world.Database, 200);
        world.AdvanceSeconds(60);
        Assert.Null(ExecuteAndWait(world, client, ReadSql).Error);
        Assert.Equal((1, 1), CountExecuted(world, standby, "values"));
        world.AssertClean();
    }

    [Fact]
    public async Task With_session_consistency_a_busy_reader_reaches_a_standby_that_always_lags()
    {
        await using var world = Start(SessionConsistencyReads, out var standby);
        var client = world.Login();
        Assert.Null(client.Execute("echo ready").Error);
        client.SendQuery(ReadSql);
        for (ulong i = 100; i < 400; i++)
        {
            AdvanceWal(world.Database, i + 10);
            AdvanceWal(standby, i);
            world.AdvanceSeconds(0.01);
            if (client.ResponseCount == 0)
                continue;
            Assert.Null(client.ReadResponse().Error);
            client.SendQuery(ReadSql);
        }

        Assert.InRange(CountRoutes(world, RouteReason.Standby), 170, 200);
        world.AssertClean();
    }
}
