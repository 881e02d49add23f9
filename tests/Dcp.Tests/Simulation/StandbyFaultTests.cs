using System.Net;
using Dcp.Server.Pools;
using Dcp.Server.Targets;
using Dcp.Tests.Simulation.Scripted;
using Dcp.Wire;
using static Dcp.Tests.Simulation.ReadsWorld;

namespace Dcp.Tests.Simulation;

/// <summary>Reads while standbys come and go, and transactions that have to leave one.</summary>
public sealed class StandbyFaultTests
{
    [Theory]
    [InlineData("statement")]
    [InlineData("statement reads_consistency=session max_lag=10s")]
    public async Task A_standby_that_has_crashed_is_not_trusted_with_its_old_position(string reads)
    {
        await using var world = Start(reads, out var standby);
        Reach(world.Database, 200);
        Reach(standby, 200);
        var client = Login(world);
        Assert.Null(client.Ask(Read).Error);
        standby.Stop();
        Reach(standby, 100);
        standby.Start();
        for (var i = 0; i < 5; i++, world.AdvanceSeconds(0.1))
            Assert.Null(Wait(world, client, Read).Error);
        Assert.Equal((5, 1), Count(world, standby, "values"));

        Reach(standby, 200);
        world.AdvanceSeconds(1.2);
        Assert.Null(Wait(world, client, Read).Error);
        Assert.Equal((5, 2), Count(world, standby, "values"));
        world.AssertClean();
    }

    [Fact]
    public async Task A_new_server_is_used_only_after_its_standby_has_reported_again()
    {
        await using var world = Start("statement", out var standby);
        var client = Login(world);
        Reach(standby, 50);
        Assert.Null(Wait(world, client, Read).Error);
        Assert.Equal((1, 0), Count(world, standby, "values"));
        world.AssertClean();
    }

    [Fact]
    public async Task A_standby_of_another_cluster_is_refused()
    {
        await using var world = Start("statement", out var standby);
        standby.Schema.Log = new LogPosition(true, 5000, 1) { System = 7 };
        var client = Login(world);
        Assert.Null(client.Ask(Read).Error);
        Assert.Equal((1, 0), Count(world, standby, "values"));
        Assert.Equal(1, world.Log.Count("standby of another cluster"));
        world.AssertClean();
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public async Task A_read_that_a_frozen_standby_has_not_answered_runs_on_the_primary(
        bool isInTransaction,
        bool isExtended
    )
    {
        await using var world = Start("statement", out var standby);
        var client = Login(world);
        Assert.Null(client.Ask(Read).Error);
        if (isInTransaction)
            Assert.Null(client.Ask("begin read only").Error);
        standby.Stall(true);
        if (isExtended)
            client.Extended(Read);
        else
            client.Query(Read);
        world.AdvanceSeconds(1.5);
        var answer = client.Take();
        Assert.Null(answer.Error);
        Assert.Equal(isInTransaction ? TransactionStatus.InTransaction : TransactionStatus.Idle, answer.Status);
        Assert.Equal((1, 1), Count(world, standby, "values"));
        Assert.Null(client.Ask("commit").Error);
        standby.Stall(false);
        world.AssertClean();
    }

    [Fact]
    public async Task A_read_also_leaves_a_frozen_standby_that_has_not_taken_the_clients_settings()
    {
        await using var world = Start("statement", out var standby);
        var client = Login(world);
        Assert.Null(client.Ask(Read).Error);
        Assert.Null(client.Ask("set application_name to 'other'").Error);
        standby.Stall(true);
        client.Query(Read);
        world.AdvanceSeconds(1.5);
        Assert.Null(client.Take().Error);
        Assert.Equal((1, 1), Count(world, standby, "values"));
        standby.Stall(false);
        world.AssertClean();
    }

    [Fact]
    public async Task A_standby_that_returns_gets_its_share_of_the_clients()
    {
        await using var world = Start("statement", out var first);
        ScriptedDatabase second = new(world.Network, new IPEndPoint(IPAddress.Parse("10.0.0.3"), 5432))
        {
            ChecksOwners = false,
        };
        SetRole(second, isStandby: true, timeline: 1);
        var entry = "app = host=10.0.0.1,10.0.0.2,10.0.0.3 check_user=alice reads=statement";
        Assert.Empty(world.Reload(new WorldOptions { Databases = entry }) ?? []);
        var clients = Enumerable.Range(0, 6).Select(_ => Login(world)).ToArray();
        var targets = world.Pooler.Host.Catalog.Find("app")!.Targets!;
        targets.Set("10.0.0.3", AdminState.Maint, null);
        Assert.Equal((6, 0), ReadAll());

        targets.Set("10.0.0.3", AdminState.Ready, null);
        world.AdvanceSeconds(0.2);
        Assert.Equal((3, 3), ReadAll());
        world.AssertClean();

        (int, int) ReadAll()
        {
            first.Executed.Clear();
            second.Executed.Clear();
            Assert.All(clients, client => Assert.Null(client.Ask(Read).Error));
            return (first.ExecutedOf("values").Count(), second.ExecutedOf("values").Count());
        }
    }

    [Fact]
    public async Task Hosts_that_refuse_to_tell_their_positions_are_named_once_and_leave_the_pool_whole()
    {
        await using var world = Start("declared", out var standby);
        world.Database.Schema.Log = standby.Schema.Log = null;
        var clients = Enumerable.Range(0, 4).Select(_ => Login(world)).ToArray();
        for (var i = 0; i < 120; i++, world.AdvanceSeconds(1))
        {
            Assert.All(clients, client => Assert.Null(client.Ask("begin read only").Error));
            Assert.All(clients, client => Assert.Null(client.Ask("commit").Error));
        }

        Assert.Equal(2, world.Log.Count("does not report its WAL position: syntax error"));
        Assert.InRange(standby.LoginCount, 1, 8);
        world.AssertClean();
    }

    [Theory]
    [InlineData("set transaction isolation level serializable")]
    [InlineData("set transaction read write")]
    [InlineData("notify news")]
    [InlineData("echo Pg_Try_Advisory_Lock(1)")]
    [InlineData("echo pg_stat_activity")]
    [InlineData("values b 9 0 0")]
    public async Task A_transaction_that_has_read_nothing_moves_to_the_primary_with_its_modes(string sql)
    {
        await using var world = Start("declared", out var standby);
        var client = Login(world);
        foreach (var ask in (Func<string, Answer>[])[client.Ask, text => client.AskExtended(text)])
        {
            world.Database.Conflicts["b"] = 9;
            world.Database.Executed.Clear();
            Assert.Null(ask("begin read only").Error);
            Assert.Null(ask("set transaction isolation level repeatable read").Error);

            Assert.Empty(world.Database.ExecutedOf("begin"));
            var answer = ask(sql);
            Assert.Equal((null, TransactionStatus.InTransaction), (answer.Error, answer.Status));

            Assert.Equal("COMMIT", ask("commit").Tag);
            Assert.Contains("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY", world.Database.Queries);
            Assert.Single(world.Database.ExecutedOf("commit"));
        }

        world.AssertClean();
    }

    [Fact]
    public async Task A_transaction_that_has_read_nothing_leaves_a_standby_that_has_fallen_behind()
    {
        await using var world = Start("declared", out var standby);
        var client = Login(world);
        Assert.Null(client.Ask("begin read only").Error);
        Reach(world.Database, 200);
        Assert.Equal(TransactionStatus.InTransaction, Wait(world, client, Read).Status);
        Assert.Equal("COMMIT", client.Ask("commit").Tag);
        Assert.Equal((1, 0), Count(world, standby, "values"));
        Assert.Equal((0, 1), (Places(world, ReadPlace.Standby), Places(world, ReadPlace.Wrote)));
        world.AssertClean();
    }

    [Theory]
    [InlineData(Read)]
    [InlineData("fail 22012")]
    public async Task A_write_behind_the_end_of_a_read_only_transaction_runs_on_the_primary(string sql)
    {
        await using var world = Start("declared", out var standby);
        var client = Login(world);
        Assert.Null(client.Ask("begin read only").Error);
        client.Ask(sql);
        var answer = client.Ask("commit; update a 0");
        Assert.Equal((null, TransactionStatus.Idle), (answer.Error, answer.Status));
        Assert.Equal((1, 0), Count(world, standby, "update"));
        world.AssertClean();
    }
}
