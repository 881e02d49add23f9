using Dcp.SystemTests.Support;
using Dcp.SystemTests.Wire;

namespace Dcp.SystemTests.Isolation;

/// <summary>
/// A driver prepares a statement and reads its columns once. If the columns change, it must get the database's error,
/// after which it prepares the statement again: otherwise it would read the new rows as wrong data. Moving to another
/// server must not hide that error.
/// </summary>
public sealed class AlteredTableTests(TwoServerFixture twoServerPooler) : IClassFixture<TwoServerFixture>
{
    private const string StatementName = "mine";

    public static TheoryData<string, string, string> Changes =>
        new()
        {
            {
                "create table t(price int, stock int default 7); insert into t values (42)",
                "select * from t",
                "alter table t drop price, add price int default 99"
            },
            {
                "create table t(price int, stock int default 7); insert into t values (42)",
                "select * from t",
                "alter table t add note text"
            },
            {
                "create table t(price int, stock int default 7); insert into t values (42)",
                "select * from t",
                "alter table t alter price type real"
            },
            {
                "create table t(price int); insert into t values (42)",
                "select price from t",
                "alter table t alter price type text"
            },
            {
                "create table t(price int); insert into t values (42)",
                "select * from t",
                "drop table t; create table t(name text); insert into t values ('new')"
            },
            {
                "create table t(price int); insert into t values (42)",
                "update t set price = 1 returning *",
                "alter table t add note text"
            },
            {
                "create view v as select 1 as one",
                "select * from v",
                "create or replace view v as select 1 as one, 2 as two"
            },
            {
                "create view v as select 1 as one",
                "select * from v",
                "drop view v; create view v as select 'text' as one"
            },
            {
                "create function f() returns int language sql as 'select 1'",
                "select f()",
                "drop function f(); create function f() returns text language sql as $$ select 'one' $$"
            },
            {
                "create function f() returns table(a int) language sql as 'select 1'",
                "select * from f()",
                "drop function f(); create function f() returns table(a int, b int) language sql as 'select 1, 2'"
            },
            {
                "create type mood as enum ('sad'); create table t(m mood); insert into t values ('sad')",
                "select m from t",
                "alter table t alter m type text; drop type mood; create type mood as enum ('sad', 'glad'); alter table t alter m type mood using m::mood"
            },
            {
                "create type pair as (a int); create function f() returns pair language sql as 'select row(1)::pair'",
                "select * from f()",
                "drop function f(); alter type pair add attribute b int; create function f() returns pair language sql as 'select row(1, 2)::pair'"
            },
        };

    [Theory]
    [MemberData(nameof(Changes))]
    public async Task A_prepared_statement_whose_columns_have_changed_is_rejected(
        string setupSql,
        string query,
        string changeSql
    )
    {
        var expected = await RunScenarioAsync(
            twoServerPooler.Postgres.Port,
            setupSql,
            query,
            changeSql,
            bypassesPooler: false
        );
        Assert.StartsWith("error 0A000", expected[0], StringComparison.Ordinal);

        // The change comes from another client of the pooler, or from a direct connection that the pooler does not see.
        Assert.Equal(
            expected,
            await RunScenarioAsync(twoServerPooler.Port, setupSql, query, changeSql, bypassesPooler: false)
        );
        Assert.Equal(
            expected,
            await RunScenarioAsync(twoServerPooler.Port, setupSql, query, changeSql, bypassesPooler: true)
        );
    }

    /// <summary>
    /// Returns the client's responses when it runs its statement after the change, and after it has prepared it again.
    /// </summary>
    private async Task<List<string>> RunScenarioAsync(
        int port,
        string setupSql,
        string query,
        string changeSql,
        bool bypassesPooler
    )
    {
        var database = await twoServerPooler.ResetDatabaseAsync();
        using var client = await RawClient.LogInAsync(port, database, Users.Trust);
        using var otherClient = await RawClient.LogInAsync(port, database, Users.Trust);
        using var ddlClient = await RawClient.LogInAsync(
            bypassesPooler ? twoServerPooler.Postgres.Port : port,
            database,
            Users.Trust
        );
        Assert.Empty(await client.QueryAsync(setupSql));
        var prepareRequest = Request.Create(
            "prepare",
            1,
            Send.Parse(StatementName, query),
            Send.Describe(StatementName),
            Send.Sync
        );
        var executeRequest = Request.Create("run", 1, Send.Bind(StatementName), Send.Execute, Send.Sync);
        Assert.Empty(await client.QueryAsync(prepareRequest));
        Assert.Single(await client.QueryAsync(executeRequest));

        Assert.Empty(await ddlClient.QueryAsync(changeSql));
        // Occupies the client's previous server, so that the client gets the other one.
        await otherClient.QueryAsync("begin");
        await otherClient.QueryAsync("select 1");

        return
        [
            .. await client.QueryAsync(executeRequest),
            .. await client.QueryAsync(executeRequest),
            .. await client.QueryAsync(Request.Create("close", 1, Send.Close(StatementName), Send.Sync)),
            .. await client.QueryAsync(prepareRequest),
            .. await client.QueryAsync(executeRequest),
        ];
    }
}
