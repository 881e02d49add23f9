using Dcp.SystemTests.Isolation;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Versions;

/// <summary>
/// Every extension that PostgreSQL brings, and every function that may change a session: ordinary statements cost
/// nothing more with them, and nothing that they leave reaches another client.
/// </summary>
public sealed class ExtensionSweepTests(ExtensionServers servers) : IClassFixture<ExtensionServers>
{
    /// <summary>Calls of all functions that a client can call and that the catalog does not call harmless.</summary>
    private const string FunctionCallsSql = """
        with value(type, text) as (values
            ('bool', 'true'), ('int2', '1'), ('int4', '1'), ('int8', '1'), ('numeric', '1'), ('float4', '0.5'),
            ('float8', '0.001'), ('text', '''thing'''), ('name', '''thing'''), ('bpchar', '''t'''), ('"char"', '''t'''),
            ('bytea', '''\x00'''), ('bit', 'B''1'''), ('oid', '''thing''::regclass::oid'), ('regclass', '''thing'''),
            ('regnamespace', '''leaves'''), ('regproc', '''now'''), ('regtype', '''int'''), ('tid', '''(0,1)'''),
            ('tid[]', '''{}'''), ('xid', '''3'''), ('xid8', '''3'''), ('interval', '''1 ms'''),
            ('pg_lsn', 'pg_current_wal_lsn()'), ('timestamptz', 'now()'), ('timetz', '''10:00+00'''),
            ('tsquery', '''a'''), ('tsvector', '''a'''), ('xml', '''<a/>'''), ('refcursor', '''thing'''),
            ('text[]', '''{}'''), ('int4[]', '''{1}'''), ('int2[]', '''{1}'''), ('int2vector', '''1'''),
            ('oid[]', '''{}'''), ('float8[]', '''{}'''), ('bytea[]', '''{}'''), ('"any"', '''thing''::text'),
            ('anyelement', '1'), ('anynonarray', '1'), ('anyarray', 'array[1]'), ('record', 'row(1)'))
        select format('select * from %I.%I(%s) x', nspname, proname, string_agg(text, ', ' order by number))
        from pg_proc p join pg_namespace n on n.oid = pronamespace join pg_type t on t.oid = prorettype
            left join lateral unnest(proargtypes::oid[]) with ordinality argument(type, number) on true
            left join value on value.type::regtype = argument.type
        where prokind = 'f'
            and (provolatile = 'v' or proname ~ '^(isn_weak|crosstab|connectby|xpath_table|(table|schema)_to_xml)')
            -- Values that only PostgreSQL itself has.
            and not proargtypes::oid[] && array['internal'::regtype, 'cstring'::regtype]::oid[]
            and (typtype <> 'p' or typname ~ '^(void|record|any)')
            -- They change the server: numbers of new objects, a backup for all, hundreds of collations.
            and proname !~ '^(pg_stop_making_pinned_objects|pg_start_backup|pg_import_system_collations)$'
        group by p.oid, nspname, proname having count(*) filter (where number is not null and text is null) = 0
        order by proname, p.oid
        """;

    /// <summary>Typical statements of applications, for the tables of <see cref="ExtensionServers"/>.</summary>
    private const string OrdinarySql = """
        insert into kind values ('Book'), ('Map');
        insert into item(name, title, tags, path, spot, part, number, feeling, home, range, during, words)
            values ('book', 'A title', 'a=>1', 'top.sub', '(1,2)', '1..2', '978-0-393-04002-9', 'happy',
                ('Street', 'Town'), '[1.5,2.5)', '[2026-01-01,)', '{1,2}') returning id, token, secret;
        update item set tags = tags || 'b=>2', title = lower(title) where name = 'BOOK' and version = 0;
        select t."id", t.name, (t.home).town from "item" as t
            where t.name = 'Book' and t.tags @> 'a=>1' and t.path <@ 'top' order by t.id limit 10;
        select * from item where range && bounds(1, 2) and during @> now() and feeling > 'sad' and 2 = any(words);
        select title from item where title % 'title' and similarity(title, 'a') > 0.1 and unaccent(title) <> '';
        select count(*), upper_inf(during), digest(secret, 'sha256') from item group by during, secret;
        select * from happy join kind using (name) where (luck < 2);
        select nextval('thing_id_seq'), gen_random_uuid(), random(), crypt('a', gen_salt('md5'));
        select pg_notify('news', 'x'), pg_advisory_xact_lock(7);
        delete from kind where name = 'map';
        select c.relname, pg_get_expr(d.adbin, d.adrelid) from pg_catalog.pg_class c
            join pg_attrdef d on d.adrelid = c.oid where pg_table_is_visible(c.oid);
        begin;
        select * from item for update;
        commit
        """;

    /// <summary>
    /// The session state that a client sees, read without function calls that could cause a server reset.
    /// </summary>
    private const string StateSql = """
        select name || ' = ' || setting from pg_settings where name not like '%.%'
        union all select 'role = ' || current_user || session_user || current_setting('role')
        union all select 'similarity = ' || show_limit()
        union all select 'lock ' || classid || objid from pg_locks where locktype = 'advisory'
        union all select 'cursor ' || name from pg_cursors where is_holdable
        union all select 'channel ' || name from pg_listening_channels() name
        union all select 'temporary ' || relname from pg_class where relnamespace = pg_my_temp_schema()
        union all select 'slot ' || slot_name from pg_replication_slots where temporary
        """;

    /// <summary>A number with a wrong check digit, which is an error unless the session accepts weak numbers.</summary>
    private const string WeakIsbnSql = "select '9780110005333'::isbn13";

    private const string LeakSql = "select set_config(''work_mem'', ''777kB'', false)";

    [Theory]
    [MemberData(nameof(PostgresVersions.ForLongTests), MemberType = typeof(PostgresVersions))]
    public async Task Ordinary_statements_need_no_probe_and_no_reset_whatever_extensions_there_are(int version)
    {
        const string ProbeCountSql =
            "select coalesce(sum(calls), 0) from pg_stat_statements where query ~* '^reset all|source operator'";
        var server = await servers.GetAsync(version);
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(server, ("default_pool_size", 1)).WithoutBackgroundWork()
        );
        using var observer = await RawClient.LogInAsync(server.Port, "app", Users.Admin);
        using var client = await RawClient.LogInAsync(pooler.Port, "app", Users.Admin);
        // Until dcp has read the catalog, it probes after every statement.
        var initialProbeCount = "";
        await Eventually.TrueAsync(async () =>
            (initialProbeCount = await RunAndCountProbesAsync("select 1")) == await RunAndCountProbesAsync("select 1")
        );

        foreach (var sql in OrdinarySql.Split(";\n"))
            Assert.Equal((sql, initialProbeCount), (sql, await RunAndCountProbesAsync(sql)));

        // A statement's probe or reset runs after its response, and before the response to the next one.
        async Task<string> RunAndCountProbesAsync(string sql)
        {
            Assert.DoesNotContain(await client.QueryAsync(sql), IsError);
            await client.QueryAsync("select 1");
            return (await observer.QueryAsync(ProbeCountSql))[0];
        }
    }

    [Theory]
    [MemberData(nameof(PostgresVersions.ForLongTests), MemberType = typeof(PostgresVersions))]
    public async Task Nothing_that_a_volatile_function_leaves_reaches_another_client(int version)
    {
        var server = await servers.GetAsync(version);
        using var direct = await RawClient.LogInAsync(server.Port, "app", Users.Admin);
        var calls = await direct.QueryAsync(FunctionCallsSql);
        Assert.True(calls.Count > 300, string.Join('\n', calls));
        var freshState = await ObserveAsync(direct);
        await using var pooler = await StartAsync(server);
        using var nextClient = await RawClient.LogInAsync(pooler.Port, "app", Users.Admin);
        List<string> differences = [];
        foreach (var sql in calls)
        {
            // The function may need a table, an index or a sequence.
            await RunAndDisconnectAsync(
                pooler,
                sql,
                sql.Replace("'thing'", "'thing_pkey'", StringComparison.Ordinal),
                sql.Replace("'thing'", "'thing_id_seq'", StringComparison.Ordinal)
            );
            differences.AddRange(
                (await FindDifferencesAsync(nextClient, freshState)).Select(line => $"{line} after {sql}")
            );
        }

        Assert.Empty(differences);
    }

    /// <summary>Two clients run each of these, one after the other, and get the same result.</summary>
    [Theory]
    [MemberData(nameof(PostgresVersions.ForLongTests), MemberType = typeof(PostgresVersions))]
    public async Task A_stateful_function_gives_the_next_client_the_same_result(int version)
    {
        var server = await servers.GetAsync(version);
        using var direct = await RawClient.LogInAsync(server.Port, "app", Users.Admin);
        var freshState = await ObserveAsync(direct);
        await using var pooler = await StartAsync(server);
        var selfConninfo = $"'host=127.0.0.1 port={server.Port} user={Users.Admin} dbname=app'";
        var startBackupSql = version < 15 ? "pg_start_backup('b', true, false)" : "pg_backup_start('b', true)";
        const string SessionsEndedSql =
            "select count(*) <= 2 from pg_stat_activity where backend_type = 'client backend'";
        List<string> differences = [];
        foreach (
            var sql in (string[])
                [
                    "select set_limit(0.9)",
                    "select (0.9::real).set_limit",
                    "select U&\"set\\005flimit\"(0.9)",
                    "select U&\"pg!005fadvisory_lock\" uescape '!' (7)",
                    "select set_config('a.b', set_config('work_mem', '777kB', false), true)",
                    "select isn_weak(true)",
                    "select (pg_create_physical_replication_slot('temporary', true, true)).slot_name",
                    "select (pg_create_logical_replication_slot('temporary', 'pgoutput', true)).slot_name",
                    "select (pg_copy_physical_replication_slot('kept', 'copied', true)).slot_name",
                    "select (pg_copy_logical_replication_slot('decoded', 'copied', true)).slot_name",
                    "select pg_replication_origin_session_setup('origin')",
                    $"select {startBackupSql} is null",
                    $"select dblink_connect('other', {selfConninfo})",
                    $"do $$ begin perform dblink_connect('other', {selfConninfo}); end $$",
                    $"select query_to_xml('{LeakSql}', true, true, '') is null",
                    $"select * from ts_stat('{LeakSql}::tsvector')",
                    $"select ts_rewrite('a', '{LeakSql}::tsquery, ''b''::tsquery')",
                    $"select * from crosstab('{LeakSql}, ''a''::text, ''b''::text') as t(a text, b text)",
                    $"select * from connectby('({LeakSql} as a, ''x''::text as b) t', 'a', 'b', 'x', 1)"
                        + " as t(a text, b text, level int)",
                    $"select * from xpath_table('a', 'b', '({LeakSql} as a, ''<x/>''::text as b) t', '/x', 'true')"
                        + " as t(a text, x text)",
                    "select schema_to_xml('leaves', true, true, '') is null",
                    "select table_to_xml('leaves.something', true, true, '') is null",
                ]
        )
        {
            var firstResponse = await RunAndDisconnectAsync(pooler, sql);
            using (var nextClient = await RawClient.LogInAsync(pooler.Port, "app", Users.Admin))
            {
                differences.AddRange(
                    (await FindDifferencesAsync(nextClient, freshState)).Select(line => $"{line} after {sql}")
                );
                await nextClient.TerminateAsync();
            }

            // A server that dcp has closed holds its replication origin until its process has ended.
            await Eventually.MatchAsync(() => direct.QueryAsync(SessionsEndedSql), haveEnded => haveEnded is ["t"]);
            var secondResponse = await RunAndDisconnectAsync(pooler, sql);
            if (firstResponse.Exists(IsError) || !firstResponse.SequenceEqual(secondResponse))
                differences.Add(
                    $"{string.Join(", ", firstResponse)}; then {string.Join(", ", secondResponse)} for {sql}"
                );
        }

        await RunAndDisconnectAsync(pooler, "select setseed(0.5)");
        var firstRandomValue = await RunAndDisconnectAsync(pooler, "select random()");
        await RunAndDisconnectAsync(pooler, "select setseed(0.5)");
        Assert.NotEqual(firstRandomValue, await RunAndDisconnectAsync(pooler, "select random()"));
        Assert.Empty(differences);
    }

    private static Task<PoolerProcess> StartAsync(PostgresServer server) =>
        DcpProcess.StartAsync(PoolerConfig.For(server, ("default_pool_size", 1), (PoolerConfig.AuditDelaySetting, 0)));

    /// <summary>
    /// Runs the statements on a new client until one succeeds, then disconnects. Returns the last response.
    /// </summary>
    private static async Task<List<string>> RunAndDisconnectAsync(
        PoolerProcess pooler,
        params IEnumerable<string> statements
    )
    {
        using var client = await RawClient.LogInAsync(pooler.Port, "app", Users.Admin);
        List<string> response = [];
        foreach (var sql in statements.Distinct())
        {
            response = await client.QueryAsync(sql);
            if (!response.Exists(IsError))
                break;
        }

        await client.TerminateAsync();
        return response;
    }

    /// <summary>Differences between the client's state and that of a new direct login.</summary>
    private static async Task<List<string>> FindDifferencesAsync(RawClient client, List<string> freshState)
    {
        List<string> actual = [.. (await ObserveAsync(client)).Except(freshState)];
        // PostgreSQL drops a slot a moment after the connection has ended to which it belongs.
        for (var i = 0; i < 1000 && actual.Exists(line => line.StartsWith("slot ", StringComparison.Ordinal)); i++)
            actual = [.. (await ObserveAsync(client)).Except(freshState)];
        return actual;
    }

    private static bool IsError(string line) => line.StartsWith("error ", StringComparison.Ordinal);

    private static async Task<List<string>> ObserveAsync(RawClient client) =>
        [.. await client.QueryAsync(StateSql), .. await client.QueryAsync(WeakIsbnSql)];
}
