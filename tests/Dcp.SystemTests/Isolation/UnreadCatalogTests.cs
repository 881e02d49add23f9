using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Isolation;

/// <summary>Clients that arrive before dcp has read the catalog are served, and keep their state.</summary>
public sealed class UnreadCatalogTests(PostgresFixture postgres) : IClassFixture<PostgresFixture>
{
    [Theory]
    [InlineData("begin; reindex table pg_depend")]
    [InlineData("do $$begin for n in 1..3100 loop execute format('create type t%s as enum ()', n); end loop; end$$")]
    public async Task A_function_s_setting_stays_with_its_client(string obstacleSql)
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var admin = await postgres.ConnectAsync(database, Users.Admin);
        await admin.ExecuteAsync(
            "create function enter(id text) returns text language sql "
                + "as $$select set_config('app.tenant', id, false)$$"
        );
        await admin.ExecuteAsync(obstacleSql);
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("default_pool_size", 4))
        );

        await Task.WhenAll(Enumerable.Range(0, 32).Select(VisitAsync));

        async Task VisitAsync(int id)
        {
            using var client = await RawClient.LogInAsync(pooler.Port, database, Users.Trust);
            await client.QueryAsync($"select enter('{id}')");
            for (var i = 0; i < 3; i++)
                Assert.Equal([$"{id}"], await client.QueryAsync("select current_setting('app.tenant', true)"));
        }
    }

    [Theory]
    [InlineData("create table notes (tenant text default current_setting('app.tenant', true))", "pg_proc")]
    [InlineData("create view notes as select current_setting('app.tenant')", "pg_proc, pg_attrdef")]
    [InlineData("create table notes (tenant text check (tenant = current_setting('app.tenant')))", "pg_proc")]
    [InlineData(
        "create table notes (tenant text); create policy own on notes using (tenant = nullif(current_setting('app.tenant', true), ''))",
        "pg_proc"
    )]
    public Task A_hidden_function_keeps_a_setting_that_a_readable_object_names(string createSql, string hiddenTables) =>
        Scenario.AssertLikeDirectAsync(
            postgres.Server,
            $"""
            admin: create function enter(id text) returns text language sql as $$select set_config('app.tenant', id, false)$$
            admin: {createSql}; revoke select on {hiddenTables} from public
            a: select enter('a')
            b: select enter('b')
            a: show app.tenant
            b: show app.tenant
            c: select coalesce(current_setting('app.tenant', true), '')
            """
        );

    [Theory]
    [InlineData("a: select load()")]
    [InlineData("a: set role $db; set session_replication_role = replica")]
    [InlineData("a: set role $db; set session_replication_role = origin")]
    public Task A_privileged_setting_disconnects_no_client(string change) =>
        Scenario.AssertLikeDirectAsync(
            postgres.Server,
            $"""
            admin: create role $db; create role $db_gate noinherit in role $db role {Users.Trust}
            admin: grant set on parameter session_replication_role to $db
            admin: create function load() returns void language sql security definer as 'set session_replication_role = replica'
            admin: begin; lock pg_catalog.pg_extension
            {change}
            a: show session_replication_role
            b: begin; show session_replication_role
            a: show session_replication_role
            b: commit
            """,
            poolSize: 2
        );
}
