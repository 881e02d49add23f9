using System.Net;
using Dcp.Server.Pools;
using Dcp.Server.Targets;
using Dcp.Tests.Simulation.Scripted;
using Dcp.Wire;
using static Dcp.Tests.Simulation.ReadRoutingWorld;

namespace Dcp.Tests.Simulation;

/// <summary>Reads while standbys come and go, and transactions that have to leave one.</summary>
public sealed class StandbyFaultTests
{
    [Theory]
    [InlineData("statement")]
    [InlineData("statement reads_consistency=session max_lag=10s")]
    public async Task A_standby_that_has_crashed_is_not_trusted_with_its_old_position(string readsOption)
    {
        await using var world = Start(readsOption, out var standby);
        AdvanceWal(world.Database, 200);
        AdvanceWal(standby, 200);
        var client = Login(world);
        Assert.Null(client.Execute(ReadSql).Error);
        standby.Stop();
        AdvanceWal(standby, 100);
        standby.Start();
        for (var i = 0; i < 5; i++, world.AdvanceSeconds(0.1))
            Assert.Null(ExecuteAndWait(world, client, ReadSql).Error);
        Assert.Equal((5, 1), CountExecuted(world, standby, "values"));

        AdvanceWal(standby, 200);
        world.AdvanceSeconds(1.2);
        Assert.Null(ExecuteAndWait(world, client, ReadSql).Error);
        Assert.Equal((5, 2), CountExecuted(world, standby, "values"));
        world.AssertClean();
    }

    [Fact]
    public async Task A_new_server_is_used_only_after_its_standby_has_reported_again()
    {
        await using var world = Start("statement", out var standby);
        var client = Login(world);
        AdvanceWal(standby, 50);
        Assert.Null(ExecuteAndWait(world, client, ReadSql).Error);
        Assert.Equal((1, 0), CountExecuted(world, standby, "values"));
        world.AssertClean();
    }

    [Fact]
    public async Task A_slow_login_does_not_use_up_the_wait_for_the_standby_s_position()
    {
        await using var world = Start("statement", out var standby);
        var client = Login(world);
        standby.LoginDelay = TimeSpan.FromMilliseconds(50);
        client.SendQuery(ReadSql);
        world.AdvanceSeconds(0.06);
        Assert.Null(client.ReadResponse().Error);
        Assert.Equal((0, 1), CountExecuted(world, standby, "values"));
        world.AssertClean();
    }

    [Fact]
    public async Task A_standby_of_another_cluster_is_rejected()
    {
        await using var world = Start("statement", out var standby);
        standby.Schema.Wal = new WalPosition(true, 5000, 1) { SystemId = 7 };
        var client = Login(world);
        Assert.Null(client.Execute(ReadSql).Error);
        Assert.Equal((1, 0), CountExecuted(world, standby, "values"));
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
        Assert.Null(client.Execute(ReadSql).Error);
        if (isInTransaction)
            Assert.Null(client.Execute("begin read only").Error);
        standby.SetStalled(true);
        if (isExtended)
            client.SendExtended(ReadSql);
        else
            client.SendQuery(ReadSql);
        world.AdvanceSeconds(1.5);
        var response = client.ReadResponse();
        Assert.Null(response.Error);
        Assert.Equal(isInTransaction ? TransactionStatus.InTransaction : TransactionStatus.Idle, response.Status);
        Assert.Equal((1, 1), CountExecuted(world, standby, "values"));
        Assert.Null(client.Execute("commit").Error);
        standby.SetStalled(false);
        world.AssertClean();
    }

    [Fact]
    public async Task A_read_moves_to_the_primary_if_a_standby_freezes_while_settings_are_applied()
    {
        await using var world = Start("statement", out var standby);
        var client = Login(world);
        Assert.Null(client.Execute(ReadSql).Error);
        Assert.Null(client.Execute("set application_name to 'other'").Error);
        standby.SetStalled(true);
        client.SendQuery(ReadSql);
        world.AdvanceSeconds(1.5);
        Assert.Null(client.ReadResponse().Error);
        Assert.Equal((1, 1), CountExecuted(world, standby, "values"));
        standby.SetStalled(false);
        world.AssertClean();
    }

    [Fact]
    public async Task A_standby_that_returns_gets_its_share_of_the_clients()
    {
        await using var world = Start("statement", out var firstStandby);
        ScriptedDatabase secondStandby = new(world.Network, new IPEndPoint(IPAddress.Parse("10.0.0.3"), 5432))
        {
            ChecksTransactionOwners = false,
        };
        SetRole(secondStandby, isStandby: true, timeline: 1);
        var entry = "app = host=10.0.0.1,10.0.0.2,10.0.0.3 check_user=alice reads=statement";
        Assert.Empty(world.Reload(new WorldOptions { Databases = entry }) ?? []);
        var clients = Enumerable.Range(0, 6).Select(_ => Login(world)).ToArray();
        var targets = world.Pooler.Host.Registry.FindOrCreate("app")!.Targets!;
        targets.TrySetStateOrWeight("10.0.0.3", AdminState.Maint, null);
        Assert.Equal((6, 0), CountReadsPerStandby());

        targets.TrySetStateOrWeight("10.0.0.3", AdminState.Ready, null);
        world.AdvanceSeconds(0.2);
        Assert.Equal((3, 3), CountReadsPerStandby());
        world.AssertClean();

        (int, int) CountReadsPerStandby()
        {
            firstStandby.ExecutedStatements.Clear();
            secondStandby.ExecutedStatements.Clear();
            Assert.All(clients, client => Assert.Null(client.Execute(ReadSql).Error));
            return (firstStandby.GetExecuted("values").Count(), secondStandby.GetExecuted("values").Count());
        }
    }

    [Fact]
    public async Task Hosts_that_reject_the_WAL_poll_are_reported_once_and_leave_the_pool_intact()
    {
        await using var world = Start("declared", out var standby);
        world.Database.Schema.Wal = standby.Schema.Wal = null;
        var clients = Enumerable.Range(0, 4).Select(_ => Login(world)).ToArray();
        for (var i = 0; i < 120; i++, world.AdvanceSeconds(1))
        {
            Assert.All(clients, client => Assert.Null(client.Execute("begin read only").Error));
            Assert.All(clients, client => Assert.Null(client.Execute("commit").Error));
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
        foreach (var execute in (Func<string, SimResponse>[])[client.Execute, text => client.ExecuteExtended(text)])
        {
            world.Database.AttemptCounts["b"] = 9;
            world.Database.ExecutedStatements.Clear();
            Assert.Null(execute("begin read only").Error);
            Assert.Null(execute("set transaction isolation level repeatable read").Error);

            Assert.Empty(world.Database.GetExecuted("begin"));
            var response = execute(sql);
            Assert.Equal((null, TransactionStatus.InTransaction), (response.Error, response.Status));

            Assert.Equal("COMMIT", execute("commit").Tag);
            Assert.Contains("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY", world.Database.Queries);
            Assert.Single(world.Database.GetExecuted("commit"));
        }

        world.AssertClean();
    }

    [Fact]
    public async Task A_transaction_that_has_read_nothing_leaves_a_standby_that_has_fallen_behind()
    {
        await using var world = Start("declared", out var standby);
        var client = Login(world);
        Assert.Null(client.Execute("begin read only").Error);
        AdvanceWal(world.Database, 200);
        Assert.Equal(TransactionStatus.InTransaction, ExecuteAndWait(world, client, ReadSql).Status);
        Assert.Equal("COMMIT", client.Execute("commit").Tag);
        Assert.Equal((1, 0), CountExecuted(world, standby, "values"));
        Assert.Equal((0, 1), (CountRoutes(world, RouteReason.Standby), CountRoutes(world, RouteReason.ReadYourWrites)));
        world.AssertClean();
    }

    [Theory]
    [InlineData(ReadSql)]
    [InlineData("fail 22012")]
    public async Task A_write_behind_the_end_of_a_read_only_transaction_runs_on_the_primary(string sql)
    {
        await using var world = Start("declared", out var standby);
        var client = Login(world);
        Assert.Null(client.Execute("begin read only").Error);
        client.Execute(sql);
        var response = client.Execute("commit; update a 0");
        Assert.Equal((null, TransactionStatus.Idle), (response.Error, response.Status));
        Assert.Equal((1, 0), CountExecuted(world, standby, "update"));
        world.AssertClean();
    }
}
