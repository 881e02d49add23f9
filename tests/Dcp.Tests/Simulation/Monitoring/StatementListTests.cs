using System.Buffers.Binary;
using System.Globalization;
using System.Text;
using Dcp.Server.QueryStats;
using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>SHOW STATEMENTS (track_statements).</summary>
public sealed class StatementListTests
{
    private const string Settings = "track_statements = 1\ndefault_pool_size = 1\nadmin_users = alice";

    [Fact]
    public async Task A_statement_s_time_is_split_into_wait_database_and_send_time()
    {
        await using var world = World.Start(Settings);
        var (one, two) = (world.Login(), world.Login());
        one.SendQuery("sleep 900");
        world.Run();
        two.SendQuery("sleep 100");
        world.AdvanceSeconds(2);
        one.Execute("rows 3 1");
        one.Execute("rows 4 1");
        one.Execute("fail 42P01");

        Assert.Equal(
            [
                "app alice calls=2 total=1900 mean=950 max=1000 wait=900 database=1000 send=0 rows=0 errors=0: sleep ?",
                "app alice calls=2 total=0 mean=0 max=0 wait=0 database=0 send=0 rows=7 errors=0: rows ? ?",
                "app alice calls=1 total=0 mean=0 max=0 wait=0 database=0 send=0 rows=0 errors=1: fail ?",
            ],
            GetFullLines(world)
        );
        world.AssertClean();
    }

    [Fact]
    public async Task Statements_are_ranked_without_their_wait_for_a_server()
    {
        await using var world = World.Start(Settings);
        var (worker, one, two) = (world.Login(), world.Login(), world.Login());
        worker.SendQuery("sleep 900");
        world.Run();
        one.SendQuery("pid");
        two.SendQuery("pid");
        world.AdvanceSeconds(1);

        Assert.Equal(
            [
                "app alice calls=1 total=900 mean=900 max=900 wait=0 database=900 send=0 rows=0 errors=0: sleep ?",
                "app alice calls=2 total=1800 mean=900 max=900 wait=1800 database=0 send=0 rows=0 errors=0: pid",
            ],
            GetFullLines(world)
        );
        world.AssertClean();
    }

    /// <summary>pgjdbc sends BEGIN and the first statement as one request.</summary>
    [Fact]
    public async Task A_transaction_that_begins_in_the_same_request_does_not_hide_its_first_statement()
    {
        await using var world = World.Start(Settings);
        var client = world.Login();
        client.Send(output =>
        {
            WriteParseBindExecute(output, "begin");
            WriteParseBindExecute(output, "sleep 500");
            FrontendMessages.WriteSync(output);
        });
        world.AdvanceSeconds(1);
        client.Execute("commit");

        Assert.Equal(["1 500 sleep ?", "1 0 commit"], GetShortLines(world));
        world.AssertClean();
    }

    /// <summary>Npgsql sends BEGIN as a query of its own, together with the first statement.</summary>
    [Fact]
    public async Task Pipelined_requests_are_counted_one_by_one()
    {
        await using var world = World.Start(Settings);
        var client = world.Login();
        client.Send(output =>
        {
            FrontendMessages.WriteQuery(output, "begin");
            WriteParseBindExecute(output, "sleep 500");
            FrontendMessages.WriteSync(output);
            FrontendMessages.WriteQuery(output, "sleep 300");
            FrontendMessages.WriteQuery(output, "commit");
        });
        world.AdvanceSeconds(1);

        Assert.Equal(["2 800 sleep ?", "1 0 begin", "1 0 commit"], GetShortLines(world));
        world.AssertClean();
    }

    [Theory]
    [InlineData("transaction")]
    [InlineData("session")]
    public async Task A_Bind_of_a_named_statement_is_counted_under_its_SQL(string mode)
    {
        await using var world = World.Start($"{Settings}\npool_mode = {mode}");
        var client = world.Login();
        client.Send(output =>
        {
            FrontendMessages.WriteParse(output, "mine", "sleep $1");
            FrontendMessages.WriteSync(output);
        });
        world.Run();
        foreach (var milliseconds in (string[])["100", "200"])
        {
            client.Send(output =>
            {
                WriteBindExecute(output, "mine", milliseconds);
                FrontendMessages.WriteSync(output);
            });
            world.AdvanceSeconds(1);
        }

        client.Send(output =>
        {
            WriteBindExecute(output, "mine", "300");
            WriteBindExecute(output, "mine", "400");
            FrontendMessages.WriteSync(output);
        });
        world.AdvanceSeconds(1);

        Assert.Equal(["1 700 sleep ?; ...", "2 300 sleep ?"], GetShortLines(world));
        world.AssertClean();
    }

    /// <summary>PHP's PDO prepares each statement under a new name.</summary>
    [Fact]
    public async Task A_session_pooling_client_may_use_any_number_of_statement_names()
    {
        await using var world = World.Start($"{Settings}\npool_mode = session");
        var client = world.Login();
        for (var i = 0; i < 2 * FingerprintsByName.MaxNames; i++)
        {
            client.Send(output =>
            {
                FrontendMessages.WriteParse(output, $"pdo_{i}", "echo $1");
                FrontendMessages.WriteSync(output);
                WriteBindExecute(output, $"pdo_{i}", "x");
                FrontendMessages.WriteSync(output);
            });
            world.Run();
        }

        client.Terminate();
        world.Run();
        Assert.Equal([$"{2 * FingerprintsByName.MaxNames} 0 echo ?"], GetShortLines(world));
        world.AssertClean();
    }

    [Fact]
    public async Task A_statement_whose_client_gives_up_is_listed_with_the_time_until_then()
    {
        await using var world = World.Start($"{Settings}\nlog_slow_statements = 1");
        var client = world.Login();
        client.SendQuery("sleep 60000");
        world.AdvanceSeconds(5);
        client.Abort();
        world.Run();

        Assert.StartsWith(
            "app alice calls=1 total=5000 ",
            Assert.Single(GetFullLines(world)),
            StringComparison.Ordinal
        );
        Assert.Contains(" errors=1: sleep ?", Assert.Single(GetFullLines(world)), StringComparison.Ordinal);
        Assert.Equal(1, world.Log.Count("slow statement: 5000 ms"));
        world.AssertClean();
    }

    [Fact]
    public async Task After_an_hour_a_call_is_forgotten()
    {
        await using var world = World.Start(Settings);
        world.Login().Execute("echo 1");
        world.AdvanceSeconds(54 * 60);
        Assert.Equal(["1 0 echo ?"], GetShortLines(world));
        world.AdvanceSeconds(6 * 60);

        Assert.Empty(GetShortLines(world));
        world.AssertClean();
    }

    [Fact]
    public async Task The_cheapest_statements_are_evicted_into_the_others_row()
    {
        const int fingerprintCount = QueryStatsTable.MaxEntries * 2;
        await using var world = World.Start(Settings);
        var client = world.Login();
        client.SendQuery("sleep 5000");
        world.AdvanceSeconds(6);
        for (var i = 0; i < fingerprintCount; i++)
            client.Execute($"echo t{i}");
        var lines = GetShortLines(world);

        Assert.InRange(lines.Length, 2, QueryStatsTable.MaxEntries + 1);
        Assert.Equal("1 5000 sleep ?", lines[0]);
        Assert.EndsWith("(others)", lines[^1], StringComparison.Ordinal);
        Assert.Equal(
            fingerprintCount + 1,
            lines.Sum(line => int.Parse(line.Split(' ')[0], CultureInfo.InvariantCulture))
        );
        world.AssertClean();
    }

    /// <summary>Data may look like a message with a query, and its values must not be listed.</summary>
    [Theory]
    [InlineData("copy in")]
    [InlineData("copy in fail 1")]
    public async Task Split_COPY_data_is_never_mistaken_for_a_statement(string copySql)
    {
        await using var world = World.Start(Settings);
        var client = world.Login();
        client.SendQuery(copySql);
        world.Run();
        byte[] query = [(byte)'Q', 0, 0, 0, 12, .. "secret1\0"u8];
        client.SendBytes([(byte)'d', 0, 0, 0, 5, 0]);
        world.Run();
        var header = new byte[4];
        BinaryPrimitives.WriteInt32BigEndian(header, 4 + (3 * query.Length));
        client.SendBytes([(byte)'d']);
        world.Run();
        client.SendBytes(header);
        for (var i = 0; i < 3; i++)
        {
            world.Run();
            client.SendBytes(query);
        }

        world.Run();
        client.SendBytes([(byte)'c', 0, 0, 0, 4]);
        world.Run();
        client.ReadResponse();
        client.Execute("echo 1");

        Assert.Equal(
            [$"1 {copySql.Replace('1', '?')}", "1 echo ?"],
            GetShortLines(world, includesTimes: false).Order()
        );
        world.AssertClean();
    }

    [Fact]
    public async Task The_console_reports_that_the_list_is_switched_off()
    {
        await using var world = World.Start("admin_users = alice");
        var client = world.Login();
        client.Execute("echo 1");
        var console = world.Login("alice", "pgbouncer");
        Assert.Equal(
            "track_statements is off, so no statements are tracked",
            Assert.Single(console.Execute("SHOW STATEMENTS").Notices)
        );
        console.Execute("SET track_statements = 1");
        client.Execute("echo 2");

        Assert.Equal(["1 0 echo ?"], GetShortLines(world));
        world.AssertClean();
    }

    private static void WriteParseBindExecute(System.Buffers.IBufferWriter<byte> output, string sql)
    {
        FrontendMessages.WriteParse(output, "", sql);
        WriteBindExecute(output, "");
    }

    private static void WriteBindExecute(System.Buffers.IBufferWriter<byte> output, string name, params string[] values)
    {
        FrontendMessages.WriteBind(output, "", name, [], [.. values.Select(Encoding.UTF8.GetBytes)], []);
        FrontendMessages.WriteExecute(output, ""u8);
    }

    private static string[] GetFullLines(World world) =>
        [
            .. QueryStatementRows(world)
                .Select(row =>
                    $"{row[0]} {row[1]} calls={row[2]} total={row[3]} mean={row[4]} max={row[5]} wait={row[6]} "
                    + $"database={row[7]} send={row[8]} rows={row[9]} errors={row[10]}: {row[11]}"
                ),
        ];

    /// <summary>Formats each row as calls, total time and statement.</summary>
    private static string[] GetShortLines(World world, bool includesTimes = true) =>
        [.. QueryStatementRows(world).Select(row => $"{row[2]} {(includesTimes ? $"{row[3]} " : "")}{row[11]}")];

    private static IEnumerable<string[]> QueryStatementRows(World world)
    {
        var console = world.Login("alice", "pgbouncer");
        var rows = console.Execute("SHOW STATEMENTS").Rows;
        console.Terminate();
        return rows.Chunk(12);
    }
}
