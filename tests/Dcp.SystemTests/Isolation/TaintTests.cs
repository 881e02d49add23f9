using Dcp.SystemTests.Support;
using Dcp.SystemTests.Wire;

namespace Dcp.SystemTests.Isolation;

/// <summary>What a backend cannot forget reaches no client for which it makes a difference.</summary>
public sealed class TaintTests(PostgresFixture postgres)
{
    private const string FunctionsSql =
        "create function who() returns text language plpgsql as "
        + "$$begin return coalesce(current_setting('app.who', true), 'job'); end$$;"
        + "create function enter(name text) returns void language plpgsql as "
        + "$$begin perform set_config('app.who', name, true); end$$";

    [Theory]
    [InlineData("a: set app.who = 'a'")]
    [InlineData("a: begin; set local app.who = 'a'; commit")]
    [InlineData("a: begin\na: set local lock_timeout = 50\na: set local app.who = 'a'\na: select who()\na: commit")]
    [InlineData("a: begin » select set_config('app.who', 'a', true) » select who() » commit")]
    [InlineData("a: begin\na: select enter('a')\na: select who()\na: commit")]
    [InlineData("a: do $$begin set local app.who = 'a'; end$$")]
    [InlineData("a logs in with -c app.who=a")]
    public Task A_setting_that_only_another_client_has_set_is_NULL(string lines) =>
        AssertLikeDirectAsync(
            $"""
            admin: {FunctionsSql}
            {lines}
            b: select who()
            {lines.Replace("a: ", "c: ", StringComparison.Ordinal).Replace(
                "a logs",
                "c logs",
                StringComparison.Ordinal
            )}
            d: begin isolation level repeatable read
            d: set local statement_timeout = '7s'
            d: select who(), current_setting('statement_timeout'), current_setting('transaction_isolation')
            d: commit
            a: select who()
            e: select who(); set app.who = 'e'
            """
        );

    [Theory]
    [InlineData("transaction", "set app.who = 'a'", "select current_setting('app.who', true) is null")]
    [InlineData("session", "set app.who = 'a'", "select current_setting('app.who', true) is null")]
    [InlineData("transaction", "select set_config('app.' || 'who', 'a', true)", "select who()")]
    [InlineData("session", "select enter('a')", "select who()")]
    public Task The_next_client_finds_NULL_in_either_pool_mode(string mode, string setSql, string testSql) =>
        AssertLikeDirectAsync(
            $"""
            admin: {FunctionsSql}
            a: {setSql}
            a disconnects
            b: {testSql}
            """,
            mode
        );

    [Theory]
    [InlineData("nullif(current_setting('app.who', true), '')", 1)]
    [InlineData("coalesce(current_setting('app.who', true), '')", 1)]
    [InlineData("coalesce(current_setting('app.who', true), 'job')", 2)]
    [InlineData("nullif(current_setting('app.who', true), 'job')", 2)]
    public async Task Only_code_that_tells_NULL_from_an_empty_value_costs_a_login(string expression, int serverCount)
    {
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("default_pool_size", 1))
        );
        foreach (
            var sql in (string[])
                [
                    $"create view who as select {expression}",
                    $"create function who() returns text language plpgsql as $$begin return {expression}; end$$",
                ]
        )
        {
            var database = $"taints_{Guid.NewGuid():N}";
            await postgres.Server.CreateDatabaseAsync(database);
            using var admin = await RawClient.LogInAsync(postgres.Server.Port, database, Users.Admin);
            await admin.QueryAsync(sql);
            using var web = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
            using var job = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);

            var first = await web.QueryAsync("set app.who = 'web'; select pg_backend_pid()");
            var second = await job.QueryAsync("select pg_backend_pid()");

            Assert.Equal(serverCount, first.Union(second).Count());
        }
    }

    [Theory]
    [InlineData(
        "price int, discount int",
        "item items%rowtype; begin select * into item from items; return item.price"
    )]
    [InlineData("price int, discount int", "item items; begin select * into item from items; return item.price")]
    [InlineData("discount int, price numeric", "p items.price%type; begin select price into p from items; return p")]
    public Task Each_tenant_gets_its_own_row_type_in_a_shared_function(string columns, string body) =>
        AssertLikeDirectAsync(
            $"""
            admin: create schema one; create table one.items (discount int, price int); create schema two; create table two.items ({columns})
            admin: insert into one.items (price, discount) values (100, 5); insert into two.items (price, discount) values (99.5, 7)
            admin: grant usage on schema one, two to public; grant select on one.items, two.items to public
            admin: set search_path = one; create function public.price() returns text language plpgsql as $$declare {body}; end$$
            a: set search_path = one, public
            a: select price()
            b: begin
            b: set local search_path = two, public
            b: select price()
            b: commit
            a: select price()
            c: set search_path = two, public; select price()
            """
        );

    [Theory]
    [InlineData("b: set local timezone = 'Etc/GMT-9'; select new_year()")]
    [InlineData("b: begin » set local timezone = 'Etc/GMT-9' » select new_year() » commit")]
    [InlineData("b: begin\nb: set local timezone = 'Etc/GMT-9'\nb: select new_year()\nb: commit")]
    public Task A_date_literal_is_read_with_the_time_zone_that_its_transaction_has_set(string lines) =>
        AssertLikeDirectAsync(
            $"""
            admin: create function new_year() returns float language plpgsql as $$begin return extract(epoch from timestamptz '2027-01-01'); end$$
            a: select new_year()
            {lines}
            a: select new_year()
            """
        );

    [Theory]
    [InlineData("b: set app.tenant = 'b'")]
    [InlineData("b: begin\nb: set local app.tenant = 'b'")]
    public Task A_domain_does_not_keep_another_tenant_from_an_IMMUTABLE_function(string lines) =>
        AssertLikeDirectAsync(
            $"""
            admin: create function tenant() returns text immutable language plpgsql as $$begin return current_setting('app.tenant'); end$$
            admin: create domain own as text check (value = tenant()); create table notes (tenant own); grant all on notes to public
            a: set app.tenant = 'a'
            a: insert into notes values ('a')
            {lines}
            b: insert into notes values ('b')
            b: insert into notes values ('a')
            b: commit
            a: insert into notes values ('a')
            """
        );

    [Fact]
    public Task A_transaction_keeps_the_snapshot_of_its_set_config() =>
        AssertLikeDirectAsync(
            $"""
            admin: {FunctionsSql}; create table jobs (id int); grant all on jobs to public
            a: set app.who = 'a'
            b: begin isolation level repeatable read
            b: select set_config('app.other', '1', true)
            admin: insert into jobs values (1)
            b: select count(*), who() from jobs
            """
        );

    [Theory]
    [InlineData("connection limit 1", "job")]
    [InlineData("nologin", "not permitted to log in")]
    public async Task A_client_that_no_server_fits_does_not_wait_for_logins_that_fail(string option, string answer)
    {
        await using var server = await PostgresServer.StartAsync();
        using var admin = await RawClient.LogInAsync(server.Port, "app", Users.Admin);
        await admin.QueryAsync(FunctionsSql);
        await using var pooler = await DcpProcess.StartAsync(PoolerConfig.For(server, ("default_pool_size", 5)));
        using var web = await RawClient.LogInAsync(pooler.Port, "app", Users.Trust);
        using var job = await RawClient.LogInAsync(pooler.Port, "app", Users.Trust);
        await web.QueryAsync("set app.who = 'web'; select who()");

        await admin.QueryAsync($"alter role {Users.Trust} {option}");

        Assert.Contains(answer, (await job.QueryAsync("select who()"))[0], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_moved_transaction_fails_at_the_queue_timeout_and_its_client_stays(bool isExtended)
    {
        var database = await postgres.CreateDatabaseAsync();
        using var admin = await RawClient.LogInAsync(postgres.Port, database, Users.Admin);
        await admin.QueryAsync(FunctionsSql);
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("default_pool_size", 1), ("queue_timeout", 3))
        );
        using var web = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        using var job = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        await web.QueryAsync("set app.who = 'web'; select who()");
        await job.QueryAsync("begin");
        await web.SendAsync(Request.Query("begin; select who()"));
        await Eventually.TrueAsync(async () =>
            (await pooler.ConsoleAsync("SHOW CLIENTS")).Output.Contains("|waiting|", StringComparison.Ordinal)
        );

        var response = await job.QueryAsync(
            isExtended
                ? Request.Create("", 1, Send.Parse("", "select who()"), Send.Bind(""), Send.Execute, Send.Sync)
                : Request.Query("select who()")
        );

        Assert.StartsWith("error 57014", response[0], StringComparison.Ordinal);
        Assert.True(job.IsInTransaction);
        Assert.StartsWith("error 25P02", (await job.QueryAsync("select 1"))[0], StringComparison.Ordinal);
        await job.QueryAsync("rollback");
        Assert.False(job.IsInTransaction);
        await web.ReceiveAsync(1);
        await web.QueryAsync("commit");
        Assert.Equal(["job"], await job.QueryAsync("select who()"));
    }

    [Fact]
    public async Task Code_that_only_sets_the_role_costs_no_login()
    {
        var database = await postgres.CreateDatabaseAsync();
        using var admin = await RawClient.LogInAsync(postgres.Port, database, Users.Admin);
        await admin.QueryAsync(
            """
            create table orders (id int); create schema audit; create table audit.orders (id int, at date);
            create function total() returns int language plpgsql as 'declare o orders%rowtype; begin return 1; end';
            create function enter() returns int language plpgsql as 'begin set local role none; return 1; end'
            """
        );
        await using var pooler = await DcpProcess.StartAsync(PoolerConfig.For(postgres.Server));
        using var client = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        HashSet<string> pids = [];
        for (var i = 0; i < 5; i++)
        {
            await client.QueryAsync("begin; select enter()");
            pids.UnionWith(await client.QueryAsync("select pg_backend_pid() * total()"));
            await client.QueryAsync("commit");
        }

        Assert.Single(pids);
    }

    [Fact]
    public async Task Sessions_share_a_server_until_one_may_have_compiled_a_row_type()
    {
        var database = await postgres.CreateDatabaseAsync();
        using var admin = await RawClient.LogInAsync(postgres.Port, database, Users.Admin);
        await admin.QueryAsync(
            """
            create table orders as select 1 as id, 2 as price; create schema audit; create table audit.orders as select 3 as price, 4 as id;
            create function price() returns int language plpgsql as 'declare o orders%rowtype; begin select * into o from orders; return o.price; end'
            """
        );
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("pool_mode", "session"), ("default_pool_size", 1))
        );
        var pid = await VisitAsync("select pg_backend_pid()");

        Assert.Equal(pid, await VisitAsync("select pg_backend_pid()"));
        Assert.Equal(["2"], await VisitAsync("select price()"));
        Assert.Equal(["3"], await VisitAsync("set search_path = audit; select public.price()"));

        async Task<List<string>> VisitAsync(string sql)
        {
            using var client = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
            await client.QueryAsync("select 1");
            return await client.QueryAsync(sql);
        }
    }

    [Theory]
    [InlineData("select")]
    [InlineData("alter table late.t alter x type int")]
    public async Task A_row_type_that_a_new_tenant_has_compiled_unnoticed_ends_with_the_next_check(string laterSql)
    {
        var database = await postgres.CreateDatabaseAsync();
        using var admin = await RawClient.LogInAsync(postgres.Port, database, Users.Admin);
        await admin.QueryAsync(
            $"""
            {CreateTenant("whole", "int")}{CreateTenant("exact", "numeric")}set check_function_bodies = off;
            create function half() returns text language plpgsql as 'declare v t.x%type; begin select x into v from t; return v / 2; end'
            """
        );
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("default_pool_size", 1))
        );
        using var oldTenant = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        using var newTenant = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        await newTenant.QueryAsync("set search_path = late, public");
        await admin.QueryAsync(CreateTenant("late", "float8"));
        Assert.Equal(["0.5"], await newTenant.QueryAsync("select half()"));
        await admin.QueryAsync(laterSql);

        Assert.Equal(0, (await pooler.ConsoleAsync("REFRESH")).ExitCode);
        await oldTenant.QueryAsync("set search_path = whole, public");

        Assert.Equal(["0"], await oldTenant.QueryAsync("select half()"));

        // A tenant that has not run anything costs the others no server.
        var backend = await oldTenant.QueryAsync("select pg_backend_pid()");
        await admin.QueryAsync(CreateTenant("unused", "real"));
        Assert.Equal(0, (await pooler.ConsoleAsync("REFRESH")).ExitCode);
        Assert.Equal(backend, await oldTenant.QueryAsync("select pg_backend_pid()"));

        static string CreateTenant(string name, string type) =>
            $"create schema {name}; create table {name}.t as select 1::{type} x;";
    }

    private Task AssertLikeDirectAsync(string script, string mode = "transaction") =>
        Scenario.AssertLikeDirectAsync(postgres.Server, script, poolSize: 1, entryOptions: "", ("pool_mode", mode));
}
