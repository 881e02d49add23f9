using System.Buffers;
using Dcp.Tests.Conventions;
using Dcp.Tests.Simulation.Scripted;
using Dcp.Wire;
using static Dcp.Tests.Simulation.ReadRoutingWorld;

namespace Dcp.Tests.Simulation;

/// <summary>The table "Routing rules" of docs/read-write-splitting.md. Each case names the start of its row.</summary>
public sealed class RoutingRulesTests
{
    private const string Primary = "primary";
    private const string Standby = "standby";

    private const string ToPrimary = "/* dcp: primary */ ";
    private const string ToStandby = "/* dcp: standby */ ";
    private const string WriteSql = "update a 0";
    private const string ReadOnlyDefault = "set default_transaction_read_only to on";
    private const string SerializableDefault = "set default_transaction_isolation to serializable";

    /// <summary>The row, the value of <c>reads</c>, a client's requests, and the host that runs the last one.</summary>
    private static readonly (string Rule, string Reads, string[] Requests, string Host)[] s_cases =
    [
        ("the client is [pinned]", "statement", ["create temp table t", ReadSql], Primary),
        ("the client is [pinned]", "statement", ["create temp table t", ToStandby + ReadSql], Primary),
        ("the client uses `LISTEN`", "statement", ["listen news", ReadSql], Primary),
        ("the client uses `LISTEN`", "statement", ["listen news", ToStandby + ReadSql], Primary),
        ("takes an advisory lock", "statement", [Read("pg_advisory_xact_lock(1)")], Primary),
        ("takes an advisory lock", "statement", [ToStandby + Read("pg_advisory_xact_lock(1)")], Primary),
        ("takes an advisory lock", "statement", [ToStandby + Read("take_lock()")], Primary),
        ("takes an advisory lock", "statement", [ToStandby + Read("created_just_now()")], Primary),
        ("takes an advisory lock", "declared", [ReadOnlyDefault, Read("take_lock()")], Primary),
        ("begins with", "statement", [ToPrimary + ReadSql], Primary),
        ("begins with", "declared", [ToPrimary + "begin read only", ReadSql], Primary),
        ("begins with", "declared", [ToStandby + ReadSql], Standby),
        ("begins with", "declared", [ToStandby + "begin", ReadSql], Standby),
        ("begins with", "statement", [ToStandby + Read("roll_dice()")], Standby),
        ("begins with", "statement", [ToStandby + Read("from pg_stat_activity")], Standby),
        ("begins with", "statement", ["set dcp.reads = 'primary'", ReadSql], Primary),
        ("begins with", "declared", ["set dcp.reads = 'standby'", ReadSql], Standby),
        ("begins with", "declared", ["set dcp.reads = 'standby'", ToPrimary + ReadSql], Primary),
        ("begins with", "statement", ["set dcp.reads = 'primary'", ToStandby + ReadSql], Standby),
        ("reads host-specific data", "statement", [Read("from pg_stat_activity")], Primary),
        ("reads host-specific data", "statement", [Read("from pg_locks")], Primary),
        ("reads host-specific data", "statement", [Read("pg_is_in_recovery()")], Primary),
        ("reads host-specific data", "declared", [ReadOnlyDefault, Read("from pg_locks")], Primary),
        ("reads host-specific data", "declared", ["begin read only", Read("from pg_locks")], Primary),
        ("`BEGIN READ ONLY`", "declared", ["begin read only", ReadSql], Standby),
        ("`BEGIN READ ONLY`", "declared", ["begin", "set transaction read only", ReadSql], Standby),
        ("`BEGIN READ ONLY`", "declared", [ReadOnlyDefault, ReadSql], Standby),
        ("`BEGIN READ ONLY`", "declared", [ReadOnlyDefault, "begin", ReadSql], Standby),
        ("`BEGIN READ ONLY`", "declared", ["begin isolation level serializable, read only", ReadSql], Primary),
        ("`BEGIN READ ONLY`", "declared", [SerializableDefault, "begin read only", ReadSql], Primary),
        ("`BEGIN READ ONLY`", "declared", [SerializableDefault, ReadOnlyDefault, ReadSql], Primary),
        ("with `reads=statement`", "statement", [ReadSql], Standby),
        ("with `reads=statement`", "statement", ["select * from t"], Standby),
        ("with `reads=statement`", "statement", ["with r as (select 1) select * from r"], Standby),
        ("with `reads=statement`", "statement", ["copy out to stdout"], Standby),
        ("with `reads=statement`", "statement read_functions=roll_dice", [Read("roll_dice()")], Standby),
        ("everything else", "declared", [ReadSql], Primary),
        ("everything else", "statement", [WriteSql], Primary),
        ("everything else", "statement", ["begin", ReadSql], Primary),
        ("everything else", "declared", [ReadOnlyDefault, "begin read write", ReadSql], Primary),
        ("everything else", "statement", ["select * from t for update"], Primary),
        ("everything else", "statement", ["select * from t for share"], Primary),
        ("everything else", "statement", ["with r as (delete from t returning *) select * from r"], Primary),
        ("everything else", "statement", [Read("roll_dice()")], Primary),
    ];

    public static TheoryData<string, string[], string, bool> Cases =>
        [
            .. from one in s_cases
            from isExtended in (bool[])[false, true]
            select (one.Reads, one.Requests, one.Host, isExtended),
        ];

    [Fact]
    public void Every_row_of_the_manual_has_a_case()
    {
        var rows = File.ReadLines(Repository.GetPath("docs/read-write-splitting.md"))
            .SkipWhile(line => line != "| request | runs on |")
            .Skip(2)
            .TakeWhile(line => line.StartsWith('|'));
        var rules = s_cases.Select(one => $"| {one.Rule}").Distinct();

        Assert.Equal(rules, rows, (rule, row) => row.StartsWith(rule, StringComparison.Ordinal));
    }

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task A_request_runs_on_the_host_that_the_manual_names(
        string reads,
        string[] requests,
        string host,
        bool isExtended
    )
    {
        await using var world = Start(reads, out var standby);
        foreach (var database in (ScriptedDatabase[])[world.Database, standby])
        {
            database.Defaults["default_transaction_isolation"] = "read committed";
            database.Schema.Functions =
            [
                new("take_lock", "begin perform pg_advisory_xact_lock(1); end"),
                new("roll_dice", "begin return 4; end"),
            ];
        }

        var client = Login(world);
        SimResponse? response = null;
        foreach (var sql in requests)
        {
            // Only the last request may fail, because the scripted database does not know every kind of read.
            Assert.Null(response?.Error);
            if (isExtended)
                client.SendExtended(sql);
            else
                client.SendQuery(sql);
            world.AdvanceSeconds(0.2);
            response = client.ReadResponse();
        }

        var text = ScriptedStatement.Split(requests[^1])[0].Text;
        Assert.Equal(host == Primary ? (1, 0) : (0, 1), CountExecuted(world, standby, text));
    }

    [Theory]
    [WholeRequests("A batch whose end has not arrived goes to the primary.")]
    [InlineData(Standby, ReadSql, ReadSql)]
    [InlineData(Primary, WriteSql, ReadSql)]
    [InlineData(Primary, ReadSql, WriteSql)]
    [InlineData(Primary, ReadSql, WriteSql, ReadSql)]
    [InlineData(Primary, ToPrimary + ReadSql, ReadSql)]
    public async Task A_batch_runs_on_a_standby_only_if_all_its_statements_may(string host, params string[] statements)
    {
        await using var world = Start("statement", out var standby);
        var client = Login(world);

        client.Send(output =>
        {
            foreach (var sql in statements)
                WriteStatement(output, sql);
            FrontendMessages.WriteSync(output);
        });
        world.AdvanceSeconds(0.1);

        Assert.Equal(statements.Length, client.ReadResponse().Tags.Count);
        Assert.Equal(host == Standby ? statements.Length : 0, standby.GetExecuted("values").Count());
        Assert.Empty(standby.GetExecuted("update"));
    }

    [Theory]
    [InlineData($"{WriteSql}; {ReadSql}")]
    [InlineData($"{ReadSql}; {WriteSql}")]
    public async Task A_query_with_a_write_among_its_statements_runs_on_the_primary(string sql)
    {
        await using var world = Start("statement", out var standby);

        Assert.Null(ExecuteAndWait(world, Login(world), sql).Error);

        Assert.Equal((1, 0), CountExecuted(world, standby, "update"));
        Assert.Equal((1, 0), CountExecuted(world, standby, "values"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_batch_that_has_not_ended_runs_on_the_primary_because_a_write_may_follow(bool endsWithQuery)
    {
        await using var world = Start("statement", out var standby);
        var client = Login(world);

        client.Send(output =>
        {
            WriteStatement(output, ReadSql);
            if (endsWithQuery)
                FrontendMessages.WriteQuery(output, ReadSql);
            else
                FrontendMessages.WriteFlush(output);
        });
        world.AdvanceSeconds(0.1);

        Assert.Equal((endsWithQuery ? 2 : 1, 0), CountExecuted(world, standby, "values"));
    }

    [Fact]
    public async Task A_lock_is_refused_in_the_rest_of_a_batch_that_has_read_on_a_standby()
    {
        await using var world = Start("declared", out var standby);
        var client = Login(world);
        Assert.Null(client.Execute("begin read only").Error);
        client.Send(output =>
        {
            WriteStatement(output, ReadSql);
            FrontendMessages.WriteFlush(output);
        });
        world.AdvanceSeconds(0.1);
        Assert.Equal((0, 1), CountExecuted(world, standby, "values"));

        client.SendExtended("echo pg_advisory_xact_lock(1)");
        world.AdvanceSeconds(0.1);

        Assert.Equal(SqlState.FeatureNotSupported, client.ReadResponse().SqlState);
    }

    [Fact]
    public async Task A_read_only_session_s_query_runs_on_the_primary_if_it_ends_in_a_writing_transaction()
    {
        await using var world = Start("declared", out var standby);
        var client = Login(world);
        Assert.Null(client.Execute(ReadOnlyDefault).Error);
        world.AdvanceSeconds(0.2);

        Assert.Null(ExecuteAndWait(world, client, $"{ReadSql}; begin read write").Error);

        Assert.Equal((1, 0), CountExecuted(world, standby, "begin"));
    }

    private static void WriteStatement(IBufferWriter<byte> output, string sql)
    {
        FrontendMessages.WriteParse(output, "", sql);
        FrontendMessages.WriteBind(output, "", "", [], [], []);
        FrontendMessages.WriteExecute(output, ""u8);
    }

    /// <summary>A read that dcp analyzes with these words, which the scripted database ignores.</summary>
    private static string Read(string words) => $"{ReadSql} {words}";
}
