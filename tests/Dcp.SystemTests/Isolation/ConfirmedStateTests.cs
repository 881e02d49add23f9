using Dcp.SystemTests.Support;
using Dcp.SystemTests.Versions;
using Dcp.SystemTests.Wire;

namespace Dcp.SystemTests.Isolation;

/// <summary>dcp records only what the database has confirmed, and restores only what the client has chosen.</summary>
public sealed class ConfirmedStateTests(PostgresFixture postgres, PostgresVersions versions)
{
    private const string TenantSql = "select current_setting('app.tenant')";

    private const string CreateFunctionsStep =
        "admin: create function run(q text) returns void language plpgsql as $$begin execute q; end$$;"
        + "create function set_tenant(t text) returns void language plpgsql as $$begin perform set_config('app.tenant', t, false); end$$;"
        + "create function reset_tenant() returns void language plpgsql as $$begin reset app.tenant; end$$;"
        + "create function reset_all() returns void language plpgsql as $$begin reset all; end$$";

    public static MatrixTheoryData<string, string, string> ClearingCases =>
        new(
            ["", "nobody"],
            ["-c work_mem=5MB", "-c app.tenant=acme"],
            [
                "set app.tenant = ''|select set_config('app.tenant', '', false)|select set_tenant('')|select run('set app.tenant = ''''')",
                "reset app.tenant|select set_config('app.tenant', null, false) is null|select reset_tenant()|select reset_all()|select run('reset app.tenant')|reset all",
                "begin; set app.tenant = ''; reset work_mem; commit|set app.tenant = ''; select 1 / 0|set app.tenant = 'nobody'",
            ]
        );

    public static TheoryData<int> NewestVersions => PostgresVersions.ForLongTests;

    [Theory]
    [MemberData(nameof(ClearingCases))]
    public Task An_empty_value_is_tracked_and_only_a_reset_removes_it(
        string defaultValue,
        string options,
        string statements
    ) =>
        AssertLikeDirectAsync(
            $"""
            {CreateFunctionsStep}
            admin: {(defaultValue.Length == 0 ? "select" : $"alter database $db set app.tenant = '{defaultValue}'")}
            a logs in with {options}
            b: set app.tenant = 'b'; reset app.tenant
            {string.Join(
                '\n',
                statements.Split('|').Select(sql => $"a: set app.tenant = 'a'\na: {sql}\nb: {TenantSql}\na: {TenantSql}")
            )}
            """
        );

    [Theory]
    [InlineData("set app.tenant = ''")]
    [InlineData("reset app.tenant")]
    [InlineData("begin; set local app.tenant = 'a'; commit")]
    [InlineData("begin; set app.tenant = 'a'; rollback")]
    public Task A_custom_setting_stays_defined_on_every_server(string sql) =>
        AssertLikeDirectAsync(
            $"a: {sql}\nb: begin\nc: begin\nb: commit\nb: begin\nc: commit\na: {TenantSql}\nb: commit\nc: begin\na: {TenantSql}",
            poolSize: 2
        );

    [Fact]
    public Task SET_ROLE_NONE_is_tracked_if_the_login_has_a_default_role() =>
        AssertLikeDirectAsync(
            $"""
            admin: create role $db; grant $db to {Users.Trust}; alter role {Users.Trust} in database $db set role = $db
            a: set role none
            b: select current_user
            a: select current_user
            a: reset role
            a: select current_user
            """
        );

    [Theory]
    [InlineData("set app.tenant = 'b' » call undo()")]
    [InlineData("set app.tenant = 'b' » do $$begin rollback; end$$")]
    [InlineData("select 1 / 0 » set app.tenant = 'b'")]
    [InlineData("set timezone = 'Asia/Tokyo' » call undo()")]
    public Task A_change_that_was_undone_or_skipped_is_not_recorded(string batch) =>
        AssertLikeDirectAsync(
            $"""
            admin: create procedure undo() language plpgsql as $$begin rollback; end$$
            a: set app.tenant = 'a'; set timezone = 'Europe/Paris'
            a: {batch}
            b: set app.tenant = 'b'
            b: set timezone = 'Asia/Tokyo'
            b: {TenantSql}, current_setting('timezone')
            a: {TenantSql}, current_setting('timezone')
            """
        );

    /// <summary>The second call finds dcp's probe prepared, so it may be sent before the commit.</summary>
    [Theory]
    [InlineData("perform set_config('app.tenant', t, false)")]
    [InlineData("perform set_config('app.tenant', t, false); raise notice 'done'")]
    [InlineData("perform set_config('app.tenant', t, false); perform 1 / (2 - t::int)")]
    [InlineData("perform set_config('app.tenant', t, false); set local app.tenant = 'local'")]
    [InlineData("perform set_config('app.tenant', t, t = '2')")]
    [InlineData("perform set_config('app.tenant', t, false); perform * from locally")]
    [InlineData("perform set_config('app.tenant', t, false); insert into deferred default values")]
    public Task A_setting_from_a_function_is_tracked_with_its_value_after_the_commit(string body) =>
        AssertLikeDirectAsync(
            $"""
            admin: create function set_locally() returns text language sql as $$select set_config('app.tenant', 'local', true)$$
            admin: create view locally as select set_locally(); create table deferred(); grant all on locally, deferred to public
            admin: create function late() returns trigger language plpgsql as $$begin set app.tenant = 'late'; return null; end$$
            admin: create constraint trigger late after insert on deferred initially deferred for each row execute function late()
            admin: create function choose(t text) returns void language plpgsql as $$begin {body}; end$$
            a: » select choose('1')
            a: » select choose('2')
            b: set app.tenant = 'local'
            b: {TenantSql}
            a: {TenantSql}
            """
        );

    [Fact]
    public Task A_local_setting_ends_with_its_failed_transaction() =>
        Scenario.AssertLikeDirectAsync(
            postgres.Server,
            """
            a logs in with -c application_name=a
            b logs in with -c application_name=b
            b: select 1
            a: begin; set local timezone = 'Asia/Tokyo'
            a: select 1 / 0
            a: rollback
            b: select 1
            a: show timezone
            """,
            entryOptions: "retry_transactions=3"
        );

    [Theory]
    [InlineData("set search_path = archive; reset search_path")]
    [InlineData("reset all")]
    [InlineData("reset app.tenant")]
    public Task A_reset_in_a_function_returns_to_the_startup_values(string body) =>
        AssertLikeDirectAsync(
            $"""
            admin: create function public.visit() returns void language plpgsql as $$begin {body}; end$$
            a logs in with -c search_path=tenant1 -c app.tenant=acme -c timezone=Asia/Tokyo
            a: begin
            a: select public.visit()
            a: {TenantSql}, current_setting('search_path')
            a: commit
            a: select public.visit()
            a: {TenantSql}, current_setting('search_path')
            """
        );

    [Theory]
    [InlineData("select 1 » reset timezone")]
    [InlineData("begin » reset all")]
    [InlineData("begin » set timezone to default")]
    [InlineData("begin » select reset_all()")]
    [InlineData("set timezone = 'Europe/Paris' » reset all » set work_mem = '6MB'")]
    public Task A_reset_late_in_a_batch_restores_the_startup_value_not_the_database_default(string batch) =>
        AssertLikeDirectAsync(
            $"""
            {CreateFunctionsStep}
            a logs in with -c timezone=Asia/Tokyo -c work_mem=5MB
            b: select 1
            a: {batch}
            a: select current_setting('timezone'), current_setting('work_mem')
            """
        );

    [Theory]
    [InlineData("select set_zone('Europe/Paris'); reset timezone")]
    [InlineData("select set_zone('Europe/Paris'); reset all")]
    [InlineData("reset timezone; select set_zone('Europe/Paris')")]
    [InlineData("select set_zone('Europe/Paris') » reset timezone")]
    [InlineData("prepare p as select set_config('timezone', 'Europe/Paris', false); reset timezone")]
    public Task The_later_of_a_reset_and_a_function_decides_a_reported_startup_parameter(string sql) =>
        AssertLikeDirectAsync(
            $"""
            admin: create function set_zone(z text) returns text language sql as $$select set_config('timezone', z, false)$$
            a logs in with -c timezone=Asia/Tokyo
            a: {sql}
            b: select 1
            a: show timezone
            """
        );

    /// <param name="lateByteCount">The end of the COPY's data, which is sent with the next request.</param>
    [Theory]
    [InlineData(0)]
    [InlineData(5)]
    [InlineData(7)]
    public async Task A_reset_pipelined_behind_a_failed_copy_returns_to_the_startup_value(int lateByteCount)
    {
        var config = PoolerConfig.For(postgres.Server, ("ignore_startup_parameters", ""));
        await using var pooler = await DcpProcess.StartAsync(config);
        KeyValuePair<string, string> startup = new("options", "-c work_mem=5MB");
        using var client = await RawClient.LogInAsync(pooler.Port, "postgres", Users.Admin, startup);
        await client.QueryAsync("create temp table notes(n int)");
        var copy = Request.Create(
            "a COPY that fails in its first row",
            0,
            Send.Parse("", "copy notes from stdin"),
            Send.Bind(""),
            Send.Execute,
            Send.Sync,
            Send.CopyData("x\n"),
            Send.CopyData("1\n"),
            Send.CopyDone
        );
        var pipeline = Request.Pipeline([
            copy,
            Request.Create("its end", 1, Send.Sync),
            Request.Query("reset work_mem; show work_mem"),
        ]);

        var response = await client.QueryAsync(pipeline with { SplitPoints = [copy.Bytes.Length - lateByteCount] });

        Assert.Equal(["error 22P02: invalid input syntax for type integer: \"x\"", "5MB"], response);
    }

    [Theory]
    [InlineData("prepare p as select * from item; set search_path = ''")]
    [InlineData("set search_path = ''|begin; set local search_path = public; prepare p as select * from item; commit")]
    [InlineData("prepare p as select * from item|set search_path = ''|prepare p as select 1; deallocate p")]
    [InlineData("prepare p as select * from item|set search_path = ''|deallocate q; prepare p as select * from item")]
    public Task A_prepared_statement_outlasts_a_change_of_the_search_path(string statements) =>
        AssertLikeDirectAsync(
            $"""
            admin: create table item as select 'found' as place; grant select on item to public
            {string.Join('\n', statements.Split('|').Select(sql => $"a: {sql}"))}
            b: begin
            a: select name from pg_prepared_statements
            b: commit
            b: begin
            a: set search_path = public
            a: execute p
            """,
            poolSize: 2
        );

    [Theory]
    [InlineData("app.tenant", "''")]
    [InlineData("work_mem", "'6MB'")]
    public Task A_local_reset_of_a_startup_parameter_ends_with_its_transaction(string name, string value) =>
        AssertLikeDirectAsync(
            $"""
            a logs in with -c app.tenant=acme -c work_mem=5MB
            a: set {name} = {value}; set local {name} to default
            a: show {name}
            a: begin
            a: set local {name} to default
            a: show {name}
            a: commit
            b: select count(*) from pg_prepared_statements
            a: select current_setting('{name}'), count(*) from pg_prepared_statements
            """
        );

    [Theory]
    [InlineData("SELECT pg_advisory_unlock_all()")]
    [InlineData("DEALLOCATE ALL")]
    [InlineData("RESET ALL")]
    [InlineData("discard all")]
    [InlineData("")]
    public Task Clients_stay_isolated_with_any_server_reset_query(string query) =>
        Scenario.AssertLikeDirectAsync(
            postgres.Server,
            $"""
            admin: create role $db; grant $db to {Users.Trust}
            a: set app.tenant = 'acme'; set search_path = acme; set role $db; prepare mine as select 1
            b: select coalesce(current_setting('app.tenant', true), ''), current_setting('search_path'), current_user
            a: execute mine
            a: {TenantSql}, current_setting('search_path'), current_user
            a: create temp table scratch()
            a disconnects
            b: select to_regclass('scratch'), current_user
            """,
            settings: [("server_reset_query", query), ("server_reset_query_always", 1)]
        );

    [Fact]
    public async Task A_write_freeze_begins_and_ends_with_a_reload_of_the_database()
    {
        // The setting is visible to new sessions only after the postmaster has signalled all others.
        const string reloadSql = "select pg_reload_conf(), pg_sleep(0.1)";
        await using var server = await PostgresServer.StartAsync();
        await using var pooler = await DcpProcess.StartAsync(PoolerConfig.For(server, ("default_pool_size", 1)));
        using var admin = await RawClient.LogInAsync(
            server.Port,
            "app",
            Users.Admin,
            new KeyValuePair<string, string>("default_transaction_read_only", "off")
        );
        using var existingClient = await RawClient.LogInAsync(pooler.Port, "app", Users.Trust);
        using var exemptClient = await RawClient.LogInAsync(pooler.Port, "app", Users.Trust);
        await existingClient.QueryAsync("create table notes(n int)");
        await exemptClient.QueryAsync("set default_transaction_read_only = off");
        foreach (var readOnlyValue in (string[])["on", "off"])
        {
            await admin.QueryAsync($"alter system set default_transaction_read_only = {readOnlyValue}");
            do await admin.QueryAsync(reloadSql);
            while ((await existingClient.QueryAsync("show default_transaction_read_only"))[0] != readOnlyValue);

            using var newClient = await RawClient.LogInAsync(pooler.Port, "app", Users.Trust);
            foreach (var client in (RawClient[])[exemptClient, existingClient, newClient, exemptClient, existingClient])
            {
                var expected = client == exemptClient ? "off" : readOnlyValue;
                Assert.Equal(expected == "on" ? 1 : 0, (await client.QueryAsync("insert into notes values (1)")).Count);
                Assert.Equal(expected, client.Parameters["default_transaction_read_only"]);
            }
        }
    }

    [Fact]
    public Task A_new_client_gets_the_defaults_of_a_new_session() =>
        AssertLikeDirectAsync(
            $"""
            a: create table notes(n int)
            a disconnects
            admin: alter database $db set default_transaction_read_only = on
            admin: do $$begin perform pg_terminate_backend(pid, 10000) from pg_stat_activity where datname = '$db' and usename = '{Users.Trust}'; end$$
            b: insert into notes values (1)
            """
        );

    [Theory]
    [MemberData(nameof(NewestVersions))]
    public async Task The_settings_of_a_login_trigger_survive_a_reset(int version)
    {
        Assert.SkipWhen(version < 17, "login triggers came with PostgreSQL 17");
        await Scenario.AssertLikeDirectAsync(
            await versions.GetAsync(version),
            $"""
            {CreateFunctionsStep}
            admin: create function at_login() returns event_trigger language plpgsql as $$begin perform set_config('app.tenant', session_user, false); set statement_timeout = '7s'; end$$
            admin: create event trigger at_login on login execute function at_login()
            a: select run('select 1')
            a disconnects
            b: select run('set app.tenant = ''b''')
            c: {TenantSql}, current_setting('statement_timeout')
            b: {TenantSql}, current_setting('statement_timeout')
            """
        );
    }

    [Theory]
    [MemberData(nameof(NewestVersions))]
    public async Task Restoring_and_resetting_add_no_values_to_the_statement_statistics(int version)
    {
        var server = await versions.GetAsync(version);
        var database = $"statistics_{Guid.NewGuid():N}";
        await server.CreateDatabaseAsync(database);
        using var admin = await RawClient.LogInAsync(server.Port, database, Users.Admin);
        await admin.QueryAsync($"create extension pg_stat_statements; {CreateFunctionsStep["admin: ".Length..]}");
        await using var pooler = await DcpProcess.StartAsync(PoolerConfig.For(server, ("default_pool_size", 1)));
        using var otherClient = await RawClient.LogInAsync(pooler.Port, database, Users.Trust);
        var statementTextsSql =
            $"select query from pg_stat_statements join pg_database d on d.oid = dbid where datname = '{database}' and userid <> 10 order by 1";
        List<string> textsBefore = [];
        for (var i = 0; i < 20; i++)
        {
            textsBefore = i == 10 ? await admin.QueryAsync(statementTextsSql) : textsBefore;
            using var client = await RawClient.LogInAsync(
                pooler.Port,
                database,
                Users.Trust,
                new KeyValuePair<string, string>("application_name", $"secret{i}")
            );
            await client.QueryAsync(
                Request.Create(
                    "bound",
                    1,
                    Wire.Send.Parse("", "select set_config('app.key', $1, false)"),
                    Wire.Send.Bind("", $"secret{i}"),
                    Wire.Send.Execute,
                    Wire.Send.Sync
                )
            );
            await otherClient.QueryAsync("select run('select 1')");
            Assert.Equal([$"secret{i}"], await client.QueryAsync("show app.key"));
        }

        var textsAfter = await admin.QueryAsync(statementTextsSql);
        Assert.DoesNotContain(textsAfter, text => text.Contains("secret", StringComparison.Ordinal));
        Assert.DoesNotContain(textsAfter.Except(textsBefore), text =>
            text.Contains("set", StringComparison.OrdinalIgnoreCase) && text.Length < 200
        );
    }

    private Task AssertLikeDirectAsync(string script, int poolSize = 1) =>
        Scenario.AssertLikeDirectAsync(postgres.Server, script, poolSize);
}
