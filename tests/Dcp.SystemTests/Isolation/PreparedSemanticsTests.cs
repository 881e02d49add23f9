using System.Buffers;
using Dcp.SystemTests.Support;
using Dcp.SystemTests.Wire;

namespace Dcp.SystemTests.Isolation;

/// <summary>
/// Clients that share one server get the same responses from their prepared statements as on direct connections.
/// </summary>
/// <remarks>
/// Each line of a script is a request of client a, b or c, or of x, which bypasses the pooler. A request is a query, or
/// a batch of steps with | between them: "parse NAME SQL", "describe NAME", "run NAME VALUES", or SQL for the unnamed
/// statement. Requests with » between them are sent together. The line "move" removes the server's statements, as if
/// the clients had moved to another server.
/// </remarks>
public sealed class PreparedSemanticsTests(TwoServerFixture twoServerPooler) : IClassFixture<TwoServerFixture>
{
    private const string SchemaSql = """
        drop schema if exists one, two cascade; create schema one; create schema two;
        create table one.t(k int); insert into one.t values (1);
        create table two.t(k text, more text); insert into two.t values ('1', 'two');
        create table basket(k int); insert into basket values (1);
        create table mark(at timestamptz, k int unique deferrable initially deferred);
        create function f(numeric) returns text language sql as $$ select 'numeric' $$;
        create function enter(text, text) returns text language sql as $$ select set_config($1, $2, true) $$;
        create function forget() returns void language plpgsql as $$ begin deallocate all; end $$
        """;

    private const string MidnightSql = "select extract(epoch from timestamptz '2024-03-01 00:00')";
    private const string CreateOverloadSql = "create function f(int) returns text language sql as $$ select 'int' $$";

    private static readonly Dictionary<string, string> s_scripts = new()
    {
        ["an overload through the pooler"] = $"""
            a: parse s select f(1) | run s
            c: {CreateOverloadSql}
            b: parse s select f(1) | run s
            a: parse again select f(1) | run again
            """,
        ["an overload that bypasses the pooler"] = $"""
            a: parse s select f(1) | run s
            x: {CreateOverloadSql}
            b: parse s select f(1)
            b: run s
            """,
        ["a table earlier in the search_path"] = """
            x: drop table one.t; create table public.t(k int)
            a: set search_path to one, public
            a: parse s select k from t | run s
            x: create table one.t as select 7 k
            b: set search_path to one, public
            b: parse s select k from t | run s
            """,
        ["a new column that bypasses the pooler"] = """
            a: parse s select * from basket | run s
            x: alter table basket add note text
            b: begin
            b: parse s select * from basket
            b: run s
            b: commit
            c: parse s select * from basket | describe s | run s | run s
            a: run s
            a: describe s
            b: run s
            """,
        ["a new column for a client that never describes"] = """
            a: parse s select * from basket | run s
            x: alter table basket drop k, add note text
            move
            a: run s
            """,
        ["a parameter keeps its type"] = """
            a: parse s select 'found' from basket where k = $1 | run s 1
            x: alter table basket alter k type bigint
            b: parse s select 'found' from basket where k = $1 | run s 5000000000
            a: run s 1
            a: run s 5000000000
            move
            a: describe s | run s 1
            b: run s 5000000000
            """,
        ["a change that is rolled back"] = """
            a: parse s select * from basket | run s
            b: begin
            b: do $$ begin execute 'alter table basket ' || lower('add note text'); end $$
            b: parse s select * from basket | run s
            b: rollback
            a: run s
            b: run s
            """,
        ["a temporary table before the Parse"] = """
            a: parse s select * from basket | run s
            b: create temp table basket(k int, note text); insert into basket values (2, 'mine')
            b: parse s select * from basket | run s
            b: drop table basket
            a: run s
            b: run s
            """,
        ["the first temporary table after the Parse"] = """
            c: create temp table other(k int); drop table other
            a: parse s select * from basket | run s
            a: create temp table basket as select 2 k
            a: run s
            a: drop table basket
            a: run s
            """,
        ["the second temporary table after the Parse"] = """
            a: create temp table other(k int)
            a: parse s select * from basket | run s
            a: create temp table basket as select 2 k
            a: parse again select * from basket | run again | run s
            a: discard temp
            """,
        ["a temporary table of a DO block"] = """
            c: create temp table other(k int); drop table other
            a: parse s select * from basket | run s
            a: begin
            a: do $$ begin create temp table basket on commit drop as select 2 k; end $$ | run s
            a: commit
            a: run s
            """,
        ["another search_path after the Parse"] = """
            a: set search_path to one
            a: parse s select * from t | run s
            a: set search_path to two
            move
            a: run s
            a: set search_path to one
            a: run s
            """,
        ["a new search_path applies the new time zone"] = $"""
            a: set timezone to 'UTC'
            a: parse s {MidnightSql}
            b: set timezone to 'UTC'
            b: parse s {MidnightSql}
            a: set timezone to 'Asia/Tokyo'; set search_path to one
            a: run s
            a: set timezone to 'UTC'; set search_path to default
            b: run s
            """,
        ["another client's time zone after a change of the table"] = $"""
            a: parse s {MidnightSql} from basket
            b: parse s {MidnightSql} from basket
            a: set timezone to 'Asia/Tokyo'
            a: run s
            x: alter table basket add note text
            a: run s
            b: run s
            """,
        ["a time zone in the same batch"] = $"""
            a: parse s {MidnightSql}
            move
            a: set timezone to 'Asia/Tokyo' | run s | {MidnightSql}
            b: set timezone to 'Asia/Tokyo' | parse s {MidnightSql}
            b: reset timezone
            move
            b: run s
            a: run s
            """,
        ["a time zone in the same pipeline"] = $"""
            a: parse s {MidnightSql}
            a: set timezone to 'Asia/Tokyo' » run s
            b: parse s {MidnightSql}
            move
            b: set timezone to 'Asia/Tokyo' » run s » {MidnightSql}
            c: parse s {MidnightSql}
            move
            c: set timezone to 'Europe/Paris' » run s » {MidnightSql}
            """,
        ["a name of both SQL and the protocol"] = """
            a: prepare s as select 1
            a: parse s select 2 | run s
            a: execute s
            b: parse s select 3
            b: prepare s as select 4
            b: run s
            c: select 5
            a: execute s
            """,
        ["the unnamed statement in a failed transaction"] = """
            a: begin; select 1 / 0
            a: parse  select 1
            a: run  | select 2
            a: rollback
            """,
        ["an error under the earlier time zone"] = $"""
            a: parse s {MidnightSql} from basket
            a: set timezone to 'Asia/Tokyo'
            x: alter table basket rename to gone
            a: begin; savepoint before
            a: run s
            a: rollback to before
            a: {MidnightSql}
            a: commit
            """,
        ["EXECUTE under another time zone"] = $"""
            a: parse s {MidnightSql}
            a: set timezone to 'Asia/Tokyo'
            a: execute s
            a: {MidnightSql}
            """,
        ["a time zone that is rolled back"] = $"""
            a: begin; savepoint before; set local timezone to 'Asia/Tokyo'; rollback to before
            a: parse s {MidnightSql} | run s
            a: commit
            b: set timezone to 'Asia/Tokyo'
            b: parse s {MidnightSql} | run s
            a: run s
            """,
    };

    public static TheoryData<string> Scripts => [.. s_scripts.Keys];

    [Theory]
    [MemberData(nameof(Scripts))]
    public Task A_prepared_statement_behaves_as_on_a_direct_connection(string name) => CompareAsync(s_scripts[name]);

    [Theory]
    [InlineData("at = 'now'")]
    [InlineData("at = timestamptz ' NOW '")]
    [InlineData("at = any($${now}$$)")]
    [InlineData(@"at = E'n\x6fw'")]
    [InlineData("at = lower('[now,)'::tstzrange)")]
    public Task A_now_literal_keeps_the_time_of_each_client_s_Parse(string condition) =>
        CompareAsync(
            $"""
            a: insert into mark values (now(), 1) | parse s select k from mark where {condition}
            b: insert into mark values (now(), 2) | parse s select k from mark where {condition}
            a: run s
            b: run s
            """
        );

    [Theory]
    [InlineData("set local search_path to {0}")]
    [InlineData("set local schema '{0}'")]
    [InlineData("select set_config('search_path', '{0}', true)")]
    [InlineData("select set_config('search_path', '{0}', true) | select 1")]
    [InlineData("SELECT pg_catalog.set_config('Search_Path', lower('{0}'), 1 = 1) FROM basket")]
    [InlineData("select enter('search_path', '{0}')")]
    [InlineData("do $$ begin set local search_path to {0}; end $$")]
    [InlineData("update pg_settings set setting = '{0}' where name = 'search_path'")]
    public Task Each_client_sees_the_table_in_its_local_search_path(string setSql) =>
        CompareAsync(
            string.Join(
                '\n',
                from turn in Enumerable.Range(0, 2)
                from client in (string[])["a", "b"]
                select $"""
                {client}: begin
                {client}: {string.Format(null, setSql, client == "a" ? "one" : "two")}
                {client}: parse s{turn} select * from t where k = $1 | run s{turn} 1 | run s0 1
                {client}: rollback
                """
            )
        );

    [Theory]
    [InlineData("timezone", "Asia/Tokyo", MidnightSql)]
    [InlineData("timezone_abbreviations", "Australia", "select extract(epoch from timestamptz '2024-03-01 00:00 EST')")]
    [InlineData("datestyle", "dmy", "select extract(month from date '5/6/2024')")]
    [InlineData("intervalstyle", "sql_standard", "select extract(epoch from interval '-1 2:00')")]
    [InlineData("standard_conforming_strings", "off", @"select length('a\tb')")]
    [InlineData("client_encoding", "latin1", "select length('ä')")]
    [InlineData("transform_null_equals", "on", "select null = null")]
    [InlineData("array_nulls", "off", "select ('{null}'::text[])[1] is null")]
    public Task A_statement_keeps_the_settings_of_its_Parse(string name, string value, string sql) =>
        CompareAsync(
            $"""
            a: parse s {sql}
            a: set {name} to '{value}'
            b: begin
            b: select set_config('{name}', '{value}', true)
            b: parse s {sql}
            b: commit
            a: run s | {sql}
            b: run s | {sql}
            move
            b: begin
            b: run s | {sql}
            b: commit
            a: run s
            a: show {name}
            c: parse s {sql} | run s
            """
        );

    [Theory]
    [InlineData("insert into mark values (null, 1), (null, 1); deallocate all")]
    [InlineData("select 1 / 0; deallocate all")]
    [InlineData("do $$ begin deallocate all; end $$")]
    [InlineData("do $$ begin execute 'deallocate all'; raise 'failed'; end $$")]
    [InlineData("do $$ begin execute lower('DEALLOCATE ALL'); end $$")]
    [InlineData("select forget()")]
    [InlineData("select forget() | select 1 / 0")]
    public Task A_DEALLOCATE_without_a_command_tag_keeps_other_clients_statements(string sql) =>
        CompareAsync(
            $"""
            a: parse s select 1 | parse other select 2
            b: {sql}
            a: run s
            a: run other
            """
        );

    private static Request ParseRequest(string line) =>
        line.Split(" | ") is var steps && steps is [_] && line.Split(' ')[0] is not ("parse" or "describe" or "run")
            ? Request.Query(line)
            : Request.Create(line, 1, [.. steps.SelectMany(ParseStep), Send.Sync]);

    private static Action<IBufferWriter<byte>>[] ParseStep(string step) =>
        step.Split(' ') switch
        {
            ["parse", var name, .. var sql] => [Send.Parse(name, string.Join(' ', sql))],
            ["describe", var name] => [Send.Describe(name)],
            ["run", var name, .. var values] => [Send.Bind(name, values), Send.Execute],
            _ => [Send.Parse("", step), Send.Bind(""), Send.Execute],
        };

    private async Task CompareAsync(string script)
    {
        var directTranscript = await RunScenarioAsync(twoServerPooler.Postgres.Port, script);
        Assert.DoesNotContain("error 42601", directTranscript, StringComparison.Ordinal);
        var pooledTranscript = await RunScenarioAsync(twoServerPooler.Port, script);
        Assert.True(
            directTranscript == pooledTranscript,
            $"directly:\n{directTranscript}\nthrough the pooler:\n{pooledTranscript}"
        );
    }

    private async Task<string> RunScenarioAsync(int port, string script)
    {
        var database = await twoServerPooler.ResetDatabaseAsync();
        using var a = await RawClient.LogInAsync(port, database, Users.Admin);
        using var b = await RawClient.LogInAsync(port, database, Users.Admin);
        using var c = await RawClient.LogInAsync(port, database, Users.Admin);
        using var x = await RawClient.LogInAsync(twoServerPooler.Postgres.Port, database, Users.Admin);
        using var helperClient = await RawClient.LogInAsync(port, database, Users.Admin);
        using var serverHolder = await RawClient.LogInAsync(port, database, Users.Admin);
        Assert.Empty(await helperClient.QueryAsync(SchemaSql));
        await twoServerPooler.RefreshAsync();
        await serverHolder.QueryAsync("begin");

        Dictionary<char, RawClient> clients = new()
        {
            ['a'] = a,
            ['b'] = b,
            ['c'] = c,
            ['x'] = x,
        };
        List<string> responses = [];
        foreach (var line in script.Split('\n'))
        {
            var response = await (
                line == "move"
                    ? helperClient.QueryAsync("deallocate all")
                    : clients[line[0]].QueryAsync(Request.Pipeline(line[3..].Split(" » ").Select(ParseRequest)))
            );
            responses.Add($"{line} -> {string.Join(", ", response)}");
        }

        await serverHolder.QueryAsync("commit");
        return string.Join('\n', responses);
    }
}
