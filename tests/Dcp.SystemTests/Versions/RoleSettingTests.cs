using Dcp.SystemTests.Isolation;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Versions;

/// <summary>The settings of a role or a database apply to its clients, and do not stop dcp's own statements.</summary>
public sealed class RoleSettingTests(PostgresVersions versions)
{
    private const string TenantSql = "select coalesce(current_setting('app.' || 'tenant', true), '')";

    private const string SchemaSql = """
        create function enter(id text) returns text language sql as $$select set_config('app.tenant', id, false)$$;
        create table notes (id serial, note text check (note <> ''));
        create view wide as select count(*) from pg_class, pg_proc, pg_type, pg_attribute, pg_stat_all_tables;
        grant all on notes, notes_id_seq to public
        """;

    /// <summary>Makes the query for sources take 2.5 s, because no other one calls this function.</summary>
    private const string SlowCatalogSql = """
        alter function pg_catalog.octet_length(text) rename to former_length;
        create function pg_catalog.octet_length(text) returns int language sql strict
        as $$select former_length($1) from pg_sleep(case when $1 like '%app.tenant%' then 2.5 else 0 end)$$
        """;

    /// <summary>The settings of one group are tried together, because each can only do harm.</summary>
    private static readonly Dictionary<string, string[]> s_groups = new()
    {
        ["time limits"] =
        [
            "statement_timeout=2000",
            "transaction_timeout=2000",
            "lock_timeout=1",
            "idle_in_transaction_session_timeout=2000",
            "client_connection_check_interval=1",
        ],
        ["resource limits"] = ["work_mem=1024", "temp_file_limit=0", "hash_mem_multiplier=1", "max_stack_depth=200"],
        ["transactions"] =
        [
            "default_transaction_isolation=serializable",
            "default_transaction_deferrable=on",
            "session_replication_role=replica",
            "row_security=off",
        ],
        ["syntax"] =
        [
            "search_path=public,pg_temp,pg_catalog",
            "standard_conforming_strings=off",
            "backslash_quote=off",
            "array_nulls=off",
            "transform_null_equals=on",
            "plpgsql.extra_errors='all'",
            "plpgsql.variable_conflict=use_column",
            "restrict_nonsystem_relation_kind='view,foreign-table'",
        ],
        ["output"] =
        [
            "quote_all_identifiers=on",
            "client_encoding=SJIS",
            "client_min_messages=debug5",
            "bytea_output=escape",
            "extra_float_digits=-15",
            "datestyle=German",
            "intervalstyle=iso_8601",
        ],
        ["plans"] =
        [
            "enable_seqscan=off",
            "enable_hashagg=off",
            "enable_nestloop=off",
            "plan_cache_mode=force_generic_plan",
            "debug_parallel_query=on",
        ],
    };

    public static TheoryData<string> Groups => [.. s_groups.Keys];

    [Theory]
    [MemberData(nameof(Groups))]
    public async Task Own_statements_succeed_and_sessions_follow_their_clients_under(string group)
    {
        var config = await CreateConfigAsync(s_groups[group], group == "time limits" ? SlowCatalogSql : "");
        var check = await CheckRun.RunAsync(config);
        Assert.DoesNotContain(" failed: ", check.EnsureSuccess().Output + check.Error, StringComparison.Ordinal);

        await using var pooler = await DcpProcess.StartAsync(config);
        using var tenant = await RawClient.LogInAsync(pooler.Port, "app", Users.Trust);
        using var other = await RawClient.LogInAsync(pooler.Port, "app", Users.Trust);
        await tenant.QueryAsync("select enter('mine')");
        await tenant.QueryAsync("insert into notes (note) values ('a')");
        await other.QueryAsync("insert into notes (note) values ('b')");
        await other.QueryAsync("do $$begin execute reverse('1 tceles'); end$$");

        Assert.Equal("", (await other.QueryAsync(TenantSql))[^1]);
        Assert.Contains("mine", await tenant.QueryAsync(TenantSql));
        Assert.Contains("1", await tenant.QueryAsync("select lastval()"));
        Assert.DoesNotMatch("could not read|rejected dcp|failed|crashed", await pooler.StopAndReadLogAsync());
    }

    /// <summary>The limits of session-state.md. The catalog is read under both.</summary>
    [Theory]
    [InlineData("work_mem=64 temp_file_limit=0", "session state query")]
    [InlineData("exit_on_error=on", "sequence value query")]
    public async Task The_check_names_the_one_statement_that_fails_under(string settings, string kind)
    {
        var check = await CheckRun.RunAsync(await CreateConfigAsync(settings.Split(' '), ""));

        var lines = (check.Output + check.Error).Split('\n');
        var warning = Assert.Single(lines, line => line.Contains(" failed: ", StringComparison.Ordinal));
        Assert.Contains($"dcp's {kind} failed", warning, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_clients_transaction_still_ends_after_dcp_has_read_a_sequence_in_it()
    {
        var config = await CreateConfigAsync(["transaction_timeout=5000"], "");
        await using var pooler = await DcpProcess.StartAsync(config);
        using var client = await RawClient.LogInAsync(pooler.Port, "app", Users.Trust);
        await client.QueryAsync("insert into notes (note) values ('a')");
        await client.QueryAsync("begin");
        await client.QueryAsync("insert into notes (note) values ('b')");
        Assert.Equal(["2"], await client.QueryAsync("select lastval()"));
        Assert.Equal(["5s"], await client.QueryAsync("show transaction_timeout"));

        Assert.Contains(
            "25P04",
            string.Concat(await client.QueryAsync("select pg_sleep(60)")),
            StringComparison.Ordinal
        );
    }

    private async Task<PoolerConfig> CreateConfigAsync(string[] settings, string sql)
    {
        var version = PostgresVersions.Selected.Max(row => row.Data);
        Assert.SkipWhen(version < 17, "Some of the settings need PostgreSQL 17.");
        var server = await versions.GetAsync(version);
        var database = $"settings_{Guid.NewGuid():N}";
        await server.CreateDatabaseAsync(database);
        await using var admin = await server.ConnectAsync(database, Users.Admin);
        await admin.ExecuteAsync($"{SchemaSql};{sql};load 'plpgsql'");
        foreach (var setting in settings)
            await admin.ExecuteAsync($"alter role {Users.Trust} in database {database} set {setting}");

        var config = PoolerConfig.For(server, ("default_pool_size", 1), ("track_sequences", "always"));
        config.Databases.Clear();
        config.Databases["app"] = $"host=127.0.0.1 port={server.Port} dbname={database} user={Users.Trust}";
        return config;
    }
}
