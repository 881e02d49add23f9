using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Versions;

/// <summary>The first statement after a direct migration keeps its new setting, on every version.</summary>
public sealed class ChangeCheckTests
{
    private const string Insert = "insert into t (a) values (1)";
    private const string Setter = """
        create or replace function s() returns bool immutable language plpgsql as
            $$begin perform set_config('app.k', 'mine', false); return true; end$$;
        """;
    private const string Harmless =
        "create function s() returns bool immutable language plpgsql as 'begin return true; end';";
    private const string Function =
        "create function g() returns trigger language plpgsql as 'begin perform s(); return new; end';";

    /// <summary>A check that ran before the commit would fail, and take the write with it.</summary>
    private const string RemovesStatements = "execute ''deallocate all''; execute ''close all''; return new";
    private const string Trigger = "create trigger g before insert on t for each row execute function g();";
    private const string Policy =
        "alter table t enable row level security, force row level security; create policy p on t using";
    private const string ShowSql = "select coalesce(current_setting('app.k', true), '')";

    /// <summary>The objects before, the migration, and the statement.</summary>
    private static readonly (string Before, string Change, string Sql)[] s_migrations =
    [
        ("", Setter + Function + Trigger, Insert),
        (Setter + Function, Trigger, Insert),
        (Harmless + Function + Trigger, Setter, Insert),
        ("", Setter.Replace("'app.k'", "'app.' || lower('K')", StringComparison.Ordinal) + Function + Trigger, Insert),
        (Setter, Function.Replace("return new", RemovesStatements, StringComparison.Ordinal) + Trigger, Insert),
        (Setter + Function, "create trigger g before truncate on t execute function g()", "truncate t"),
        (
            Setter + Function,
            "create constraint trigger g after insert on t initially deferred for each row execute function g()",
            $"begin; {Insert}; commit"
        ),
        ("", "alter table t alter b set default set_config('app.k', 'mine', false) is null", Insert),
        (Setter, "alter table t add check (s()) not valid", Insert),
        (Setter, "create index on t (a) where s() and a > 0", Insert),
        (Setter, "create rule r as on insert to t do also select s()", Insert),
        (Setter, $"{Policy} (s())", Insert),
        ($"{Setter} {Policy} (true);", "alter policy p on t using (s())", "table t"),
        ($"{Setter} create view v as select true as b;", "create or replace view v as select s() as b", "table v"),
        (
            $"{Setter} {Function} create table child (a int); create trigger g before delete on child execute function g();"
                + "alter table t add primary key (a);",
            "alter table child add foreign key (a) references t on delete cascade; insert into t values (5); insert into child values (5)",
            "delete from t where a = 5"
        ),
        (
            $"{Setter} {Function} create table p (a int) partition by list (a); create table d partition of p default;"
                + "create table one (a int); create trigger g before insert on one for each row execute function g();",
            "delete from d; alter table p attach partition one for values in (1)",
            "insert into p values (1)"
        ),
        (
            $"{Harmless} create function f() returns bool language plpgsql as 'begin return s(); end';",
            Setter,
            "select f()"
        ),
        (
            $"{Setter} create function label(t) returns bool language sql as 'select true';",
            "create or replace function label(t) returns bool language sql as 'select s()'",
            "select x.label from t x"
        ),
    ];

    [Theory]
    [MemberData(nameof(PostgresVersions.Selected), MemberType = typeof(PostgresVersions))]
    public async Task Every_kind_of_object_is_followed(int version)
    {
        await using var server = await PostgresServer.StartAsync(
            new() { ProgramDirectory = PostgresVersions.GetProgramDirectory(version) }
        );
        await using var pooler = await StartAsync(server);
        List<string> failures = [];
        foreach (var (index, (before, change, sql)) in s_migrations.Index())
        {
            var database = $"m{index}";
            await using var direct = await CreateAsync(server, database, before);
            await using var client = await pooler.ConnectAsync(database);
            await using var other = await pooler.ConnectAsync(database);
            await client.ExecuteAsync(sql);

            await direct.ExecuteAsync(change);
            await client.ExecuteAsync(sql);

            if ((await other.ScalarAsync(ShowSql), await client.ScalarAsync(ShowSql)) is not ("", "mine") and var seen)
                failures.Add($"{change}: {seen}");
        }

        Assert.True(failures.Count == 0, string.Join('\n', failures));
    }

    [Theory]
    [MemberData(nameof(PostgresVersions.ForLongTests), MemberType = typeof(PostgresVersions))]
    public async Task Many_columns_matter_only_to_a_server_that_has_compiled_code(int version)
    {
        const string backendSql = "select backend_start::text from pg_stat_activity where query like '%own query%'";
        await using var server = await PostgresServer.StartAsync(
            new() { ProgramDirectory = PostgresVersions.GetProgramDirectory(version) }
        );
        await using var direct = await CreateAsync(
            server,
            "wide",
            $"create table wide ({string.Join(',', Enumerable.Range(0, 1000).Select(i => $"c{i} int"))});"
                + string.Concat(Enumerable.Range(0, 20).Select(i => $"create table wide{i} (like wide);"))
                + "create function due(sum numeric) returns text language plpgsql as "
                + "'declare due t.a%type := sum; begin return due; end'"
        );
        await using var pooler = await StartAsync(server);
        await using var client = await pooler.ConnectAsync("wide");
        var backend = await client.ScalarAsync(backendSql);

        await ChangeInQuietTimeAsync("bigint");
        Assert.Equal(
            (backend, "2"),
            (await client.ScalarAsync(backendSql), await client.ScalarAsync("select due(1.5)"))
        );

        await ChangeInQuietTimeAsync("numeric");
        Assert.Equal("1.5", await client.ScalarAsync("select due(1.5)"));

        async Task ChangeInQuietTimeAsync(string type)
        {
            await direct.ExecuteAsync($"alter table t alter a type {type}");
            await Delay.ElapseAsync(10_500);
        }
    }

    [Fact]
    public async Task A_change_that_a_standby_replays_late_is_followed_there()
    {
        await using var primary = await PostgresServer.StartAsync(new() { Hba = PostgresOptions.HbaForStandbys });
        await using var direct = await CreateAsync(primary, "late", Harmless);
        await using var standby = await primary.StartStandbyAsync();
        await using var replay = await standby.ConnectAsync("late", Users.Admin);
        await using var pooler = await StartAsync(standby);
        await using var client = await pooler.ConnectAsync("late");
        await using var other = await pooler.ConnectAsync("late");
        standby.AllowLag();
        await replay.ExecuteAsync("select pg_wal_replay_pause()");
        await direct.ExecuteAsync(Setter);
        await client.ExecuteAsync("select s()");
        Assert.Equal("", await client.ScalarAsync(ShowSql));

        await replay.ExecuteAsync("select pg_wal_replay_resume()");
        await Eventually.EqualAsync("true", () =>
            replay.ScalarAsync("select (prosrc like '%mine%')::text from pg_proc where proname = 's'")
        );
        await client.ExecuteAsync("select s()");

        Assert.Equal(("", "mine"), (await other.ScalarAsync(ShowSql), await client.ScalarAsync(ShowSql)));
    }

    [Fact]
    public async Task A_standby_is_not_trusted_with_code_that_the_primary_has_made_harmless()
    {
        const string onStandbySql = "select current_setting('in_hot_standby') where s()";
        await using var primary = await PostgresServer.StartAsync(new() { Hba = PostgresOptions.HbaForStandbys });
        await using var direct = await CreateAsync(primary, "split", Setter);
        await using var standby = await primary.StartStandbyAsync();
        await using var replay = await standby.ConnectAsync("split", Users.Admin);
        var config = PoolerConfig.For(primary, ("default_pool_size", 1));
        config.Databases["split"] =
            $"host=127.0.0.1,127.0.0.1 port={primary.Port},{standby.Port} target_session_attrs=primary "
            + "reads=statement reads_consistency=session read_functions=s max_lag=1h check=query check_user=postgres";
        await using var pooler = await DcpProcess.StartAsync(config);
        await using var client = await pooler.ConnectAsync("split");
        await using var other = await pooler.ConnectAsync("split");

        // A call on the primary could give the client a position that the paused standby never reaches.
        await Eventually.EqualAsync("on", () => client.ScalarAsync("select current_setting('in_hot_standby') from t"));
        standby.AllowLag();
        await replay.ExecuteAsync("select pg_wal_replay_pause()");
        await direct.ExecuteAsync(Harmless.Replace("create", "create or replace", StringComparison.Ordinal));
        await pooler.RefreshAsync();

        await Eventually.EqualAsync("on", () => client.ScalarAsync(onStandbySql));

        Assert.Equal(("", "mine"), (await other.ScalarAsync(ShowSql), await client.ScalarAsync(ShowSql)));
    }

    [Fact]
    public async Task Without_track_counts_a_write_counts_as_unreadable_code()
    {
        await using var server = await PostgresServer.StartAsync(
            new() { Settings = new Dictionary<string, string> { ["track_counts"] = "off" } }
        );
        await using var direct = await CreateAsync(server, "blind", Setter + Function);
        await using var pooler = await StartAsync(server);
        await using var client = await pooler.ConnectAsync("blind");
        await using var other = await pooler.ConnectAsync("blind");
        await client.ExecuteAsync(Insert);

        await direct.ExecuteAsync(Trigger);
        await client.ExecuteAsync(Insert);

        Assert.Equal(("", "mine"), (await other.ScalarAsync(ShowSql), await client.ScalarAsync(ShowSql)));
        await pooler.WaitForConsoleAsync("SHOW PROBLEMS", text =>
            text.Contains("track_counts", StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_trigger_is_followed_among_constant_temporary_tables(bool arePooled)
    {
        await using var server = await PostgresServer.StartAsync();
        await using var direct = await CreateAsync(server, "storm", Setter + Function);
        await using var pooler = await StartAsync(server);
        await using var client = await pooler.ConnectAsync("storm");
        await using var other = await pooler.ConnectAsync("storm");
        for (var i = 0; i < 200; i++)
        {
            await (arePooled ? other : direct).ExecuteAsync("create temp table x (a int); drop table x");
            if (i == 199)
                await direct.ExecuteAsync(Trigger);
            await client.ExecuteAsync(Insert);
        }

        Assert.Equal(("", "mine"), (await other.ScalarAsync(ShowSql), await client.ScalarAsync(ShowSql)));
    }

    [Fact]
    public async Task A_checksum_that_has_dismissed_temporary_tables_finds_a_new_default()
    {
        await using var server = await PostgresServer.StartAsync();
        await using var direct = await CreateAsync(server, "scratch", "");
        await using var pooler = await StartAsync(server);
        await using var client = await pooler.ConnectAsync("scratch");
        await using var other = await pooler.ConnectAsync("scratch");
        for (var i = 0; i < 3; i++)
            await client.ExecuteAsync($"create temp table x (a int) on commit drop; {Insert}");

        await direct.ExecuteAsync("alter table t alter b set default set_config('app.k', 'mine', false) is null");
        await client.ExecuteAsync(Insert);

        Assert.Equal(("", "mine"), (await other.ScalarAsync(ShowSql), await client.ScalarAsync(ShowSql)));
    }

    private static Task<PoolerProcess> StartAsync(PostgresServer server) =>
        DcpProcess.StartAsync(PoolerConfig.For(server, ("default_pool_size", 1)));

    private static async Task<NpgsqlConnection> CreateAsync(PostgresServer server, string database, string sql)
    {
        await server.CreateDatabaseAsync(database);
        var direct = await server.ConnectAsync(database, Users.Trust);
        await direct.ExecuteAsync($"create table t (a int, b bool); insert into t values (0); {sql}");
        return direct;
    }
}
