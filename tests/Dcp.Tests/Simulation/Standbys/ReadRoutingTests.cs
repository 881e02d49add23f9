using System.Net;
using Dcp.Server.Pools;
using Dcp.Server.Targets;
using Dcp.Wire;
using Dcp.Wire.Authentication;
using static Dcp.Tests.Simulation.ReadRoutingWorld;

namespace Dcp.Tests.Simulation;

/// <summary>One entry for reads and writes: where each request runs, and what clients see.</summary>
public sealed class ReadRoutingTests
{
    [Fact]
    public async Task Transactions_that_are_declared_read_only_run_on_a_standby_and_all_else_on_the_primary()
    {
        await using var world = Start("declared", out var standby);
        var client = Login(world);
        foreach (var beginSql in (string[])["begin read only", "BEGIN ISOLATION LEVEL REPEATABLE READ, READ ONLY"])
        {
            Assert.Equal("BEGIN", client.Execute(beginSql).Tag);
            Assert.Equal("in", client.Execute("echo in").Row);
            Assert.Equal("COMMIT", client.Execute("commit").Tag);
        }

        Assert.Equal((0, 2), CountExecuted(world, standby, "echo"));
        Assert.Equal("out", client.Execute("echo out").Row);
        Assert.Equal("BEGIN", client.Execute("begin").Tag);
        Assert.Equal("out", client.Execute("echo out").Row);
        Assert.Equal("COMMIT", client.Execute("commit").Tag);
        Assert.Equal((2, 2), CountExecuted(world, standby, "echo"));
        Assert.Equal(2, CountRoutes(world, RouteReason.Standby));
        Assert.Equal(1, CountRoutes(world, RouteReason.Transaction));
        Assert.Equal(2, CountRoutes(world, RouteReason.Write));
        world.AssertClean();
    }

    [Theory]
    [InlineData("begin", "set transaction read only", "BEGIN")]
    [InlineData("begin isolation level repeatable read", "SET TRANSACTION READ ONLY", "REPEATABLE READ")]
    [InlineData("begin", "set transaction isolation level read committed, read only", "BEGIN")]
    public async Task A_transaction_may_be_declared_read_only_by_its_first_statement(
        string beginSql,
        string readOnlySql,
        string expectedBeginSuffix
    )
    {
        await using var world = Start("declared", out var standby);
        var client = Login(world);
        var standbyRuns = 0;
        foreach (var execute in (Func<string, SimResponse>[])[client.Execute, sql => client.ExecuteExtended(sql)])
        {
            Assert.Equal(("BEGIN", TransactionStatus.InTransaction), Summarize(execute(beginSql)));
            Assert.Equal(("SET", TransactionStatus.InTransaction), Summarize(execute(readOnlySql)));
            Assert.Equal("in", execute("echo in").Row);
            Assert.Equal(("COMMIT", TransactionStatus.Idle), Summarize(execute("commit")));
            Assert.Equal((0, ++standbyRuns), CountExecuted(world, standby, "echo"));
        }

        Assert.EndsWith(expectedBeginSuffix, standby.GetExecuted("BEGIN").First(), StringComparison.Ordinal);
        Assert.Equal((2, 0), CountExecuted(world, standby, "ROLLBACK"));
        Assert.Equal((2, 0), (CountRoutes(world, RouteReason.Standby), CountRoutes(world, RouteReason.Transaction)));
        Assert.Equal("out", client.Execute("echo out").Row);
        Assert.Equal((1, 2), CountExecuted(world, standby, "echo"));
        world.AssertClean();

        static (string, TransactionStatus) Summarize(SimResponse response) => (response.Tag, response.Status);
    }

    [Fact]
    public async Task A_transaction_stays_on_the_primary_if_anything_runs_before_its_declaration()
    {
        await using var world = Start("statement", out var standby);
        var client = Login(world);
        string[][] transactions =
        [
            ["begin", "commit"],
            ["begin", ReadSql, "set transaction read only", ReadSql, "commit"],
            ["begin", "set transaction isolation level serializable, read only", ReadSql, "commit"],
            ["begin isolation level serializable", "set transaction read only", ReadSql, "commit"],
            [
                "begin",
                "set transaction isolation level repeatable read",
                "set transaction read only",
                ReadSql,
                "rollback",
            ],
        ];
        foreach (var transaction in transactions)
        {
            Assert.All(transaction, sql => Assert.Null(client.Execute(sql).Error));
            // Sends all of it in one packet.
            client.Send(output =>
            {
                foreach (var sql in transaction)
                    FrontendMessages.WriteQuery(output, sql);
            });
            world.Run();
            Assert.All(transaction, _ => Assert.Null(client.ReadResponse().Error));
        }

        Assert.Equal((10, 0), CountExecuted(world, standby, "values"));
        Assert.Empty(standby.GetExecuted("BEGIN"));
        world.AssertClean();
    }

    [Fact]
    [WholeRequests("The test is about bytes that arrive together.")]
    public async Task A_read_only_declaration_pipelined_with_BEGIN_skips_the_primary()
    {
        await using var world = Start("declared", out var standby);
        var client = Login(world);
        client.Send(output =>
        {
            FrontendMessages.WriteQuery(output, "begin");
            FrontendMessages.WriteQuery(output, "set transaction read only");
            FrontendMessages.WriteQuery(output, "echo in");
        });
        world.Run();
        Assert.Equal(["BEGIN", "SET", "SELECT"], Enumerable.Range(0, 3).Select(_ => client.ReadResponse().Tag));
        Assert.Equal("COMMIT", client.Execute("commit").Tag);
        Assert.All(world.Database.ExecutedStatements, text =>
            Assert.EndsWith(WalPosition.PrimarySql, text, StringComparison.Ordinal)
        );
        Assert.Equal((0, 1), CountExecuted(world, standby, "echo"));
        world.AssertClean();
    }

    [Fact]
    public async Task A_declared_transaction_runs_on_the_primary_if_its_standby_cannot_be_reached()
    {
        await using var world = Start("declared", out var standby);
        var client = Login(world);
        Assert.Equal("BEGIN", client.Execute("begin").Tag);
        standby.Stop();
        client.SendQuery("set transaction read only");
        world.AdvanceSeconds(0.5);
        Assert.Equal("SET", client.ReadResponse().Tag);
        Assert.Equal("in", client.Execute("echo in").Row);
        Assert.Equal("COMMIT", client.Execute("commit").Tag);
        Assert.Equal((1, 0), CountExecuted(world, standby, "echo"));
        standby.Start();
        world.AssertClean();
    }

    [Fact]
    public async Task A_client_moving_to_a_standby_still_counts_as_in_a_transaction()
    {
        await using var world = Start("declared", out var standby);
        var client = Login(world);
        Assert.Equal("BEGIN", client.Execute("begin").Tag);
        standby.LoginDelay = TimeSpan.FromSeconds(1);
        client.SendQuery("set transaction read only");
        world.AdvanceSeconds(0.5);
        Assert.Equal(0, client.ResponseCount);
        world.Cancel(client);
        world.Run();
        // A drain only disconnects clients between transactions.
        var remainingClients = world.Pooler.Host.DrainAsync(
            ((IPEndPoint)client.Connection.RemoteEndPoint!).Address,
            force: false
        );
        world.Run();
        Assert.Equal(1, await remainingClients);
        world.AdvanceSeconds(1);
        Assert.Equal("SET", client.ReadResponse().Tag);
        Assert.Equal("in", client.Execute("echo in").Row);
        Assert.Equal("COMMIT", client.Execute("commit").Tag);

        Assert.Equal("BEGIN", client.Execute("begin").Tag);
        client.Abort();
        world.AssertClean();
    }

    [Fact]
    public async Task A_client_reads_from_the_primary_until_a_standby_has_what_it_wrote()
    {
        await using var world = Start("statement", out var standby);
        var client = Login(world);
        Assert.Null(client.Execute(ReadSql).Error);
        Assert.Equal((0, 1), CountExecuted(world, standby, "values"));

        Assert.Null(client.Execute("update a 0").Error);
        world.Database.Schema.Wal = new WalPosition(false, 200, 1);
        Assert.Null(ExecuteAndWait(world, client, ReadSql).Error);
        world.AdvanceSeconds(0.3);
        Assert.Null(client.Execute(ReadSql).Error);
        Assert.Equal((2, 1), CountExecuted(world, standby, "values"));
        Assert.Equal(2, CountRoutes(world, RouteReason.ReadYourWrites));

        standby.Schema.Wal = new WalPosition(true, 200, 1);
        world.AdvanceSeconds(0.3);
        Assert.Null(client.Execute(ReadSql).Error);
        Assert.Null(client.ExecuteExtended(ReadSql).Error);
        Assert.Equal((2, 3), CountExecuted(world, standby, "values"));
        world.AssertClean();
    }

    [Fact]
    public async Task A_host_without_a_WAL_position_shows_the_reason()
    {
        await using var world = Start("statement", out var standby);
        standby.AuthMethod = LoginMethod.Md5;
        standby.Secrets["alice"] = "changed";
        var client = Login(world);
        Assert.Null(client.Execute(ReadSql).Error);
        var lagReasons = GetLagReasons(world);
        Assert.Equal(1, CountRoutes(world, RouteReason.Lag));
        Assert.Null(lagReasons[0]);
        Assert.StartsWith("position unknown: ", lagReasons[1], StringComparison.Ordinal);

        standby.AuthMethod = LoginMethod.Trust;
        world.AdvanceSeconds(2);
        Assert.Equal([null, null], GetLagReasons(world));
        Assert.Null(client.Execute(ReadSql).Error);
        Assert.Equal((1, 1), CountExecuted(world, standby, "values"));
        world.AssertClean();

        static string?[] GetLagReasons(World world) =>
            [
                .. world
                    .Pools.GetTargets(world.Pooler.Host.Registry.FindOrCreate("app")!)
                    .States.Select(target => target.Lag.Status.Reason),
            ];
    }

    [Fact]
    public async Task A_client_that_listens_reads_from_the_primary()
    {
        await using var world = Start("statement", out var standby);
        var client = Login(world);
        Assert.Null(client.Execute("listen news").Error);
        world.AdvanceSeconds(1);
        Assert.Null(client.Execute(ReadSql).Error);
        foreach (
            var sql in (string[])["begin read only", ReadSql, "commit", "begin", "set transaction read only", ReadSql]
        )
            Assert.Null(client.Execute(sql).Error);
        Assert.Null(client.Execute("commit").Error);
        Assert.Equal((3, 0), CountExecuted(world, standby, "values"));
        Assert.Empty(standby.GetExecuted("listen"));

        Assert.Null(client.Execute("unlisten *").Error);
        world.AdvanceSeconds(1);
        Assert.Null(client.Execute(ReadSql).Error);
        Assert.Equal((3, 1), CountExecuted(world, standby, "values"));
        world.AssertClean();
    }

    [Fact]
    public async Task A_write_behind_a_read_in_one_packet_runs_on_the_primary()
    {
        await using var world = Start("statement", out var standby);
        var client = Login(world);
        client.Send(output =>
        {
            FrontendMessages.WriteQuery(output, ReadSql);
            FrontendMessages.WriteQuery(output, "update a 0");
            FrontendMessages.WriteQuery(output, ReadSql);
        });
        world.Run();
        Assert.All(Enumerable.Range(0, 3), _ => Assert.Null(client.ReadResponse().Error));
        Assert.Equal((1, 0), CountExecuted(world, standby, "update"));

        // The last read is sent while the write runs, so it shares that server.
        Assert.Equal((1, 1), CountExecuted(world, standby, "values"));
        world.AssertClean();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_read_with_a_recovery_conflict_is_retried_on_the_primary(bool isExtended)
    {
        await using var world = Start("statement", out var standby);
        var client = Login(world);
        world.Database.AttemptCounts["b"] = 9;
        var response = isExtended ? client.ExecuteExtended("values b 9 0 0") : client.Execute("values b 9 0 0");
        Assert.Null(response.Error);
        Assert.Equal(TransactionStatus.Idle, response.Status);
        Assert.Equal((1, 1), CountExecuted(world, standby, "values"));
        Assert.Equal(1, CountRoutes(world, RouteReason.Conflict));
        world.AssertClean();
    }

    [Fact]
    public async Task Requests_pipelined_behind_a_read_with_a_recovery_conflict_stay_in_order()
    {
        await using var world = Start("statement", out var standby);
        var client = Login(world);
        world.Database.AttemptCounts["b"] = 9;
        Assert.Null(client.Execute(ReadSql).Error);
        standby.SetStalled(true);
        client.SendQuery("values b 9 0 0");
        world.Run();
        client.SendQuery("update a 0");
        client.SendExtended(ReadSql);
        world.Run();
        Assert.Equal(0, client.ResponseCount);
        standby.SetStalled(false);
        world.Run();
        Assert.All(Enumerable.Range(0, 3), _ => Assert.Null(client.ReadResponse().Error));
        Assert.Equal((1, 0), CountExecuted(world, standby, "update"));
        Assert.Equal((2, 2), CountExecuted(world, standby, "values"));
        world.AssertClean();
    }

    [Fact]
    public async Task Standbys_are_polled_soon_after_a_write_of_a_client_that_reads_from_them()
    {
        await using var world = Start("statement", out var standby);
        var client = Login(world);
        Assert.Null(client.Execute(ReadSql).Error);
        Assert.Null(client.Execute("update a 0").Error);
        world.AdvanceSeconds(0.02);
        Assert.Null(client.Execute(ReadSql).Error);
        Assert.Equal((0, 2), CountExecuted(world, standby, "values"));
        world.AssertClean();
    }

    [Fact]
    public async Task The_shutdown_of_a_standby_causes_no_client_error()
    {
        await using var world = Start("statement", out var standby);
        var client = Login(world);
        Assert.Null(client.Execute(ReadSql).Error);
        standby.SetStalled(true);
        client.SendQuery(ReadSql);
        world.Run();
        Assert.Equal(0, client.ResponseCount);
        standby.Stop(ErrorFields.Fatal(SqlState.AdminShutdown, "terminating connection"));
        world.AdvanceSeconds(0.5);
        Assert.Null(client.ReadResponse().Error);
        for (var i = 0; i < 5; i++)
        {
            client.SendQuery(ReadSql);
            world.AdvanceSeconds(0.5);
            Assert.Null(client.ReadResponse().Error);
        }

        standby.SetStalled(false);
        standby.Start();
        world.AdvanceSeconds(12);
        Assert.Null(client.Execute(ReadSql).Error);
        Assert.Equal((6, 2), CountExecuted(world, standby, "values"));
        world.AssertClean();
    }

    [Fact]
    [WholeRequests("The requests of different clients must arrive in order.")]
    public async Task While_every_standby_is_too_far_behind_only_some_reads_run_on_the_primary_at_a_time()
    {
        await using var world = Start("declared reads_on_primary=1", out var standby);
        SimClient[] clients = [Login(world), Login(world)];
        world.Database.Schema.Wal = new WalPosition(false, 200, 1);
        world.AdvanceSeconds(2);
        foreach (var client in clients)
            client.SendQuery("begin read only");
        world.AdvanceSeconds(1);
        Assert.Equal([1, 0], clients.Select(client => client.ResponseCount));
        Assert.Equal(1, world.PoolStats().WaitingCount);
        // Writes do not wait.
        Assert.Equal("in", Login(world).Execute("echo in").Row);
        clients[0].ReadResponse();
        Assert.Null(clients[0].Execute("commit").Error);
        world.AdvanceSeconds(0.1);
        Assert.Equal("BEGIN", clients[1].ReadResponse().Tag);
        Assert.Null(clients[1].Execute("commit").Error);
        Assert.Equal((1, 0), CountExecuted(world, standby, "begin"));
        world.AssertClean();
    }

    [Fact]
    public async Task After_a_promotion_a_standby_serves_reads_when_it_follows_the_new_primary()
    {
        await using var world = Start("statement", out var standby);
        var client = Login(world);
        SetRole(standby, isStandby: false, timeline: 2);
        SetRole(world.Database, isStandby: true, timeline: 1, position: 9999);
        world.AdvanceSeconds(1);
        Assert.Null(client.Execute("update a 0").Error);
        Assert.Null(client.Execute(ReadSql).Error);
        Assert.Equal((0, 1), CountExecuted(world, standby, "update"));
        Assert.Equal((0, 1), CountExecuted(world, standby, "values"));
        SetRole(world.Database, isStandby: true, timeline: 2);
        world.AdvanceSeconds(1);
        Assert.Null(client.Execute(ReadSql).Error);
        Assert.Equal((1, 1), CountExecuted(world, standby, "values"));
        world.AssertClean();
    }

    [Fact]
    public async Task Another_client_sees_a_write_by_its_WAL_position()
    {
        await using var world = Start("statement", out var standby);
        var (writer, reader) = (Login(world), Login(world));
        world.Database.Schema.Wal = new WalPosition(false, 0x16_B374D848, 1);
        Assert.Equal("16/B374D848", writer.Execute("SHOW dcp.position;").Row);
        Assert.Equal("16/B374D848", writer.ExecuteExtended("show dcp.position").Row);
        Assert.Null(writer.Execute("begin").Error);
        Assert.Equal(SqlState.ActiveTransaction, writer.Execute("show dcp.position").SqlState);
        Assert.Null(writer.Execute("rollback").Error);

        Assert.Null(reader.Execute("set dcp.min_position to '16/B374D848'").Error);
        world.AdvanceSeconds(0.5);
        Assert.Null(reader.Execute(ReadSql).Error);
        Assert.Equal((1, 0), CountExecuted(world, standby, "values"));
        standby.Schema.Wal = new WalPosition(true, 0x16_B374D848, 1);
        world.AdvanceSeconds(0.5);
        Assert.Null(reader.Execute(ReadSql).Error);
        Assert.Equal((1, 1), CountExecuted(world, standby, "values"));

        // After a promotion the new primary has the write. A standby qualifies only once it is on the new timeline.
        SetRole(standby, isStandby: false, timeline: 2, position: 0x16_B374D900);
        SetRole(world.Database, isStandby: true, timeline: 1, position: 0x17_00000000);
        world.AdvanceSeconds(1);
        Assert.Null(reader.Execute(ReadSql).Error);
        Assert.Equal((1, 2), CountExecuted(world, standby, "values"));
        SetRole(world.Database, isStandby: true, timeline: 2, position: 0x16_B374D900);
        world.AdvanceSeconds(1);
        Assert.Null(reader.Execute(ReadSql).Error);
        Assert.Equal((2, 2), CountExecuted(world, standby, "values"));
        world.AssertClean();
    }

    [Theory]
    [InlineData("set dcp.min_position = 'soon'", SqlState.InvalidParameterValue, "16/B374D848")]
    [InlineData("SET SESSION dcp.min_position TO '16/B374D848/1'", SqlState.InvalidParameterValue, "SHOW dcp.position")]
    [InlineData("set dcp.reads = 'standbys'", SqlState.InvalidParameterValue, "primary, standby")]
    [InlineData("set dcp.min_postion = '16/B374D848'", SqlState.UndefinedObject, "dcp.min_position")]
    public async Task An_invalid_dcp_setting_is_rejected_with_a_hint(string sql, string sqlState, string expectedHint)
    {
        await using var world = Start("declared", out _);
        var client = Login(world);
        var response = client.Execute(sql);
        Assert.Equal(sqlState, response.SqlState);
        Assert.Contains(expectedHint, response.Error!.Hint, StringComparison.Ordinal);
        Assert.Null(client.Execute("set dcp.min_position = ''").Error);
        Assert.Null(client.Execute("set dcp.reads to default").Error);
        world.AssertClean();
    }

    [Fact]
    public async Task Commands_and_a_reload_reach_the_pools_on_standbys()
    {
        await using var world = Start("statement", out var standby);
        var client = Login(world);
        Assert.Null(client.Execute(ReadSql).Error);
        var app = world.Pooler.Host.Registry.Databases.Single(database => database.Name == "app");
        Assert.Equal(["app", "app@10.0.0.2"], app.AllPools.Select(pool => pool.Database.Name));
        PoolSet.Pause([app]);
        world.Run();
        Assert.Empty(world.PoolStats("app@10.0.0.2").Servers);
        client.SendQuery(ReadSql);
        world.AdvanceSeconds(1);
        Assert.Equal(0, client.ResponseCount);
        PoolSet.Resume([app]);
        world.Run();
        Assert.Null(client.ReadResponse().Error);

        Assert.Empty(world.Reload(CreateOptions("statement pool_size=7 load_balance_hosts=leastconn")) ?? []);
        Assert.Equal(7, app.AllPools.Last().Size);
        Assert.Empty(world.PoolStats("app@10.0.0.2").Servers);
        Assert.Null(client.Execute(ReadSql).Error);
        Assert.Equal((0, 3), CountExecuted(world, standby, "values"));

        app.Targets!.TrySetStateOrWeight("10.0.0.2", AdminState.Drain, null);
        world.Run();
        Assert.Empty(world.PoolStats("app@10.0.0.2").Servers);
        Assert.Null(client.Execute(ReadSql).Error);
        Assert.Equal((1, 3), CountExecuted(world, standby, "values"));
        app.Targets.TrySetStateOrWeight("10.0.0.2", AdminState.Ready, null);

        Assert.Empty(world.Reload(CreateOptions("off target_session_attrs=read-write")) ?? []);
        Assert.Null(client.Execute(ReadSql).Error);
        Assert.Equal((2, 3), CountExecuted(world, standby, "values"));
        var lateClient = Login(world);
        Assert.Empty(world.Reload(CreateOptions("declared")) ?? []);
        world.AdvanceSeconds(1);
        Assert.Null(lateClient.Execute("begin read only").Error);
        Assert.Equal((0, 1), CountExecuted(world, standby, "begin"));
        world.AssertClean();
    }

    [Fact]
    public async Task An_advisory_lock_after_a_standby_read_fails_and_its_retry_runs_on_the_primary()
    {
        const string sql = "echo pg_advisory_xact_lock(1)";
        await using var world = Start("declared", out var standby);
        var client = Login(world);
        Assert.Null(client.Execute("begin read only").Error);
        Assert.Null(client.Execute(ReadSql).Error);
        Assert.Equal(SqlState.FeatureNotSupported, client.Execute(sql).SqlState);
        client.Execute("rollback");
        Assert.Equal((0, 1), CountExecuted(world, standby, "begin"));
        Assert.Null(client.Execute("begin read only").Error);
        Assert.Null(client.Execute(sql).Error);
        Assert.Equal((1, 1), CountExecuted(world, standby, "begin"));
        client.Execute("rollback");
    }

    [Fact]
    public async Task A_cursor_with_hold_is_refused_after_a_standby_read()
    {
        await using var world = Start("declared", out _);
        var client = Login(world);
        Assert.Null(client.Execute("begin read only").Error);
        Assert.Null(client.Execute(ReadSql).Error);

        var error = client.Execute("declare c cursor with hold for select 1").Error;

        Assert.Equal("An open cursor would prevent writes.", error?.Detail);
    }

    [Fact]
    public async Task A_lock_in_a_batch_that_begins_with_Describe_moves_its_transaction_to_the_primary()
    {
        await using var world = Start("declared", out var standby);
        var client = Login(world);
        client.Send(output =>
        {
            FrontendMessages.WriteParse(output, "lock"u8, "echo pg_advisory_xact_lock(1)\0\0\0"u8);
            FrontendMessages.WriteSync(output);
        });
        world.Run();
        Assert.Null(client.ReadResponse().Error);
        Assert.Null(client.Execute("begin read only").Error);
        client.Send(output =>
        {
            FrontendMessages.WriteDescribe(output, ObjectKind.Statement, "lock"u8);
            FrontendMessages.WriteBind(output, "", "lock", [], [], []);
            FrontendMessages.WriteExecute(output, ""u8);
            FrontendMessages.WriteSync(output);
        });
        world.Run();
        Assert.Null(client.ReadResponse().Error);
        Assert.Equal((1, 0), CountExecuted(world, standby, "echo"));
        client.Execute("rollback");
    }

    [Fact]
    public async Task With_CockroachDB_follower_reads_are_used_unless_the_client_has_seen_newer_data()
    {
        const string showModeSql = "show default_transaction_use_follower_reads";
        await using var world = World.Start(
            new WorldOptions
            {
                Databases = "app = host=10.0.0.1 flavor=cockroachdb check=off reads=declared follower_reads=1",
            }
        );
        world.Database.BecomeCockroach();
        world.Database.ChecksTransactionOwners = false;
        world.AdvanceSeconds(10);
        var client = world.Login();
        Assert.Equal("on", ShowModeInReadOnlyTransaction());
        Assert.Equal("off", client.Execute(showModeSql).Row);
        world.AdvanceSeconds(3);
        // This transaction reads current data, so the wait for follower reads starts again.
        Assert.Equal("off", ShowModeInReadOnlyTransaction());
        world.AdvanceSeconds(5.2);
        Assert.Equal("off", ShowModeInReadOnlyTransaction());
        world.AdvanceSeconds(5.4);
        Assert.Equal("on", ShowModeInReadOnlyTransaction());
        world.AdvanceSeconds(0.1);
        Assert.Equal("on", ShowModeInReadOnlyTransaction());
        Assert.Null(client.Execute("update a 0").Error);
        Assert.Equal("off", ShowModeInReadOnlyTransaction());

        SimClient[] sameSessionClients = [world.Login(), world.Login()];
        foreach (var one in sameSessionClients)
            Assert.Null(one.Execute("set dcp.session to 'user-42'").Error);
        world.AdvanceSeconds(6);
        Assert.Null(sameSessionClients[0].Execute("update a 0").Error);
        client = sameSessionClients[1];
        Assert.Equal("off", ShowModeInReadOnlyTransaction());
        world.AssertClean();

        string ShowModeInReadOnlyTransaction()
        {
            Assert.Null(client.Execute("begin read only").Error);
            var row = client.Execute(showModeSql).Row;
            Assert.Null(client.Execute("commit").Error);
            return row;
        }
    }
}
