using System.Buffers;
using System.Globalization;
using Dcp.SystemTests.Wire;

namespace Dcp.SystemTests.Isolation;

/// <summary>
/// The forms in which a statement can be sent: messages, transactions, other statements in the same query or packet,
/// and split packets.
/// </summary>
internal static class SendMode
{
    /// <summary>The OID of <c>set_config</c>, which is the same in every PostgreSQL.</summary>
    private const int SetConfigOid = 2078;

    private static readonly Request s_begin = Request.Query("begin");
    private static readonly Request s_commit = Request.Query("commit");
    private static readonly Request s_rollback = Request.Query("rollback");
    private static readonly Request s_failingQuery = Request.Query("select 1 / 0");

    /// <summary>
    /// Settings that change how SQL is lexed, each with a statement that hides its neighbours from a lexer with other
    /// rules.
    /// </summary>
    private static readonly (string? SetupSql, string Decoy)[] s_dialects =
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
    private static readonly string[] s_driverResets =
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
    /// <param name="statements">The last statement leaves the state, and the others prepare for it.</param>
    /// <param name="isPostgres">The database has PostgreSQL's settings and encodings, which drivers' habits
    /// use.</param>
    public static IReadOnlyList<Request> CreateRandom(
        Random random,
        LeakVector vector,
        StateKind kind,
        string[] statements,
        bool isPostgres = true
    )
    {
        var (setupSql, decoy) = s_dialects[isPostgres ? random.Next(s_dialects.Length) : 0];
        // In a failed transaction, dcp answers the Bind of a statement that code has deallocated with 25P02, not 26000.
        var maxRuns = kind.Sql == "deallocate all" && vector != LeakVector.Plain ? 1 : 3;
        var mainRequest =
            vector.Carrier == CarrierMessage.FunctionCall ? CreateFunctionCall(kind)
            : vector.UsesBindParameters ? CreateBoundSetConfig(random, kind)
            : statements.Length > 1 ? CreateMultiStatement(random, statements)
            : CreateStatement(random, statements[0], decoy, vector.Carrier == CarrierMessage.CopyData, maxRuns);
        Request[] requests = random.Next(20) switch
        {
            0 or 1 or 2 or 3 => [s_begin, mainRequest, s_commit],
            4 => [s_begin, mainRequest, s_rollback],
            5 => [s_begin, Request.Query("savepoint here"), mainRequest, Request.Query("rollback to here"), s_commit],
            6 or 7 => [s_begin, mainRequest, s_commit, s_failingQuery],
            8 => [s_begin, mainRequest, s_failingQuery, s_commit],
            9 => [s_begin, Request.Query("savepoint here"), mainRequest, Request.Query("release here"), s_commit],
            10 => [s_begin, mainRequest, Request.Query("commit and chain"), s_rollback],
            11 =>
            [
                s_begin,
                mainRequest,
                Request.Query("savepoint here"),
                s_failingQuery,
                Request.Query("rollback to here"),
                s_commit,
            ],
            12 => [s_begin, mainRequest, Request.Query("set local statement_timeout = 99999"), s_commit],
            _ => [mainRequest],
        };
        if (setupSql is not null)
            requests = [Request.Query(setupSql), .. requests];
        if (isPostgres && random.Next(3) == 0)
            requests = [.. requests, .. Enumerable.Range(0, random.Next(1, 4)).Select(_ => CreateDriverReset(random))];
        return random.Next(6) switch
        {
            0 => [Request.Pipeline(requests)],
            1 => [Request.Pipeline([Request.Query("select 2"), .. requests, Request.Query("select 3")])],
            2 =>
            [
                .. requests.Select(request =>
                    request with
                    {
                        SplitPoints =
                        [
                            .. Enumerable.Range(0, random.Next(1, 5)).Select(_ => random.Next(request.Bytes.Length)),
                        ],
                    }
                ),
            ],
            _ => requests,
        };
    }

    /// <summary>Creates the plainest request for a vector, without a transaction or other statements.</summary>
    /// <param name="kindIndex">The state kind's index, which selects the schema objects.</param>
    public static Request CreateSimple(LeakVector vector, StateKind kind, int kindIndex)
    {
        var statements = vector.CreateStatements(kind, kindIndex);
        var sql = statements[^1];
        return vector.Carrier switch
        {
            CarrierMessage.FunctionCall => CreateFunctionCall(kind),
            CarrierMessage.CopyData => Request.Create(sql, 1, Send.Query(sql), Send.CopyData("1\n"), Send.CopyDone),
            _ => Request.Pipeline(statements.Select(Request.Query)),
        };
    }

    private static Request CreateFunctionCall(StateKind kind) =>
        Request.Create(
            $"function call message: set_config({kind.SettingName}, {kind.Value}, false)",
            1,
            Send.FunctionCall(SetConfigOid, kind.SettingName!, kind.Value, "f")
        );

    private static Request CreateDriverReset(Random random)
    {
        var sql = s_driverResets[random.Next(s_driverResets.Length)];
        return random.Next(3) == 0 ? CreateBatch(sql) : Request.Query(sql);
    }

    private static Request CreateBatch(params string[] statements) =>
        Request.Create(
            $"one batch: {SqlSpelling.Shorten(string.Join(" | ", statements))}",
            1,
            [.. statements.SelectMany(sql => new[] { Send.Parse("", sql), Send.Bind(""), Send.Execute }), Send.Sync]
        );

    private static Request CreateMultiStatement(Random random, string[] statements) =>
        random.Next(3) switch
        {
            0 => CreateBatch(statements),
            1 => Request.Pipeline(statements.Select(Query)),
            _ => Query(string.Join("; ", statements)),
        };

    private static Request Query(string sql) => Request.Query(sql) with { Description = SqlSpelling.Shorten(sql) };

    private static Request CreateBoundSetConfig(Random random, StateKind kind)
    {
        var name = random.Next(2) == 0 ? "" : "bound";
        var isLocal = random.Next(3) == 0 ? "on" : "f";
        return Request.Create(
            $"statement \"{name}\" with parameters: set_config({kind.SettingName}, {kind.Value}, {isLocal})",
            1,
            Send.Parse(name, "select set_config($1, $2, $3)"),
            Send.Bind(name, kind.SettingName!, kind.Value, isLocal),
            Send.Execute,
            Send.Sync
        );
    }

    private static Request CreateStatement(Random random, string sql, string decoy, bool hasCopyData, int maxRuns)
    {
        Action<IBufferWriter<byte>>[] copyMessages = hasCopyData ? [Send.CopyData("1\n"), Send.CopyDone] : [];
        var description = SqlSpelling.Shorten(sql);
        switch (random.Next(18))
        {
            case 0 or 1:
                return Request.Create(
                    $"unnamed statement: {description}",
                    1,
                    [Send.Parse("", sql), Send.Bind(""), Send.Execute, .. copyMessages, Send.Sync]
                );
            case 2:
                return Request.Create(
                    $"unnamed statement, described: {description}",
                    1,
                    [Send.Parse("", sql), Send.Describe(""), Send.Bind(""), Send.Execute, .. copyMessages, Send.Sync]
                );
            case 3 or 4:
                var name = $"mine{random.Next(100).ToString(CultureInfo.InvariantCulture)}";
                var runCount = random.Next(1, maxRuns + 1);
                Action<IBufferWriter<byte>>[] executeMessages =
                [
                    Send.Bind(name),
                    Send.Execute,
                    .. copyMessages,
                    Send.Sync,
                ];
                return Request.Create(
                    $"prepared statement, run {runCount} times: {description}",
                    runCount + 1,
                    [
                        Send.Parse(name, sql),
                        Send.Sync,
                        .. Enumerable.Repeat(executeMessages, runCount).SelectMany(messages => messages),
                    ]
                );
            case 5:
                return CreateTextQuery($"select 4; {sql}; select 5");
            case 6:
                return CreateTextQuery($"{sql}; select 1 / 0");
            case 7 when !hasCopyData:
                return CreateTextQuery($"begin; {sql}; commit; select 1 / 0");
            case 8 or 9 or 10:
                return CreateTextQuery($"{decoy}; {sql}; {decoy}");
            case 11 when !hasCopyData:
                return CreateBatch("select 4", sql, "select 5");
            case 12 when !hasCopyData:
                return CreateBatch(sql, "select 1 / 0");
            default:
                return CreateTextQuery(sql);
        }

        Request CreateTextQuery(string text) =>
            Request.Create(SqlSpelling.Shorten(text), 1, [Send.Query(text), .. copyMessages]);
    }
}
