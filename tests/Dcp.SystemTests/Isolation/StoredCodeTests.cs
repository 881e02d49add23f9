using Dcp.SystemTests.Support;
using Dcp.SystemTests.Wire;

namespace Dcp.SystemTests.Isolation;

/// <summary>Code in the database gives each client the results that a connection of its own would.</summary>
/// <remarks>It has its own server, because one test's many locks delay the end of every pin on it.</remarks>
public sealed class StoredCodeTests(PostgresFixture postgres) : IClassFixture<PostgresFixture>
{
    private const string ShowTenant = "select coalesce(current_setting('app.tenant', true), '')";

    private const string NotesSql =
        "create table notes(tenant text, note text); insert into notes values ('a', 'of a'), ('b', 'of b'); "
        + "grant select on notes to public; alter table notes enable row level security; "
        + "create function note() returns text language plpgsql as 'begin return (select note from notes); end'";

    private const string RunSql =
        "create function run(sql text) returns void language plpgsql as 'begin execute sql; end'";

    [Theory]
    [InlineData("language sql immutable as $$select current_setting('app.tenant')$$")]
    [InlineData("language sql immutable return current_setting('app.tenant', true)")]
    [InlineData("language plpgsql immutable as $$begin return helper(); end$$")]
    [InlineData("language plpgsql immutable as $$begin return (select tenant from chosen); end$$")]
    [InlineData("language sql immutable as $$select setting('app.tenant')$$")]
    public Task A_cached_plan_does_not_keep_another_client_s_tenant(string definition) =>
        AssertLikeDirectAsync(
            $"""
            admin: {NotesSql}; {RunSql}
            admin: create function helper() returns text stable language sql as $$select current_setting('app.tenant')$$
            admin: create view chosen as select current_setting('app.tenant') as tenant; grant select on chosen to public
            admin: create function setting(text) returns text immutable language internal as 'show_config_by_name'
            admin: create function tenant() returns text {definition}; create policy own on notes using (tenant = tenant())
            a logs in with -c app.tenant=a
            b logs in with -c app.tenant=b
            a: select note()
            b: select note()
            a: select note()»
            c: begin; set local app.tenant = 'b'; select note(); commit
            d: begin; set local app.tenant = 'a'; select run('select no' || 'te()'); commit
            b: select note()
            """
        );

    [Fact]
    public Task A_cached_plan_does_not_keep_the_tenant_of_a_function_that_was_just_created() =>
        AssertLikeDirectAsync(
            $"""
            admin: {NotesSql}
            a logs in with -c app.tenant=a
            b logs in with -c app.tenant=b
            root: create function tenant() returns text language sql immutable as $$select current_setting('app.tenant')$$
            root: create policy own on notes using (tenant = tenant())
            a: select note()
            b: select note()
            """
        );

    [Theory]
    [InlineData("as 'select current_user::text'")]
    [InlineData("return current_user")]
    public Task A_cached_plan_does_not_keep_another_client_s_role(string body) =>
        AssertLikeDirectAsync(
            $"""
            admin: create role $db_a; create role $db_b; grant $db_a, $db_b to {Users.Trust}
            admin: create function me() returns text language sql immutable {body}
            admin: create function who() returns text language plpgsql as 'begin return me(); end'
            a: set role $db_a
            b: set role $db_b
            a: select who()
            b: select who()
            """
        );

    [Theory]
    [InlineData("timezone", "Asia/Tokyo", "extract(epoch from '2020-01-01 00:00'::timestamptz)")]
    [InlineData("timezone", "Asia/Tokyo", "extract(epoch from timestamptz 'January 8, 1999')")]
    [InlineData("timezone", "Asia/Tokyo", "extract(epoch from '20200101'::timestamptz)")]
    [InlineData("timezone", "Asia/Tokyo", "to_timestamp(0) > '1970-01-01'")]
    [InlineData("timezone", "Asia/Tokyo", "timetz '12:00'")]
    [InlineData("timezone", "Asia/Tokyo", "noon()")]
    [InlineData("timezone", "Asia/Tokyo", "extract(epoch from inlined())")]
    [InlineData("datestyle", "DMY", "extract(month from date '01/02/2020')")]
    public Task A_cached_plan_does_not_keep_another_client_s_reading_of_a_time(
        string name,
        string value,
        string expression
    ) =>
        AssertLikeDirectAsync(
            $"""
            admin: create function noon() returns text language sql immutable as 'select to_timestamp(0)::text'
            admin: create function inlined() returns timestamptz language sql stable as $$select timestamptz '2020-01-01'$$
            admin: create function f() returns text language plpgsql as $$begin return {expression}; end$$
            a logs in with -c {name}={value}
            a: select f()
            b: select f()
            c: set {name} = '{value}'
            c: select f()»
            d: begin; set local {name} = '{value}'; select f(); commit
            b: select f()
            d: begin; set local {name} = '{value}'; select f(); commit
            e: set {name} = '{value}'; select f(); reset {name}
            b: select f()
            """
        );

    /// <summary>The random number is computed when the call is planned, because it is labeled IMMUTABLE.</summary>
    [Fact]
    public async Task Clients_in_one_time_zone_keep_their_plans()
    {
        var database = await CreateDatabaseAsync(
            "create function planned(int) returns float8 immutable language sql as 'select random()'; "
                + "create function f() returns text language plpgsql as "
                + "$$begin return planned(1) || (now() > '2020-01-01')::text; end$$"
        );
        await using var pooler = await StartAsync();
        var options = KeyValuePair.Create("options", "-c timezone=Asia/Tokyo");
        using var anna = await RawClient.LogInAsync(pooler.Port, database, Users.Trust, options);
        using var ben = await RawClient.LogInAsync(pooler.Port, database, Users.Trust, options);

        await Eventually.TrueAsync(async () =>
            (await anna.QueryAsync("select f()")).SequenceEqual(await ben.QueryAsync("select f()"))
        );
    }

    [Theory]
    [InlineData("scratch%rowtype")]
    [InlineData("pg_temp.\"scratch\" % ROWTYPE")]
    public Task A_cached_plan_does_not_keep_the_row_type_of_another_client_s_temporary_table(string type) =>
        AssertLikeDirectAsync(
            $"""
            admin: set check_function_bodies = off
            admin: create function f() returns text language plpgsql as 'declare r {type}; begin select * into r from scratch; return r::text; end'
            a: create temp table scratch on commit drop as select 1; select f()
            b: create temp table scratch on commit drop as select 'x'::text, 2; select f()
            """
        );

    /// <summary>No analysis can tell that this function reads the session.</summary>
    [Fact]
    public Task A_reset_between_clients_discards_plans() =>
        Scenario.AssertLikeDirectAsync(
            postgres.Server,
            """
            admin: create function noon(int) returns text language sql immutable as 'select to_timestamp($1)::text'
            admin: create function at() returns text language plpgsql as 'begin return noon(0); end'
            a logs in with -c timezone=Asia/Tokyo
            b logs in with -c timezone=Europe/Oslo
            a: select at()
            b: select at()
            """,
            entryOptions: "server_clean_always=1"
        );

    [Theory]
    [InlineData("r t%rowtype; begin select * into r from t; return r.v")]
    [InlineData("r t; begin select * into r from t; return r.v")]
    [InlineData("x t.v%type; begin select v into x from t; return x")]
    [InlineData("x kind; begin select v::text into x from t; return x")]
    public async Task A_type_that_differs_between_schemas_costs_no_login(string body)
    {
        var database = await CreateDatabaseAsync(
            "create table t(v int); insert into t values (1); create domain kind as int; "
                + "create schema b create table t(v text); create type b.kind as enum ('x'); "
                + $"grant select on t to public; create function f() returns text language plpgsql as 'declare {body}; end'"
        );
        await using var pooler = await StartAsync();
        using var client = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        var backend = await client.QueryAsync("select pg_backend_pid()");

        foreach (var change in (string[])[$"role {Users.Trust}", "search_path = public, b", $"role {Users.Trust}"])
        {
            await client.QueryAsync($"begin; set local {change}");
            Assert.Equal(backend, await client.QueryAsync("select pg_backend_pid() where f() = '1'"));
            await client.QueryAsync("commit");
        }
    }

    [Theory]
    [InlineData(
        "create function f(id text) returns text begin atomic select set_config('app.tenant', id, false); end",
        "select f('42')"
    )]
    [InlineData("create function f(id text) returns text return set_config('app.tenant', id, false)", "select f('42')")]
    [InlineData("create view v as select set_config('app.tenant', '42', false); grant all on v to public", "table v")]
    [InlineData(
        "create table t(a text default set_config('app.tenant', '42', false)); grant all on t to public",
        "insert into t default values"
    )]
    [InlineData(
        "create function f(id text) returns void language plpgsql as $$begin execute 'SET app.tenant = ''' || id || ''''; end$$",
        "select f('42')"
    )]
    [InlineData(
        "create function f(id text) returns void language plpgsql as $$begin execute 'select set_config(''app.tenant'', ' || id || '::text, false)'; end$$",
        "select f('42')"
    )]
    [InlineData(
        "create function f(l bool) returns void language plpgsql as $$declare s text; begin if l then s := 'LOCAL'; end if; execute format('SET %s app.tenant = %L', s, 42); end$$",
        "select f(false)"
    )]
    [InlineData(RunSql, "select run('set app.tenant = 42')")]
    [InlineData(
        RunSql + "; create function f() returns void language sql as $$select run('set app.tenant = 42')$$",
        "select f()"
    )]
    [InlineData(
        RunSql + "; create view v as select current_setting('app.tenant')",
        "select run(reverse('24 = tnanet.ppa tes'))"
    )]
    public Task A_setting_that_code_makes_follows_its_client(string definition, string call) =>
        AssertLikeDirectAsync(
            $"""
            admin: {definition}
            a: {call}
            b: {ShowTenant}
            a: {ShowTenant}
            b: {ShowTenant}
            """
        );

    /// <summary>With one server, the other client runs only after the pinned one has left.</summary>
    [Theory]
    [InlineData("returns text return set_config(name, id, false)")]
    [InlineData("returns void language plpgsql as $$begin execute format('SET %s = %L', name, id); end$$")]
    [InlineData("returns void language plpgsql as $$begin execute 'set ' || name || ' to ' || id; end$$")]
    [InlineData("returns text language sql as 'select set_user_uuid(name, id, false)'")]
    public Task A_setting_with_a_computed_name_is_neither_lost_nor_leaked(string definition) =>
        AssertLikeDirectAsync(
            $"""
            admin: create function set_user_uuid(text, text, bool) returns text stable language internal as 'set_config_by_name'
            admin: create function f(name text, id text) {definition}
            a: select f('app.tenant', '42')
            a: {ShowTenant}
            a disconnects
            b: {ShowTenant}
            admin: create function g(name text, id text) {definition}
            c: select g('app.other', '43')
            c: show app.other
            """
        );

    [Theory]
    [InlineData("", false)]
    [InlineData("on delete restrict", false)]
    [InlineData("on delete cascade", true)]
    [InlineData("on update set null", true)]
    [InlineData("on delete set default", true)]
    public async Task A_foreign_key_reaches_a_trigger_only_if_its_action_writes(string action, bool isCostly)
    {
        var database = await CreateDatabaseAsync(
            $"create table parent(id int primary key); create table child(id int references parent {action}); "
                + "create function f() returns trigger language plpgsql as 'begin execute tg_argv[0]; end'; "
                + "create trigger f after update or delete on child for each row execute function f()"
        );
        await using var pooler = await StartAsync();
        using var client = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);

        await client.QueryAsync("delete from parent");
        await client.QueryAsync("select 1");

        var causes = (await pooler.ConsoleAsync("SHOW STATE_CAUSES")).Output;
        Assert.Equal(isCostly, causes.Contains("writes to parent", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_names_of_a_departed_client_do_not_affect_others()
    {
        var names = Enumerable.Range(0, 250).Select(number => $"set old.n{number} = 1");
        await AssertLikeDirectAsync(
            $"""
            admin: {RunSql}
            old: {string.Join(';', names)}
            old: show old.n249
            old disconnects
            a: set app.tenant = 'a'
            b: set app.other = 'b'; select run('select 1')
            a: select run('select 1')
            b: show app.other
            a: show app.tenant
            """,
            ("pinned_overflow", 0),
            ("query_wait_timeout", 20)
        );
    }

    [Fact]
    public async Task An_error_handler_that_does_not_run_keeps_its_server_and_one_that_runs_leaves_nothing()
    {
        var database = await CreateDatabaseAsync(
            """
            create extension dblink; create table orders(id int);
            create function checked() returns trigger language plpgsql as $$begin perform 1 / new.id; return new;
            exception when others then
                perform dblink_connect('errors', format('host=127.0.0.1 port=%s user=%s dbname=%s',
                    inet_server_port(), current_user, current_database()));
                perform dblink_connect(format('host=127.0.0.1 port=%s user=%s dbname=%s',
                    inet_server_port(), current_user, current_database()));
                return new;
            end$$;
            create trigger checked before insert on orders for each row execute function checked()
            """
        );
        await using var pooler = await StartAsync();
        using var client = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        var backend = await client.QueryAsync("select pg_backend_pid()");

        foreach (var id in (int[])[1, 1, 0, 0, 1])
            Assert.Equal(
                backend,
                await client.QueryAsync($"insert into orders values ({id}) returning pg_backend_pid()")
            );

        Assert.Equal(["t"], await client.QueryAsync("select dblink_get_connections() is null"));
        Assert.StartsWith(
            "error 08003",
            (await client.QueryAsync("select dblink_disconnect()"))[0],
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Among_many_locks_a_client_keeps_its_own_and_others_get_its_server()
    {
        const string OwnLockSql =
            "select count(*) from pg_locks where objid = 7 and classid = 0 and pid = pg_backend_pid()";
        var database = await CreateDatabaseAsync(RunSql);
        await using var holder = await postgres.ConnectAsync(database, Users.Admin);
        await holder.ExecuteAsync("select count(pg_advisory_lock(1, n)) from generate_series(1, 2500) n");
        await using var pooler = await StartAsync();
        using var client = await RawClient.LogInAsync(pooler.Port, database, Users.Trust);
        using var other = await RawClient.LogInAsync(pooler.Port, database, Users.Trust);
        for (var i = 0; i < 3; i++)
            await client.QueryAsync("select run('select 1')");

        Assert.Equal(["0"], await other.QueryAsync(OwnLockSql));
        await client.QueryAsync("select run(reverse(')7(kcol_yrosivda_gp tceles'))");
        var otherResponse = other.QueryAsync(OwnLockSql);
        await Eventually.MatchAsync(
            () => pooler.ConsoleAsync("SHOW CLIENTS"),
            result => result.Output.Contains("waiting", StringComparison.Ordinal)
        );
        Assert.Equal(["1"], await client.QueryAsync(OwnLockSql));
        Assert.Equal(["t"], await client.QueryAsync("select pg_advisory_unlock(7)"));
        Assert.Equal(["0"], await otherResponse);
    }

    [Fact]
    public async Task A_setting_that_a_parameter_names_follows_its_client()
    {
        var database = await CreateDatabaseAsync(RunSql);
        await using var pooler = await StartAsync();
        using var client = await RawClient.LogInAsync(pooler.Port, database, Users.Trust);
        using var other = await RawClient.LogInAsync(pooler.Port, database, Users.Trust);
        await client.QueryAsync(
            Request.Create(
                "",
                1,
                [Send.Parse("", "select run($1)"), Send.Bind("", "set app.tenant = 42"), Send.Execute, Send.Sync]
            )
        );

        Assert.Equal([""], await other.QueryAsync(ShowTenant));
        Assert.Equal(["42"], await client.QueryAsync(ShowTenant));
    }

    [Fact]
    public async Task The_check_names_an_immutable_function_that_reads_a_setting()
    {
        var database = await CreateDatabaseAsync(
            """
            create function honest() returns text stable language sql as $$select current_setting('app.tenant')$$;
            create function tenant() returns text immutable language sql as 'select honest()';
            create function twice(int) returns int immutable language sql as 'select $1 * 2'
            """
        );
        var config = PoolerConfig.For(postgres.Server);
        config.Databases.Clear();
        config.Databases["app"] = $"host=127.0.0.1 port={postgres.Port} dbname={database} user={Users.Trust}";

        var result = await CheckRun.RunAsync(config);

        var line = Assert.Single($"{result.Output}\n{result.Error}".Split('\n'), line =>
            line.Contains("IMMUTABLE", StringComparison.Ordinal)
        );
        Assert.Contains("function \"tenant\"", line, StringComparison.Ordinal);
    }

    private Task AssertLikeDirectAsync(string script, params (string, object)[] settings) =>
        Scenario.AssertLikeDirectAsync(postgres.Server, script, settings: settings);

    private Task<PoolerProcess> StartAsync() =>
        DcpProcess.StartAsync(PoolerConfig.For(postgres.Server, ("default_pool_size", 1), ("pinned_overflow", 0)));

    private async Task<string> CreateDatabaseAsync(string sql)
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var admin = await postgres.ConnectAsync(database, Users.Admin);
        await admin.ExecuteAsync(sql);
        return database;
    }
}
