using Dcp.Server.Pools;
using Dcp.Wire;
using static Dcp.Tests.Simulation.ReadsWorld;

namespace Dcp.Tests.Simulation;

/// <summary>The commits that a read on a standby sees, and what it costs to be sure of them.</summary>
public sealed class FreshReadsTests
{
    private const string BySession = "statement reads_consistency=session";

    [Fact]
    public async Task A_read_waits_for_a_commit_that_dcp_has_not_seen()
    {
        await using var world = Start("statement", out var standby);
        var client = Login(world);
        Reach(world.Database, 200);
        client.Query(Read);
        world.AdvanceSeconds(0.005);
        Assert.Equal(0, client.Answers);
        Reach(standby, 200);
        world.AdvanceSeconds(0.003);
        Assert.Null(client.Take().Error);
        Assert.Equal((0, 1), Count(world, standby, "values"));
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
        world.Database.Schema.Log = new(false, 300, 1)
        {
            Flushed = 200,
            Snapshot = new(100, 102, 1),
            Commits = 1,
        };
        standby.Schema.Log = new(true, 200, 1)
        {
            Snapshot = new(100, hasCommit ? 102 : 100, 0),
            Commits = hasCommit ? 1 : 0,
        };

        Assert.Null(Wait(world, client, Read).Error);
        Assert.Equal(hasCommit ? (0, 1) : (1, 0), Count(world, standby, "values"));
        Assert.Single(world.Database.Queries, sql => sql.Contains("txid_status", StringComparison.Ordinal));
        world.AssertClean();
    }

    [Fact]
    public async Task Reads_do_not_wait_for_a_standby_that_is_known_to_need_longer()
    {
        await using var world = Start("statement", out var standby);
        var client = Login(world);
        Reach(world.Database, 200);
        Assert.Null(Wait(world, client, Read).Error);
        Assert.Null(client.Ask(Read).Error);
        world.AdvanceSeconds(0.4);
        Reach(standby, 200);
        world.AdvanceSeconds(0.1);
        Assert.Null(client.Ask(Read).Error);
        Assert.Equal((2, 1), Count(world, standby, "values"));

        // The next commit will be as slow, and so would each statement of a transaction.
        Assert.Null(client.Ask("begin read only").Error);
        Assert.Null(client.Ask("commit").Error);
        Reach(world.Database, 300);
        Assert.Null(client.Ask(Read).Error);
        Assert.Equal((3, 1), Count(world, standby, "values"));
        Assert.Equal((1, 0), Count(world, standby, "begin"));
        world.AssertClean();
    }

    [Fact]
    public async Task Reads_that_arrive_together_share_one_question()
    {
        await using var world = Start("statement", out var standby);
        var clients = Enumerable.Range(0, 20).Select(_ => Login(world)).ToArray();
        Assert.All(clients, client => Assert.Null(client.Ask(Read).Error));
        var before = world.Database.Schema.Positions;
        foreach (var client in clients)
            client.Query(Read);
        world.Run();
        Assert.All(clients, client => Assert.Null(client.Take().Error));
        Assert.InRange(world.Database.Schema.Positions - before, 1, 2);
        Assert.Equal((0, 40), Count(world, standby, "values"));
        world.AssertClean();
    }

    [Fact]
    public async Task Entries_with_the_same_hosts_share_one_watch_which_is_quiet_without_reads()
    {
        await using var world = Start("statement", out var standby);
        var entries = Enumerable.Range(0, 20).Select(number => $"d{number} = {Hosts} reads=statement");
        Assert.Empty(world.Reload(new WorldOptions { Databases = string.Join('\n', entries) }) ?? []);
        var clients = Enumerable.Range(0, 20).Select(number => world.Login(database: $"d{number}")).ToArray();
        world.AdvanceSeconds(1);
        Assert.Single(standby.Backends);
        Assert.InRange(PositionsIn(1), 9, 11);
        world.AdvanceSeconds(2);
        Assert.Equal(0, PositionsIn(60));

        Reach(world.Database, 200);
        Assert.Null(Wait(world, clients[7], Read).Error);
        Assert.Equal((1, 0), Count(world, standby, "values"));
        world.AssertClean();

        int PositionsIn(double seconds)
        {
            var before = world.Database.Schema.Positions;
            world.AdvanceSeconds(seconds);
            return world.Database.Schema.Positions - before;
        }
    }

    [Fact]
    public async Task Each_statement_of_a_transaction_waits_unless_it_keeps_the_first_snapshot()
    {
        await using var world = Start("declared", out var standby);
        var (client, repeatable) = (Login(world), Login(world));
        Assert.Null(client.Ask("begin read only").Error);
        Assert.Null(repeatable.Ask("begin isolation level repeatable read read only").Error);
        Assert.All([client, repeatable], one => Assert.Null(one.Ask(Read).Error));
        Reach(world.Database, 200);
        Assert.Null(repeatable.Ask(Read).Error);
        client.Query(Read);
        world.AdvanceSeconds(0.3);
        Assert.Equal(0, client.Answers);
        Reach(standby, 200);
        world.AdvanceSeconds(0.1);
        Assert.Null(client.Take().Error);

        // It cannot move, so after max_lag it gets what the standby has.
        Reach(world.Database, 300);
        client.Query(Read);
        world.AdvanceSeconds(1.2);
        Assert.Null(client.Take().Error);
        Assert.All([client, repeatable], one => Assert.Equal("COMMIT", one.Ask("commit").Tag));
        Assert.Equal((0, 5), Count(world, standby, "values"));
        world.AssertClean();
    }

    [Fact]
    public async Task A_transaction_does_not_wait_for_a_replay_that_it_may_hold_up()
    {
        await using var world = Start("declared", out var standby);
        var client = Login(world);
        Assert.Null(client.Ask("begin read only").Error);
        Assert.Null(client.Ask(Read).Error);
        Reach(world.Database, 200);
        standby.Schema.Log = standby.Schema.Log!.Value with { MayBeHeldUp = true };
        client.Query(Read);
        world.AdvanceSeconds(0.03);
        Assert.Null(client.Take().Error);
        Assert.Null(client.Ask("commit").Error);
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
            Assert.Null(client.Ask("begin read only").Error);
        Reach(world.Database, 200);
        client.Query(Read);
        world.AdvanceSeconds(0.1);
        world.Cancel(client);
        world.Run();
        var answer = client.Take();
        Assert.Equal(SqlState.QueryCanceled, answer.SqlState);
        Assert.Equal(isInTransaction ? TransactionStatus.Failed : TransactionStatus.Idle, answer.Status);
        Assert.Equal("ROLLBACK", client.Ask("rollback").Tag);
        Assert.Equal((0, 0), Count(world, standby, "values"));
        world.AssertClean();
    }

    [Fact]
    public async Task A_read_that_waits_for_a_turn_on_the_primary_can_be_canceled()
    {
        await using var world = Start("statement reads_on_primary=0", out _);
        var client = Login(world);
        Reach(world.Database, 200);
        world.AdvanceSeconds(1.5);
        client.Query(Read);
        world.AdvanceSeconds(5);
        Assert.Equal(1, world.Pool().Waiting);
        world.Cancel(client);
        world.Run();
        Assert.Equal(SqlState.QueryCanceled, client.Take().SqlState);
        Assert.Equal(0, world.Pool().Waiting);
        Assert.Equal("in", client.Ask("echo in").Row);
        world.AssertClean();
    }

    [Theory]
    [InlineData("statement", 0)]
    [InlineData(BySession, 1)]
    public async Task Without_a_primary_only_session_consistency_can_be_proven(string reads, int answers)
    {
        await using var world = Start(reads, out _);
        var client = Login(world);
        world.Database.Stop();
        world.AdvanceSeconds(5);
        client.Query(Read);
        world.AdvanceSeconds(0.1);
        Assert.Equal(answers, client.Answers);
    }

    [Fact]
    public async Task With_session_consistency_only_own_writes_and_those_of_the_same_name_count()
    {
        await using var world = Start(BySession, out var standby);
        var (writer, named, other) = (Login(world), Login(world), Login(world));
        Assert.All([writer, named], one => Assert.Null(one.Ask("set dcp.session to 'user-42'").Error));
        Assert.All([named, other], one => Assert.Null(one.Ask(Read).Error));

        // The writer keeps its server, so its lease does not end with the write.
        Assert.Null(writer.Ask("create temp table t").Error);
        world.AdvanceSeconds(0.3);
        Assert.Null(writer.Ask("update a 0").Error);
        Reach(world.Database, 200);
        Assert.Null(other.Ask(Read).Error);
        Assert.Equal((0, 3), Count(world, standby, "values"));
        Assert.Null(Wait(world, named, Read).Error);
        Assert.Equal((1, 3), Count(world, standby, "values"));
    }

    [Fact]
    public async Task With_session_consistency_a_pause_does_not_hide_a_standbys_lag()
    {
        await using var world = Start(BySession, out var standby);
        var client = Login(world);
        Assert.Null(client.Ask(Read).Error);
        world.AdvanceSeconds(10);
        Reach(world.Database, 200);
        world.AdvanceSeconds(60);
        Assert.Null(Wait(world, client, Read).Error);
        Assert.Equal((1, 1), Count(world, standby, "values"));
        world.AssertClean();
    }

    [Fact]
    public async Task With_session_consistency_a_busy_reader_reaches_a_standby_that_always_lags()
    {
        await using var world = Start(BySession, out var standby);
        var client = world.Login();
        Assert.Null(client.Ask("echo ready").Error);
        client.Query(Read);
        for (ulong i = 100; i < 400; i++)
        {
            Reach(world.Database, i + 10);
            Reach(standby, i);
            world.AdvanceSeconds(0.01);
            if (client.Answers == 0)
                continue;
            Assert.Null(client.Take().Error);
            client.Query(Read);
        }

        Assert.InRange(Places(world, ReadPlace.Standby), 170, 200);
        world.AssertClean();
    }
}
