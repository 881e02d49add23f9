using System.Text;
using Dcp.Server.Sql;

namespace Dcp.Tests.Sql;

public sealed class SqlAnalysisTests
{
    [Theory]
    [InlineData("select 1")]
    [InlineData("  SELECT a_b FROM my_table WHERE x = 'set y'; ")]
    [InlineData("insert into t(set_by) values ('listen')")]
    [InlineData("update t set a = 1, b_config = 2")]
    [InlineData("select interval '1 day', my_interval, arrival from t")]
    [InlineData("select pg_advisory_lock, setseed from t where \"nextval\" in (1, 2)")]
    [InlineData("select x.\"setseed\", (y).z, (2+3)/.5 from \"onto\" . t")]
    [InlineData("select set_config('a', lower('b'), true)")]
    [InlineData("begin")]
    [InlineData("begin;")]
    [InlineData("COMMIT")]
    [InlineData("rollback to savepoint a")]
    [InlineData("start transaction isolation level serializable")]
    [InlineData("set local work_mem = '1MB'")]
    [InlineData("SET TRANSACTION READ ONLY")]
    [InlineData("set constraints all deferred")]
    [InlineData("prepare transaction 'x'")]
    [InlineData("select set_config('a', 'b', true)")]
    [InlineData("select set_config('a.b', lower($1), true), set_config('c', ',', 't'::bool)")]
    [InlineData("select pg_advisory_xact_lock(1)")]
    [InlineData("select 'pg_advisory_lock(1)', $$set_config('a', 'b', false)$$ -- set_config('a', 'b', false)")]
    [InlineData("select 1; /* set x = 1; /* nested */ listen y; */ select 2")]
    [InlineData("select E'\\'; set x = 1; --'")]
    [InlineData("declare c cursor without hold for select 1")]
    [InlineData("discard plans")]
    [InlineData("")]
    [InlineData(" ; ;")]
    [InlineData("-- nothing")]
    public void A_stateless_statement_has_no_effects(string sql) => Assert.Equal(StateEffects.None, GetEffects(sql));

    [Theory]
    [InlineData("set work_mem = '1MB'", "Settings")]
    [InlineData("SET SESSION AUTHORIZATION bob", "Settings")]
    [InlineData("/* hi */ set role bob", "Settings")]
    [InlineData("set session characteristics as transaction read only", "Settings")]
    [InlineData("reset all", "Resets")]
    [InlineData("discard all", "Discards")]
    [InlineData("discard temp", "ReleasesState")]
    [InlineData("listen a", "Listens")]
    [InlineData("unlisten *", "Unlistens")]
    [InlineData("prepare a as select 1", "Prepares")]
    [InlineData("prepare a as select set_config($1, 'b', false)", "Prepares, Settings, UnknownSettingName")]
    [InlineData("deallocate a", "Deallocates")]
    [InlineData("execute a(1)", "Executes")]
    [InlineData("create table a as execute b", "Executes, TempObjects")]
    [InlineData("create temp table a(b int)", "TempObjects")]
    [InlineData("CREATE LOCAL TEMPORARY TABLE a(b int)", "TempObjects")]
    [InlineData("create or replace temp view a as select 1", "TempObjects")]
    [InlineData("create table pg_temp.a(b int)", "TempObjects")]
    [InlineData("select 1 as a into temp b", "TempObjects")]
    [InlineData("select 1 as a iNtO TEMP b", "TempObjects")]
    [InlineData("with a as (select 1) select * Into local temporary b from a", "TempObjects")]
    [InlineData("select pg_advisory_lock(1)", "AdvisoryLocks")]
    [InlineData("SELECT PG_TRY_ADVISORY_LOCK_SHARED(1, 2)", "AdvisoryLocks")]
    [InlineData("select \"pg_advisory_lock\"(1)", "AdvisoryLocks")]
    [InlineData("select pg_advisory_unlock_all()", "ReleasesState")]
    [InlineData("declare c cursor with hold for select 1", "HeldCursors")]
    [InlineData("close c", "ReleasesState")]
    [InlineData("drop table a", "ReleasesState")]
    [InlineData("do $$begin perform 1; end$$", "None")]
    [InlineData("do $$begin perform LastVal(); end$$", "ReadsCurrval")]
    [InlineData("call p()", "None")]
    [InlineData("explain analyze create temp table a as select 1", "TempObjects")]
    [InlineData("select set_config('a', 'b', false)", "Settings")]
    [InlineData("select set_config('a', 'b', $1)", "Settings")]
    [InlineData("select set_config('a' || 'b', 'b', false)", "Settings, UnknownSettingName")]
    [InlineData("select set_config(('a') || 'b', 'true', false)", "Settings, UnknownSettingName")]
    [InlineData("select set_config('a', array['b', 'true'][1], false)", "Settings")]
    [InlineData("select set_config(name, 'b', true and false)", "Settings, UnknownSettingName")]
    [InlineData("select 1; set x = 2", "Settings")]
    [InlineData("select nextval('s'), setval('t', 1)", "None")]
    [InlineData("insert into t values (CURRVAL('s'))", "ReadsCurrval")]
    [InlineData("select \"lastval\"()", "ReadsCurrval")]
    [InlineData("select count(*) from pg_prepared_statements", "ReadsPreparedList")]
    [InlineData("with a as (table pg_catalog.\"pg_prepared_statements\") select * from a", "ReadsPreparedList")]
    [InlineData("SELECT * FROM PG_PREPARED_STATEMENT()", "ReadsPreparedList")]
    [InlineData("begin; listen a; commit", "Listens")]
    [InlineData("select ';'; set x = 2", "Settings")]
    [InlineData("select $a$;$b$;$a$; set x = 2", "Settings")]
    [InlineData("select setseed(0.5)", "NotObservable")]
    [InlineData("select pg_catalog . SetSeed (0.5)", "NotObservable")]
    [InlineData("select $a$x$a$setseed(0.5)", "NotObservable")]
    [InlineData("select pg_advisory_lock -- a lock\n (1)", "AdvisoryLocks")]
    [InlineData("select pg_advisory_lock/* a lock */(1)", "AdvisoryLocks")]
    [InlineData("select (7::bigint).pg_advisory_lock", "AdvisoryLocks")]
    [InlineData("select (7::bigint) . \"pg_advisory_lock\"", "AdvisoryLocks")]
    [InlineData("select set_config('a.b', set_config('c.d', 'x', false), true)", "Settings")]
    [InlineData("select set_config('a.b', pg_advisory_lock(7)::text, true), 1", "AdvisoryLocks")]
    [InlineData("select U&\"set\\005fconfig\"('a', 'b', false)", "Unknown")]
    [InlineData("select u&\"set!005fconfig\" uescape '!' ('a', 'b', false)", "Unknown")]
    [InlineData("select * from U&\"pg\\005ftemp\".t", "Unknown")]
    [InlineData("set U&\"work\\005fmem\" = '1MB'", "Settings, UnknownSettingName")]
    public void A_stateful_statement_has_its_effects(string sql, string effects)
    {
        var expected = Enum.Parse<StateEffects>(effects);

        Assert.Equal(expected, GetEffects(sql));
    }

    [Fact]
    public void A_call_in_attribute_notation_is_found_however_it_is_written()
    {
        var schema = new TestSchema().AddFunction("enter", "begin listen a; end").BuildEffects();
        string[] blanks = ["", " ", "\t", "\r\n", "/* c */", " -- c\n  "];
        string[] values = ["(7::int8)", "x[1]", "$1", "$12", "(7)_._int8", "(7)_._\"a b\"", "$1_._größe"];
        var sqlPrefixes =
            from value in values
            from inner in blanks
            from before in blanks
            from after in blanks
            select $"select {value.Replace("_", inner, StringComparison.Ordinal)}{before}.{after}";

        Assert.All(sqlPrefixes, prefix =>
        {
            Assert.Equal(StateEffects.AdvisoryLocks, GetEffects($"{prefix}pg_advisory_lock"));
            Assert.Equal(
                StateEffects.AdvisoryLocks,
                GetEffects($"{prefix}\"pg_advisory_lock\" from a_table_with_a_long_name")
            );
            Assert.Equal(StateEffects.Listens, TestSchema.Analyze($"{prefix}enter", schema).IndirectEffects);
        });
    }

    [Theory]
    [InlineData("select tenant_42.users.id, t10.nextval from tenant_42.users, t10")]
    [InlineData("select 10.5, '12:00:00.123' from hosts where name = 'web01.example.com'")]
    [InlineData("select * from files where name in ('backup-2024.tar.gz', '/app/.env.local')")]
    [InlineData("select \"public\".\"User\".\"id\" from \"public\".\"User\" where id = $1")]
    public void Dots_in_names_numbers_and_strings_leave_a_statement_plain(string sql) =>
        Assert.True(
            QuickScan.TryAnalyze(Encoding.UTF8.GetBytes(sql), default, SchemaEffects.Untracked, out var analysis)
                && analysis.IsPlain
        );

    [Fact]
    public void Names_of_custom_settings_are_recorded()
    {
        CustomSettingNames names = new();
        foreach (
            var sql in (string[])
                [
                    "set App.Tenant = 1",
                    "reset \"My\".x",
                    "select set_config('a.b', '', false)",
                    "set c.d to default; set plain = 1",
                    "set local e.f = 1",
                ]
        )
            TestSchema.Analyze(sql, SchemaEffects.CreateEmpty(names, routesReads: false));

        Assert.Equal(["My.x", "a.b", "app.tenant", "c.d"], names.All);
    }

    [Fact]
    public void The_session_s_lexer_rules_decide_where_a_string_ends()
    {
        const string sql = "select '\\'; set x = 1; --'";
        Assert.Equal(StateEffects.None, TestSchema.Analyze(sql, rules: LexerRules.BackslashEscapes).AllEffects);
        Assert.Equal(
            StateEffects.None,
            TestSchema.Analyze("select '\\'", rules: LexerRules.BackslashEscapes).AllEffects
        );
        Assert.Equal(StateEffects.Settings, GetEffects(sql));
        Assert.True(TestSchema.Analyze(sql, rules: LexerRules.Uncertain).AllEffects.HasFlag(StateEffects.Unknown));

        byte[] multibyteSql = [.. "select E'"u8, 0x95, .. "\\'; listen a; --'"u8];
        Assert.Equal(
            StateEffects.Listens,
            SqlAnalysis.Analyze(multibyteSql, LexerRules.AsciiUnsafe, SchemaEffects.Untracked).AllEffects
        );
        Assert.Equal(
            StateEffects.None,
            SqlAnalysis.Analyze(multibyteSql, LexerRules.Standard, SchemaEffects.Untracked).AllEffects
        );
    }

    [Theory]
    [InlineData("create table t(a int)")]
    [InlineData("select * into t from u")]
    public void A_new_table_may_be_temporary_depending_on_search_path(string sql)
    {
        var analysis = TestSchema.Analyze(sql);
        Assert.Equal((StateEffects.None, StateEffects.TempObjects), (analysis.Effects, analysis.IndirectEffects));
    }

    [Theory]
    [InlineData("set local seed = 0.5", "NotObservable")]
    [InlineData("select set_config('seed', '0.5', true)", "NotObservable")]
    [InlineData("with a as (select 1 as merge) select merge into temp b from a", "TempObjects")]
    [InlineData("create function f(atomic int) returns int return 1; listen a", "TempObjects, Listens")]
    [InlineData("create procedure p() begin atomic end; listen a", "TempObjects, Listens")]
    [InlineData("create procedure p() begin atomic select 1; select 2; end; listen a", "TempObjects, Listens")]
    public void Unusual_forms_hide_no_effect(string sql, string effects) =>
        Assert.Equal(Enum.Parse<StateEffects>(effects), GetEffects(sql));

    [Theory]
    [InlineData(
        "select \"u\".\"id\", count(*) filter (where a > 1) as \"n\" from \"public\".\"users\" as \"u\" "
            + "group by 1 limit $1 offset $2"
    )]
    [InlineData(
        "insert into public.t (a, \"b\") values ($1, now()), ($2, default) on conflict (a) do "
            + "update set (b) = row(1) returning id"
    )]
    [InlineData(
        "INSERT INTO \"public\".\"Order\"(\"a\") SELECT unnest($1::int[]) ON CONFLICT ON CONSTRAINT " + "c DO NOTHING"
    )]
    [InlineData("insert into setseed (a) values (1)")]
    [InlineData("insert into t as x (a) overriding system value values (1)")]
    [InlineData(
        "select row_number() over (partition by a order by b rows between 1 preceding and " + "current row) from t"
    )]
    [InlineData(
        "select cast(a as numeric(10, 2)), b::varchar(3), c::character varying(3), "
            + "d::my_type(1), e at time zone ('UTC') from t"
    )]
    [InlineData(
        "with recursive a(x) as (select 1), b (y, z) as not materialized (values (1, 2)), "
            + "c(i) as (delete from t) table b"
    )]
    [InlineData(
        "select * from (values (1, 2)) v(a, b), unnest($1) with ordinality u(c, d), " + "generate_series(1, 2) as g(e)"
    )]
    [InlineData(
        "select distinct on (a) coalesce(b, 1), extract(year from c) from t join u using (a) "
            + "where exists (select 1) for update"
    )]
    [InlineData(
        "select percentile_cont(0.5) within group (order by a) from t where b = any ($1) and " + "(c, d) in ((1, 2))"
    )]
    [InlineData(
        "merge into t using s on (t.a = s.a) when matched then update set b = 1 when not "
            + "matched then insert (a) values (1)"
    )]
    [InlineData("/* controller='x' */ update t set note = 'set role a; listen b' where id = $1 -- " + "set_config(")]
    [InlineData("select \"public\".\"User\".\"id\", (address).city from \"public\".\"User\" where id = $1")]
    [InlineData("select a as into, b as execute from t")]
    [InlineData("copy t (a, b) from stdin with (format csv)")]
    public void An_everyday_statement_is_plain_and_allocates_nothing(string sql)
    {
        var schema = new TestSchema()
            .AddFunction("f", "begin listen a; end")
            .AddView("w", "f")
            .BuildEffects(routesReads: true);
        var bytes = Encoding.UTF8.GetBytes(sql);
        var analysis = SqlAnalysis.Analyze(bytes, default, schema);
        Assert.True(analysis is { IsPlain: true, Details: null }, analysis.Details?.StateCause?.Reason);
        Assert.True(SqlAnalysis.Analyze(bytes, default, SchemaEffects.Untracked).IsPlain);

        var allocatedBefore = GC.GetAllocatedBytesForCurrentThread();
        SqlAnalysis.Analyze(bytes, default, schema);
        SqlAnalysis.Analyze(bytes, default, SchemaEffects.Untracked);
        Assert.Equal(allocatedBefore, GC.GetAllocatedBytesForCurrentThread());
    }

    private static StateEffects GetEffects(string sql) => TestSchema.Analyze(sql).AllEffects;
}
