using Dcp.SystemTests.Cockroach.Fake;
using Dcp.SystemTests.Isolation;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Cockroach;

/// <summary>Session state on one shared server of the fake for CockroachDB (which is not CockroachDB).</summary>
[Trait("Category", "Smoke")]
public sealed class StateTests(PostgresFixture postgres)
{
    private const string TenantSql = "select coalesce(current_setting('app.tenant', true), '')";

    private const string SchemaSql = """
        create function set_tenant(name text) returns text language sql
            as $$ select set_config('app.tenant', name, false) $$;
        create function by_default(name text default set_tenant('default')) returns text language sql
            as $$ select name $$;
        create function audit() returns trigger language plpgsql
            as $$ begin perform set_tenant('trigger'); return new; end $$;
        create table audited(id int);
        create trigger audit before insert on audited for each row execute function audit();
        create view entered as select set_tenant('view');
        create table plain(id uuid default gen_random_uuid());
        create table orders(id serial);
        create table invoices(id bigint generated always as identity);
        grant all on audited, entered, plain, orders, orders_id_seq, invoices, invoices_id_seq to public;
        """;

    [Theory]
    [InlineData("v24.3.9")]
    [InlineData("v26.3.0")]
    public async Task A_setting_changed_by_a_function_stays_with_its_client(string version)
    {
        using var cluster = CreateCluster(version);
        await using var pooler = await StartAsync(cluster);
        using var firstClient = await LogInAsync(pooler);
        using var secondClient = await LogInAsync(pooler);
        await firstClient.QueryAsync(
            "create function fresh() returns text language sql as $$ select set_tenant('fresh') $$"
        );
        (string, string)[] cases =
        [
            ("select set_tenant('acme')", "acme"),
            ("select by_default()", "default"),
            ("insert into audited values (1)", "trigger"),
            ("select * from entered", "view"),
        ];
        foreach (var (sql, tenant) in cases)
        {
            await firstClient.QueryAsync(sql);
            Assert.Equal([""], await secondClient.QueryAsync(TenantSql));
            Assert.Equal([tenant], await firstClient.QueryAsync(TenantSql));
        }

        Assert.Equal(["fresh"], await firstClient.QueryAsync("select fresh()"));
        Assert.Equal([""], await secondClient.QueryAsync(TenantSql));
        Assert.DoesNotContain("could not read", await pooler.StopAndReadLogAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Built_in_functions_and_tables_without_triggers_need_no_probe()
    {
        using var cluster = CreateCluster("v26.3.0");
        await using var pooler = await StartAsync(cluster);
        using var client = await LogInAsync(pooler);
        await client.QueryAsync("select 1");
        var selectsBefore = cluster.Nodes[0].Metrics.SelectCount;
        Assert.Empty(await client.QueryAsync("insert into plain default values"));
        Assert.Equal(["a"], await client.QueryAsync("select lower('A') where now() is not null and random() < 2"));
        await client.QueryAsync("select 2");
        Assert.Equal(selectsBefore + 2, cluster.Nodes[0].Metrics.SelectCount);
    }

    [Theory]
    [InlineData("select 1")]
    [InlineData("do $$ begin execute reverse('1 tceles'); end $$")]
    [InlineData("select 1; reset search_path")]
    public async Task SET_to_the_default_overrides_a_startup_value_until_RESET(string otherSql)
    {
        const string ShowSettingsSql =
            "select current_setting('TimeZone') || ' ' || current_setting('statement_timeout') || ' ' "
            + "|| current_setting('default_transaction_read_only')";
        using var cluster = CreateCluster("v25.4.2");
        await using var pooler = await StartAsync(cluster);
        using var plainClient = await LogInAsync(pooler);
        var defaults = await plainClient.QueryAsync(ShowSettingsSql);
        var setSql =
            $"set time zone '{defaults[0].Split(' ')[0]}'; set statement_timeout = 0; "
            + "set default_transaction_read_only = off";
        using var client = await LogInAsync(
            pooler,
            new("TimeZone", "Europe/Berlin"),
            new("options", "-c statement_timeout=5s -c default_transaction_read_only=on")
        );

        // The SETs are sent separately, in one query, and directly after a RESET.
        string[][] variants =
        [
            [.. setSql.Split("; "), otherSql],
            [$"{setSql}; {otherSql}"],
            [$"reset all; {setSql}; {otherSql}"],
        ];
        foreach (var requests in variants)
        {
            foreach (var sql in requests)
                await client.QueryAsync(sql);

            Assert.Equal(defaults, await client.QueryAsync(ShowSettingsSql));
            Assert.Equal(defaults, await plainClient.QueryAsync(ShowSettingsSql));
            Assert.Equal(defaults, await client.QueryAsync(ShowSettingsSql));
            await client.QueryAsync($"reset timezone; reset statement_timeout; {otherSql}");
            await client.QueryAsync("reset default_transaction_read_only");
            Assert.Equal(defaults, await plainClient.QueryAsync(ShowSettingsSql));
            Assert.Equal(["Europe/Berlin 5s on"], await client.QueryAsync(ShowSettingsSql));
        }
    }

    [Theory]
    [InlineData("do $$ begin reset application_name; end $$")]
    [InlineData("do $$ begin set application_name = 'other'; reset application_name; end $$")]
    [InlineData("reset all; begin|select 1 / 0|commit")]
    public async Task A_startup_value_returns_after_a_RESET_in_code_or_in_a_failed_transaction(string statements)
    {
        using var cluster = CreateCluster("v26.3.0");
        await using var pooler = await StartAsync(cluster);
        using var client = await LogInAsync(pooler, KeyValuePair.Create("application_name", "shop"));
        foreach (var sql in statements.Split('|'))
            await client.QueryAsync(sql);

        Assert.Equal("shop", client.Parameters["application_name"]);
        Assert.Equal(["shop"], await client.QueryAsync("select current_setting('application_name')"));
    }

    /// <summary>The node refuses pg_locks, and lists a setting with another spelling of its default.</summary>
    [Theory]
    [InlineData("follow")]
    [InlineData("pin")]
    public async Task A_client_without_session_state_releases_its_server(string mode)
    {
        using var cluster = CreateCluster("v26.3.0");
        await using var pooler = await StartAsync(cluster, $"transaction_state={mode}");
        using var firstClient = await LogInAsync(pooler);
        using var secondClient = await LogInAsync(pooler);
        var backendPid = await secondClient.QueryAsync("select pg_backend_pid()");
        foreach (var sql in (string[])["discard all", "do $$ begin execute reverse('1 tceles'); end $$"])
        {
            Assert.Empty(await firstClient.QueryAsync(sql));
            Assert.Equal(backendPid, await secondClient.QueryAsync("select pg_backend_pid()"));
            Assert.Equal(backendPid, await firstClient.QueryAsync("select pg_backend_pid()"));
        }

        Assert.DoesNotContain("rejected", await pooler.StopAndReadLogAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("results_buffer_size", "32768")]
    [InlineData("options", "-c results_buffer_size=32768")]
    public async Task The_results_buffer_size_startup_parameter_is_accepted(string name, string value)
    {
        using var cluster = CreateCluster("v25.4.2");
        await using var pooler = await StartAsync(cluster);
        using var client = await LogInAsync(pooler, KeyValuePair.Create(name, value));
        Assert.Equal(["1"], await client.QueryAsync("select 1"));
    }

    /// <summary>The ids of both tables advance together, so lastval does not show which one has changed.</summary>
    [Theory]
    [InlineData("v24.3.9")]
    [InlineData("v26.3.0")]
    public async Task Currval_returns_the_new_id_of_an_identity_column(string version)
    {
        using var cluster = CreateCluster(version);
        await using var pooler = await StartAsync(cluster, "track_sequences=always");
        using var client = await LogInAsync(pooler);
        using var otherClient = await LogInAsync(pooler);
        foreach (var table in "invoices orders orders invoices orders invoices orders invoices".Split(' '))
        {
            var id = await client.QueryAsync($"insert into {table} default values returning id");
            await otherClient.QueryAsync("select 1");
            Assert.Equal(id, await client.QueryAsync($"select currval('{table}_id_seq')"));
        }
    }

    [Fact]
    public async Task An_advisory_lock_is_a_stub_that_pins_no_client()
    {
        using var cluster = CreateCluster("v26.3.0");
        await using var pooler = await StartAsync(cluster);
        using var client = await LogInAsync(pooler);
        using var otherClient = await LogInAsync(pooler);
        Assert.Equal(["t"], await client.QueryAsync("select pg_try_advisory_lock(7)"));
        Assert.Equal(["t"], await otherClient.QueryAsync("select pg_try_advisory_lock(7)"));
        Assert.Equal(["t"], await client.QueryAsync("select pg_advisory_unlock(7)"));
    }

    [Fact]
    public async Task Pg_dump_gets_its_compatibility_mode_only_by_an_option()
    {
        using var cluster = CreateCluster("v26.3.0");
        await using var pooler = await StartAsync(cluster);
        var name = KeyValuePair.Create("application_name", "pg_dump");
        using var direct = await RawClient.LogInAsync(cluster.Address, "app", Users.Trust, name);
        using var withOption = await LogInAsync(pooler, name, new("options", "-c pg_dump_compatibility=cockroachdb"));
        using var withoutOption = await LogInAsync(pooler, name);
        Assert.Equal(["cockroachdb"], await direct.QueryAsync("show pg_dump_compatibility"));
        Assert.Equal(["cockroachdb"], await withOption.QueryAsync("show pg_dump_compatibility"));
        Assert.Equal(["off"], await withoutOption.QueryAsync("show pg_dump_compatibility"));
    }

    private static Task<RawClient> LogInAsync(PoolerProcess pooler, params KeyValuePair<string, string>[] startup) =>
        RawClient.LogInAsync(pooler.Port, "app", Users.Trust, startup);

    private FakeCluster CreateCluster(string version) =>
        new(postgres.Port, new FakeClusterOptions { NodeCount = 1, Version = version });

    private async Task<PoolerProcess> StartAsync(FakeCluster cluster, string entryOptions = "")
    {
        var database = await postgres.CreateDatabaseAsync();
        await using (var admin = await postgres.ConnectAsync(database, Users.Admin))
            await admin.ExecuteAsync($"grant all on schema public to public; {SchemaSql}");

        PoolerConfig config = new();
        config.Databases["app"] =
            $"{cluster.EntryOptions} dbname={database} pool_mode=transaction pool_size=1 {entryOptions}";
        config.Settings["query_wait_timeout"] = "10";
        config.Settings["ignore_startup_parameters"] = "";
        return await DcpProcess.StartAsync(config);
    }
}
