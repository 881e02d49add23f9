using System.Buffers;
using System.Globalization;
using Dcp.SystemTests.Wire;

namespace Dcp.SystemTests.Isolation;

/// <summary>
/// The forms in which a statement can be sent: messages, transactions, neighbours in the same text or packet, and
/// pieces.
/// </summary>
internal static class Telling
{
    /// <summary><c>set_config</c> in every PostgreSQL.</summary>
    private const int SetConfig = 2078;

    private static readonly Request s_begin = Request.Query("begin");
    private static readonly Request s_commit = Request.Query("commit");
    private static readonly Request s_rollback = Request.Query("rollback");
    private static readonly Request s_failure = Request.Query("select 1 / 0");

    /// <summary>
    /// Rules for reading texts, each with a statement that hides its neighbours from a reader with other rules.
    /// </summary>
    private static readonly (string? Rules, string Decoy)[] s_dialects =
    [
        (null, @"select '\'"),
        (null, @"select E'\''"),
        (null, "select $a$ $$ ' $a$"),
        (null, "select 1 as \"'\""),
        (null, "select 1 as a$b$"),
        (null, "select E'a'\n'\\''"),
        ("set standard_conforming_strings = off", @"select '\''"),
        ("set client_encoding = 'LATIN1'", "select 'é' as é"),
        // In SJIS, the last byte of this letter and the backslash are one character.
        ("set client_encoding = 'SJIS'", @"select E'Á\'"),
    ];

    /// <summary>Statements that drivers and their pools repeat, and that a pooler may answer itself.</summary>
    private static readonly string[] s_habits =
    [
        "DISCARD ALL",
        "RESET ALL",
        "SELECT pg_advisory_unlock_all(); CLOSE ALL; UNLISTEN *; RESET ALL;",
        "SET SESSION AUTHORIZATION DEFAULT;RESET ALL;CLOSE ALL;UNLISTEN *;SELECT pg_advisory_unlock_all();DISCARD SEQUENCES;DISCARD TEMP",
        "DEALLOCATE ALL",
        "RESET ROLE",
        "SET work_mem = '5MB'",
        "SET work_mem TO DEFAULT",
        "SET TIME ZONE 'utc'",
        "SET TIME ZONE LOCAL",
        "SET datestyle = 'iso'",
        "SET datestyle = 'ymd'",
        "SET datestyle = 'german'",
        "SET search_path = \"$user\", Elsewhere, public",
        "SET app.user_id = 8; SET application_name = 'driver'",
        "RESET app.user_id",
        "SET session_replication_role = replica",
        "SET SESSION CHARACTERISTICS AS TRANSACTION ISOLATION LEVEL REPEATABLE READ",
    ];

    /// <summary>Requests that are sent one after the other.</summary>
    /// <param name="statements">The last one leaves something, and the others prepare it.</param>
    /// <param name="isPostgres">The database has PostgreSQL's settings and encodings, which drivers' habits
    /// use.</param>
    public static IReadOnlyList<Request> Any(
        Random random,
        Way way,
        Leaving leaving,
        string[] statements,
        bool isPostgres = true
    )
    {
        var (rules, decoy) = s_dialects[isPostgres ? random.Next(s_dialects.Length) : 0];
        // In a failed transaction, dcp answers the Bind of a statement that code has deallocated with 25P02, not 26000.
        var mostRuns = leaving.Sql == "deallocate all" && way != Way.Plain ? 1 : 3;
        var alone =
            way.Message == WayMessage.FunctionCall ? Call(leaving)
            : way.Binds ? Bound(random, leaving)
            : statements.Length > 1 ? Several(random, statements)
            : Statement(random, statements[0], decoy, way.Message == WayMessage.CopyData, mostRuns);
        Request[] all = random.Next(20) switch
        {
            0 or 1 or 2 or 3 => [s_begin, alone, s_commit],
            4 => [s_begin, alone, s_rollback],
            5 => [s_begin, Request.Query("savepoint here"), alone, Request.Query("rollback to here"), s_commit],
            6 or 7 => [s_begin, alone, s_commit, s_failure],
            8 => [s_begin, alone, s_failure, s_commit],
            9 => [s_begin, Request.Query("savepoint here"), alone, Request.Query("release here"), s_commit],
            10 => [s_begin, alone, Request.Query("commit and chain"), s_rollback],
            11 =>
            [
                s_begin,
                alone,
                Request.Query("savepoint here"),
                s_failure,
                Request.Query("rollback to here"),
                s_commit,
            ],
            12 => [s_begin, alone, Request.Query("set local statement_timeout = 99999"), s_commit],
            _ => [alone],
        };
        if (rules is not null)
            all = [Request.Query(rules), .. all];
        if (isPostgres && random.Next(3) == 0)
            all = [.. all, .. Enumerable.Range(0, random.Next(1, 4)).Select(_ => Habit(random))];
        return random.Next(6) switch
        {
            0 => [Request.Pipeline(all)],
            1 => [Request.Pipeline([Request.Query("select 2"), .. all, Request.Query("select 3")])],
            2 =>
            [
                .. all.Select(request =>
                    request with
                    {
                        Cuts =
                        [
                            .. Enumerable.Range(0, random.Next(1, 5)).Select(_ => random.Next(request.Bytes.Length)),
                        ],
                    }
                ),
            ],
            _ => all,
        };
    }

    /// <summary>One message and nothing around it.</summary>
    /// <param name="i">The number of the way's objects.</param>
    public static Request Simply(Way way, Leaving leaving, int i)
    {
        var statements = way.Statements(leaving, i);
        var sql = statements[^1];
        return way.Message switch
        {
            WayMessage.FunctionCall => Call(leaving),
            WayMessage.CopyData => Request.Of(sql, 1, Say.Query(sql), Say.CopyData("1\n"), Say.CopyDone),
            _ => Request.Pipeline(statements.Select(Request.Query)),
        };
    }

    private static Request Call(Leaving leaving) =>
        Request.Of(
            $"function call message: set_config({leaving.Setting}, {leaving.Value}, false)",
            1,
            Say.FunctionCall(SetConfig, leaving.Setting!, leaving.Value, "f")
        );

    private static Request Habit(Random random)
    {
        var sql = s_habits[random.Next(s_habits.Length)];
        return random.Next(3) == 0 ? Batch(sql) : Request.Query(sql);
    }

    private static Request Batch(params string[] statements) =>
        Request.Of(
            $"one batch: {Spelling.Shorten(string.Join(" | ", statements))}",
            1,
            [.. statements.SelectMany(sql => new[] { Say.Parse("", sql), Say.Bind(""), Say.Execute }), Say.Sync]
        );

    private static Request Several(Random random, string[] statements) =>
        random.Next(3) switch
        {
            0 => Batch(statements),
            1 => Request.Pipeline(statements.Select(Query)),
            _ => Query(string.Join("; ", statements)),
        };

    private static Request Query(string sql) => Request.Query(sql) with { Story = Spelling.Shorten(sql) };

    private static Request Bound(Random random, Leaving leaving)
    {
        var name = random.Next(2) == 0 ? "" : "bound";
        var isLocal = random.Next(3) == 0 ? "on" : "f";
        return Request.Of(
            $"statement \"{name}\" with parameters: set_config({leaving.Setting}, {leaving.Value}, {isLocal})",
            1,
            Say.Parse(name, "select set_config($1, $2, $3)"),
            Say.Bind(name, leaving.Setting!, leaving.Value, isLocal),
            Say.Execute,
            Say.Sync
        );
    }

    private static Request Statement(Random random, string sql, string decoy, bool copies, int mostRuns)
    {
        Action<IBufferWriter<byte>>[] data = copies ? [Say.CopyData("1\n"), Say.CopyDone] : [];
        var story = Spelling.Shorten(sql);
        switch (random.Next(18))
        {
            case 0 or 1:
                return Request.Of(
                    $"unnamed statement: {story}",
                    1,
                    [Say.Parse("", sql), Say.Bind(""), Say.Execute, .. data, Say.Sync]
                );
            case 2:
                return Request.Of(
                    $"unnamed statement, described: {story}",
                    1,
                    [Say.Parse("", sql), Say.Describe(""), Say.Bind(""), Say.Execute, .. data, Say.Sync]
                );
            case 3 or 4:
                var name = $"mine{random.Next(100).ToString(CultureInfo.InvariantCulture)}";
                var runs = random.Next(1, mostRuns + 1);
                Action<IBufferWriter<byte>>[] run = [Say.Bind(name), Say.Execute, .. data, Say.Sync];
                return Request.Of(
                    $"prepared statement, run {runs} times: {story}",
                    runs + 1,
                    [Say.Parse(name, sql), Say.Sync, .. Enumerable.Repeat(run, runs).SelectMany(one => one)]
                );
            case 5:
                return Text($"select 4; {sql}; select 5");
            case 6:
                return Text($"{sql}; select 1 / 0");
            case 7 when !copies:
                return Text($"begin; {sql}; commit; select 1 / 0");
            case 8 or 9 or 10:
                return Text($"{decoy}; {sql}; {decoy}");
            case 11 when !copies:
                return Batch("select 4", sql, "select 5");
            case 12 when !copies:
                return Batch(sql, "select 1 / 0");
            default:
                return Text(sql);
        }

        Request Text(string text) => Request.Of(Spelling.Shorten(text), 1, [Say.Query(text), .. data]);
    }
}
