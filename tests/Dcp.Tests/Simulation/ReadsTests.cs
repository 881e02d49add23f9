using System.Net;
using Dcp.Server.Pools;
using Dcp.Server.Targets;
using Dcp.Wire;
using Dcp.Wire.Authentication;
using static Dcp.Tests.Simulation.ReadsWorld;

namespace Dcp.Tests.Simulation;

/// <summary>One entry for reads and writes: the place of each request, and the results for clients.</summary>
public sealed class ReadsTests
{
    [Fact]
    public async Task Transactions_that_are_declared_read_only_run_on_a_standby_and_all_else_on_the_primary()
    {
        await using var world = Start("declared", out var standby);
        var client = Login(world);
        foreach (var begin in (string[])["begin read only", "BEGIN ISOLATION LEVEL REPEATABLE READ, READ ONLY"])
        {
            Assert.Equal("BEGIN", client.Ask(begin).Tag);
            Assert.Equal("in", client.Ask("echo in").Row);
            Assert.Equal("COMMIT", client.Ask("commit").Tag);
        }

        Assert.Equal((0, 2), Count(world, standby, "echo"));
        Assert.Equal("out", client.Ask("echo out").Row);
        Assert.Equal("BEGIN", client.Ask("begin").Tag);
        Assert.Equal("out", client.Ask("echo out").Row);
        Assert.Equal("COMMIT", client.Ask("commit").Tag);
        Assert.Equal((2, 2), Count(world, standby, "echo"));
        Assert.Equal(2, Places(world, ReadPlace.Standby));
        Assert.Equal(1, Places(world, ReadPlace.Transaction));
        Assert.Equal(2, Places(world, ReadPlace.Write));
        world.AssertClean();
    }

    [Theory]
    [InlineData("begin", "set transaction read only", "BEGIN")]
    [InlineData("begin isolation level repeatable read", "SET TRANSACTION READ ONLY", "REPEATABLE READ")]
    [InlineData("begin", "set transaction isolation level read committed, read only", "BEGIN")]
    public async Task A_transaction_may_be_declared_read_only_by_its_first_statement(
        string begin,
        string declaration,
        string begun
    )
    {
        await using var world = Start("declared", out var standby);
        var client = Login(world);
        var count = 0;
        foreach (var ask in (Func<string, Answer>[])[client.Ask, sql => client.AskExtended(sql)])
        {
            Assert.Equal(("BEGIN", TransactionStatus.InTransaction), Seen(ask(begin)));
            Assert.Equal(("SET", TransactionStatus.InTransaction), Seen(ask(declaration)));
            Assert.Equal("in", ask("echo in").Row);
            Assert.Equal(("COMMIT", TransactionStatus.Idle), Seen(ask("commit")));
            Assert.Equal((0, ++count), Count(world, standby, "echo"));
        }

        Assert.EndsWith(begun, standby.ExecutedOf("BEGIN").First(), StringComparison.Ordinal);
        Assert.Equal((2, 0), Count(world, standby, "ROLLBACK"));
        Assert.Equal((2, 0), (Places(world, ReadPlace.Standby), Places(world, ReadPlace.Transaction)));
        Assert.Equal("out", client.Ask("echo out").Row);
        Assert.Equal((1, 2), Count(world, standby, "echo"));
        world.AssertClean();

        static (string, TransactionStatus) Seen(Answer answer) => (answer.Tag, answer.Status);
    }

    [Fact]
    public async Task A_transaction_stays_on_the_primary_if_anything_runs_before_its_declaration()
    {
        await using var world = Start("statement", out var standby);
        var client = Login(world);
        string[][] transactions =
        [
            ["begin", "commit"],
            ["begin", Read, "set transaction read only", Read, "commit"],
            ["begin", "set transaction isolation level serializable, read only", Read, "commit"],
            ["begin isolation level serializable", "set transaction read only", Read, "commit"],
            ["begin", "set transaction isolation level repeatable read", "set transaction read only", Read, "rollback"],
        ];
        foreach (var transaction in transactions)
        {
            Assert.All(transaction, sql => Assert.Null(client.Ask(sql).Error));
            // Sends all of it in one packet.
            client.Send(output =>
            {
                foreach (var sql in transaction)
                    FrontendMessages.WriteQuery(output, sql);
            });
            world.Run();
            Assert.All(transaction, _ => Assert.Null(client.Take().Error));
        }

        Assert.Equal((10, 0), Count(world, standby, "values"));
        Assert.Empty(standby.ExecutedOf("BEGIN"));
        world.AssertClean();
    }

    [Fact]
    public async Task A_declaration_that_comes_with_the_beginning_needs_nothing_of_the_primary()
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
        Assert.Equal(["BEGIN", "SET", "SELECT"], Enumerable.Range(0, 3).Select(_ => client.Take().Tag));
        Assert.Equal("COMMIT", client.Ask("commit").Tag);
        Assert.All(world.Database.Executed, text =>
            Assert.EndsWith(LogPosition.OfPrimary, text, StringComparison.Ordinal)
        );
        Assert.Equal((0, 1), Count(world, standby, "echo"));
        world.AssertClean();
    }

    [Fact]
    public async Task A_declared_transaction_runs_on_the_primary_if_its_standby_cannot_be_reached()
    {
        await using var world = Start("declared", out var standby);
        var client = Login(world);
        Assert.Equal("BEGIN", client.Ask("begin").Tag);
        standby.Stop();
        client.Query("set transaction read only");
        world.AdvanceSeconds(0.5);
        Assert.Equal("SET", client.Take().Tag);
        Assert.Equal("in", client.Ask("echo in").Row);
        Assert.Equal("COMMIT", client.Ask("commit").Tag);
        Assert.Equal((1, 0), Count(world, standby, "echo"));
        standby.Start();
        world.AssertClean();
    }

    [Fact]
    public async Task A_client_between_two_hosts_is_in_its_transaction()
    {
        await using var world = Start("declared", out var standby);
        var client = Login(world);
        Assert.Equal("BEGIN", client.Ask("begin").Tag);
        standby.LoginDelay = TimeSpan.FromSeconds(1);
        client.Query("set transaction read only");
        world.AdvanceSeconds(0.5);
        Assert.Equal(0, client.Answers);
        world.Cancel(client);
        world.Run();
        // A drain only disconnects clients between transactions.
        var left = world.Pooler.Host.DrainAsync(((IPEndPoint)client.Connection.RemoteEndPoint!).Address, all: false);
        world.Run();
        Assert.Equal(1, await left);
        world.AdvanceSeconds(1);
        Assert.Equal("SET", client.Take().Tag);
        Assert.Equal("in", client.Ask("echo in").Row);
        Assert.Equal("COMMIT", client.Ask("commit").Tag);

        Assert.Equal("BEGIN", client.Ask("begin").Tag);
        client.Vanish();
        world.AssertClean();
    }

    [Fact]
    public async Task A_client_reads_from_the_primary_until_a_standby_has_what_it_wrote()
    {
        await using var world = Start("statement", out var standby);
        var client = Login(world);
        Assert.Null(client.Ask(Read).Error);
        Assert.Equal((0, 1), Count(world, standby, "values"));

        Assert.Null(client.Ask("update a 0").Error);
        world.Database.Schema.Log = new LogPosition(false, 200, 1);
        Assert.Null(Wait(world, client, Read).Error);
        world.AdvanceSeconds(0.3);
        Assert.Null(client.Ask(Read).Error);
        Assert.Equal((2, 1), Count(world, standby, "values"));
        Assert.Equal(2, Places(world, ReadPlace.Wrote));

        standby.Schema.Log = new LogPosition(true, 200, 1);
        world.AdvanceSeconds(0.3);
        Assert.Null(client.Ask(Read).Error);
        Assert.Null(client.AskExtended(Read).Error);
        Assert.Equal((2, 3), Count(world, standby, "values"));
        world.AssertClean();
    }

    [Fact]
    public async Task A_host_that_does_not_tell_its_position_says_why()
    {
        await using var world = Start("statement", out var standby);
        standby.Method = LoginMethod.Md5;
        standby.Secrets["alice"] = "changed";
        var client = Login(world);
        Assert.Null(client.Ask(Read).Error);
        var late = Late(world);
        Assert.Equal(1, Places(world, ReadPlace.Lag));
        Assert.Null(late[0]);
        Assert.StartsWith("position unknown: ", late[1], StringComparison.Ordinal);

        standby.Method = LoginMethod.Trust;
        world.AdvanceSeconds(2);
        Assert.Equal([null, null], Late(world));
        Assert.Null(client.Ask(Read).Error);
        Assert.Equal((1, 1), Count(world, standby, "values"));
        world.AssertClean();

        static string?[] Late(World world) =>
            [
                .. world
                    .Pools.TargetsOf(world.Pooler.Host.Catalog.Find("app")!)
                    .Members.Select(member => member.Freshness.Verdict.Why),
            ];
    }

    [Fact]
    public async Task A_client_that_listens_reads_from_the_primary()
    {
        await using var world = Start("statement", out var standby);
        var client = Login(world);
        Assert.Null(client.Ask("listen news").Error);
        world.AdvanceSeconds(1);
        Assert.Null(client.Ask(Read).Error);
        foreach (var sql in (string[])["begin read only", Read, "commit", "begin", "set transaction read only", Read])
            Assert.Null(client.Ask(sql).Error);
        Assert.Null(client.Ask("commit").Error);
        Assert.Equal((3, 0), Count(world, standby, "values"));
        Assert.Empty(standby.ExecutedOf("listen"));

        Assert.Null(client.Ask("unlisten *").Error);
        world.AdvanceSeconds(1);
        Assert.Null(client.Ask(Read).Error);
        Assert.Equal((3, 1), Count(world, standby, "values"));
        world.AssertClean();
    }

    [Fact]
    public async Task A_write_behind_a_read_in_one_packet_runs_on_the_primary()
    {
        await using var world = Start("statement", out var standby);
        var client = Login(world);
        client.Send(output =>
        {
            FrontendMessages.WriteQuery(output, Read);
            FrontendMessages.WriteQuery(output, "update a 0");
            FrontendMessages.WriteQuery(output, Read);
        });
        world.Run();
        Assert.All(Enumerable.Range(0, 3), _ => Assert.Null(client.Take().Error));
        Assert.Equal((1, 0), Count(world, standby, "update"));
        Assert.Equal((0, 2), Count(world, standby, "values"));
        world.AssertClean();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_read_that_a_standby_cancels_runs_on_the_primary_without_an_error(bool isExtended)
    {
        await using var world = Start("statement", out var standby);
        var client = Login(world);
        world.Database.Conflicts["b"] = 9;
        var answer = isExtended ? client.AskExtended("values b 9 0 0") : client.Ask("values b 9 0 0");
        Assert.Null(answer.Error);
        Assert.Equal(TransactionStatus.Idle, answer.Status);
        Assert.Equal((1, 1), Count(world, standby, "values"));
        Assert.Equal(1, Places(world, ReadPlace.Conflict));
        world.AssertClean();
    }

    [Fact]
    public async Task Requests_behind_a_read_that_a_standby_gives_up_run_after_it()
    {
        await using var world = Start("statement", out var standby);
        var client = Login(world);
        world.Database.Conflicts["b"] = 9;
        Assert.Null(client.Ask(Read).Error);
        standby.Stall(true);
        client.Query("values b 9 0 0");
        world.Run();
        client.Query("update a 0");
        client.Extended(Read);
        world.Run();
        Assert.Equal(0, client.Answers);
        standby.Stall(false);
        world.Run();
        Assert.All(Enumerable.Range(0, 3), _ => Assert.Null(client.Take().Error));
        Assert.Equal((1, 0), Count(world, standby, "update"));
        Assert.Equal((2, 2), Count(world, standby, "values"));
        world.AssertClean();
    }

    [Fact]
    public async Task Standbys_are_asked_soon_after_a_write_of_a_client_that_reads_from_them()
    {
        await using var world = Start("statement", out var standby);
        var client = Login(world);
        Assert.Null(client.Ask(Read).Error);
        Assert.Null(client.Ask("update a 0").Error);
        world.AdvanceSeconds(0.02);
        Assert.Null(client.Ask(Read).Error);
        Assert.Equal((0, 2), Count(world, standby, "values"));
        world.AssertClean();
    }

    [Fact]
    public async Task The_end_of_a_standby_costs_no_client_an_error()
    {
        await using var world = Start("statement", out var standby);
        var client = Login(world);
        Assert.Null(client.Ask(Read).Error);
        standby.Stall(true);
        client.Query(Read);
        world.Run();
        Assert.Equal(0, client.Answers);
        standby.Stop();
        world.AdvanceSeconds(0.5);
        Assert.Null(client.Take().Error);
        for (var i = 0; i < 5; i++)
        {
            client.Query(Read);
            world.AdvanceSeconds(0.5);
            Assert.Null(client.Take().Error);
        }

        standby.Stall(false);
        standby.Start();
        world.AdvanceSeconds(12);
        Assert.Null(client.Ask(Read).Error);
        Assert.Equal((6, 2), Count(world, standby, "values"));
        world.AssertClean();
    }

    [Fact]
    public async Task While_every_standby_is_too_far_behind_only_some_reads_run_on_the_primary_at_a_time()
    {
        await using var world = Start("declared reads_on_primary=1", out var standby);
        SimClient[] clients = [Login(world), Login(world)];
        world.Database.Schema.Log = new LogPosition(false, 200, 1);
        world.AdvanceSeconds(2);
        foreach (var client in clients)
            client.Query("begin read only");
        world.AdvanceSeconds(1);
        Assert.Equal([1, 0], clients.Select(client => client.Answers));
        Assert.Equal(1, world.Pool().Waiting);
        // Writes do not wait.
        Assert.Equal("in", Login(world).Ask("echo in").Row);
        clients[0].Take();
        Assert.Null(clients[0].Ask("commit").Error);
        world.AdvanceSeconds(0.1);
        Assert.Equal("BEGIN", clients[1].Take().Tag);
        Assert.Null(clients[1].Ask("commit").Error);
        Assert.Equal((1, 0), Count(world, standby, "begin"));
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
        Assert.Null(client.Ask("update a 0").Error);
        Assert.Null(client.Ask(Read).Error);
        Assert.Equal((0, 1), Count(world, standby, "update"));
        Assert.Equal((0, 1), Count(world, standby, "values"));
        SetRole(world.Database, isStandby: true, timeline: 2);
        world.AdvanceSeconds(1);
        Assert.Null(client.Ask(Read).Error);
        Assert.Equal((1, 1), Count(world, standby, "values"));
        world.AssertClean();
    }

    [Fact]
    public async Task A_hint_decides()
    {
        await using var world = Start("statement", out var standby);
        var client = Login(world);
        Assert.Null(client.Ask("set dcp.reads to 'primary'").Error);
        world.AdvanceSeconds(0.3);
        Assert.Null(client.Ask(Read).Error);
        Assert.Equal((1, 0), Count(world, standby, "values"));
        world.AssertClean();
    }

    [Fact]
    public async Task Another_client_sees_a_write_by_its_position()
    {
        await using var world = Start("statement", out var standby);
        var (writer, reader) = (Login(world), Login(world));
        world.Database.Schema.Log = new LogPosition(false, 0x16_B374D848, 1);
        Assert.Equal("16/B374D848", writer.Ask("SHOW dcp.position;").Row);
        Assert.Equal("16/B374D848", writer.AskExtended("show dcp.position").Row);
        Assert.Null(writer.Ask("begin").Error);
        Assert.Equal(SqlState.ActiveTransaction, writer.Ask("show dcp.position").SqlState);
        Assert.Null(writer.Ask("rollback").Error);

        Assert.Null(reader.Ask("set dcp.min_position to '16/B374D848'").Error);
        world.AdvanceSeconds(0.5);
        Assert.Null(reader.Ask(Read).Error);
        Assert.Equal((1, 0), Count(world, standby, "values"));
        standby.Schema.Log = new LogPosition(true, 0x16_B374D848, 1);
        world.AdvanceSeconds(0.5);
        Assert.Null(reader.Ask(Read).Error);
        Assert.Equal((1, 1), Count(world, standby, "values"));

        // After a promotion, the new primary has it, and a standby only when it follows that.
        SetRole(standby, isStandby: false, timeline: 2, position: 0x16_B374D900);
        SetRole(world.Database, isStandby: true, timeline: 1, position: 0x17_00000000);
        world.AdvanceSeconds(1);
        Assert.Null(reader.Ask(Read).Error);
        Assert.Equal((1, 2), Count(world, standby, "values"));
        SetRole(world.Database, isStandby: true, timeline: 2, position: 0x16_B374D900);
        world.AdvanceSeconds(1);
        Assert.Null(reader.Ask(Read).Error);
        Assert.Equal((2, 2), Count(world, standby, "values"));
        world.AssertClean();
    }

    [Theory]
    [InlineData("set dcp.min_position = 'soon'", SqlState.InvalidParameterValue, "16/B374D848")]
    [InlineData("SET SESSION dcp.min_position TO '16/B374D848/1'", SqlState.InvalidParameterValue, "SHOW dcp.position")]
    [InlineData("set dcp.reads = 'standbys'", SqlState.InvalidParameterValue, "primary, standby")]
    [InlineData("set dcp.min_postion = '16/B374D848'", SqlState.UndefinedObject, "dcp.min_position")]
    public async Task A_setting_with_a_mistake_is_refused(string sql, string state, string hint)
    {
        await using var world = Start("declared", out _);
        var client = Login(world);
        var answer = client.Ask(sql);
        Assert.Equal(state, answer.SqlState);
        Assert.Contains(hint, answer.Error!.Hint, StringComparison.Ordinal);
        Assert.Null(client.Ask("set dcp.min_position = ''").Error);
        Assert.Null(client.Ask("set dcp.reads to default").Error);
        world.AssertClean();
    }

    [Fact]
    public async Task Commands_and_a_reload_reach_the_pools_on_standbys()
    {
        await using var world = Start("statement", out var standby);
        var client = Login(world);
        Assert.Null(client.Ask(Read).Error);
        var app = world.Pooler.Host.Catalog.Databases.Single(database => database.Name == "app");
        Assert.Equal(["app", "app@10.0.0.2"], app.AllPools.Select(pool => pool.Database.Name));
        PoolSet.Pause([app]);
        world.Run();
        Assert.Empty(world.Pool("app@10.0.0.2").Servers);
        client.Query(Read);
        world.AdvanceSeconds(1);
        Assert.Equal(0, client.Answers);
        PoolSet.Resume([app]);
        world.Run();
        Assert.Null(client.Take().Error);

        Assert.Empty(world.Reload(Options("statement pool_size=7 load_balance_hosts=leastconn")) ?? []);
        Assert.Equal(7, app.AllPools.Last().Size);
        Assert.Empty(world.Pool("app@10.0.0.2").Servers);
        Assert.Null(client.Ask(Read).Error);
        Assert.Equal((0, 3), Count(world, standby, "values"));

        app.Targets!.Set("10.0.0.2", AdminState.Drain, null);
        world.Run();
        Assert.Empty(world.Pool("app@10.0.0.2").Servers);
        Assert.Null(client.Ask(Read).Error);
        Assert.Equal((1, 3), Count(world, standby, "values"));
        app.Targets.Set("10.0.0.2", AdminState.Ready, null);

        Assert.Empty(world.Reload(Options("off target_session_attrs=read-write")) ?? []);
        Assert.Null(client.Ask(Read).Error);
        Assert.Equal((2, 3), Count(world, standby, "values"));
        var late = Login(world);
        Assert.Empty(world.Reload(Options("declared")) ?? []);
        world.AdvanceSeconds(1);
        Assert.Null(late.Ask("begin read only").Error);
        Assert.Equal((0, 1), Count(world, standby, "begin"));
        world.AssertClean();
    }

    [Fact]
    public async Task A_lock_after_a_read_on_a_standby_is_refused_and_the_next_transaction_takes_it_on_the_primary()
    {
        const string sql = "echo pg_advisory_xact_lock(1)";
        await using var world = Start("declared", out var standby);
        var client = Login(world);
        Assert.Null(client.Ask("begin read only").Error);
        Assert.Null(client.Ask(Read).Error);
        Assert.Equal(SqlState.FeatureNotSupported, client.Ask(sql).SqlState);
        client.Ask("rollback");
        Assert.Equal((0, 1), Count(world, standby, "begin"));
        Assert.Null(client.Ask("begin read only").Error);
        Assert.Null(client.Ask(sql).Error);
        Assert.Equal((1, 1), Count(world, standby, "begin"));
        client.Ask("rollback");
    }

    [Fact]
    public async Task With_CockroachDB_reads_see_the_past_unless_their_client_has_seen_more()
    {
        const string mode = "show default_transaction_use_follower_reads";
        await using var world = World.Start(
            new WorldOptions
            {
                Databases = "app = host=10.0.0.1 flavor=cockroachdb check=off reads=declared follower_reads=1",
            }
        );
        world.Database.BecomeCockroach();
        world.Database.ChecksOwners = false;
        world.AdvanceSeconds(10);
        var client = world.Login();
        Assert.Equal("on", Declared());
        Assert.Equal("off", client.Ask(mode).Row);
        world.AdvanceSeconds(3);
        // This one reads newer data than the past has, so the wait begins again.
        Assert.Equal("off", Declared());
        world.AdvanceSeconds(5.2);
        Assert.Equal("off", Declared());
        world.AdvanceSeconds(5.4);
        Assert.Equal("on", Declared());
        world.AdvanceSeconds(0.1);
        Assert.Equal("on", Declared());
        Assert.Null(client.Ask("update a 0").Error);
        Assert.Equal("off", Declared());

        SimClient[] both = [world.Login(), world.Login()];
        foreach (var one in both)
            Assert.Null(one.Ask("set dcp.session to 'user-42'").Error);
        world.AdvanceSeconds(6);
        Assert.Null(both[0].Ask("update a 0").Error);
        client = both[1];
        Assert.Equal("off", Declared());
        world.AssertClean();

        string Declared()
        {
            Assert.Null(client.Ask("begin read only").Error);
            var row = client.Ask(mode).Row;
            Assert.Null(client.Ask("commit").Error);
            return row;
        }
    }
}
