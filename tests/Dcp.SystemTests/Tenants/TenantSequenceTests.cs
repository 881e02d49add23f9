using Dcp.SystemTests.Isolation;
using Dcp.SystemTests.Support;
using Dcp.SystemTests.Wire;

namespace Dcp.SystemTests.Tenants;

/// <summary>dcp reads only the sequences that a write has used, but never misses one.</summary>
public sealed class TenantSequenceTests(PostgresFixture postgres) : IAsyncLifetime
{
    internal const string LockedSequencesSql =
        "select string_agg(relation::regclass::text, ' ') from pg_locks join pg_sequence on seqrelid = relation "
        + "where pid = pg_backend_pid()";

    private const string LogSql = "insert into public.log default values",
        InsertSql = "insert into b.orders default values returning id";

    /// <summary>More writes than dcp needs to prepare its read.</summary>
    private const int WarmUpCount = 15;

    private const string SchemaSql = """
        create table log(id serial); alter sequence log_id_seq restart 5000;
        create sequence spare start 700;
        create schema a create table orders(id serial) create table posts(id serial);
        create schema b create table orders(id serial) create table posts(id serial);
        create function keep() returns trigger language plpgsql
            as 'begin insert into b.posts default values; return null; end';
        create trigger keep after insert on a.posts for each row execute function keep()
        """;

    private string _database = null!;
    private PoolerProcess _pooler = null!;
    private RawClient _admin = null!,
        _client = null!,
        _neighbor = null!;

    public async ValueTask InitializeAsync()
    {
        _database = await postgres.CreateDatabaseAsync();
        _admin = await RawClient.LogInAsync(postgres.Port, _database, Users.Admin);
        Assert.Empty(await _admin.QueryAsync(SchemaSql));
    }

    public async ValueTask DisposeAsync()
    {
        _admin.Dispose();
        _client.Dispose();
        _neighbor.Dispose();
        await _pooler.DisposeAsync();
    }

    [Theory]
    [InlineData("")]
    [InlineData("alter sequence log_id_seq cache 20")]
    public async Task A_write_that_its_name_no_longer_selects_gives_its_id_to_its_own_client(string setupSql)
    {
        await _admin.QueryAsync(setupSql);
        await StartAsync();
        const string insert = "insert into orders default values";
        (string Table, string[] Steps)[] cases =
        [
            ("b.orders", ["set local search_path = b", insert, LogSql]),
            ("b.orders", ["select set_config('search_path', 'b', true)", insert, LogSql]),
            ("b.orders", ["set search_path = b", insert, "set search_path = a", insert]),
            (
                "b.posts",
                [
                    "select setval('a.posts_id_seq', last_value) from b.posts_id_seq",
                    "insert into a.posts default values",
                ]
            ),
        ];
        foreach (var (table, steps) in cases)
        {
            await _client.QueryAsync($"insert into {table} default values");
            var neighborId = await _neighbor.QueryAsync($"{LogSql}; insert into {table} default values returning id");
            await RunAsync(_client, ["begin", .. steps, "commit"]);
            await _neighbor.QueryAsync($"insert into {table} values (0)");

            Assert.Equal(neighborId, await _neighbor.QueryAsync($"select currval('{table}_id_seq')"));
            await AssertHasNewestAsync($"{table}_id_seq");
        }
    }

    [Theory]
    [InlineData(false, WarmUpCount, 0)]
    [InlineData(true, WarmUpCount, 0)]
    [InlineData(true, WarmUpCount, 20)]
    [InlineData(true, 0, 0)]
    public async Task Schemas_that_swap_their_names_outside_dcp_lose_no_id(
        bool isAfterWrite,
        int earlierWriteCount,
        int otherSchemaCount
    )
    {
        const string swapSql = "alter schema a rename to c; alter schema b rename to a; alter schema c rename to b";
        for (var i = 0; i < otherSchemaCount; i++)
            await _admin.QueryAsync($"create schema other{i} create table orders(id serial)");
        await StartAsync();
        for (var i = 0; i < WarmUpCount; i++)
            await RunAsync(i < earlierWriteCount ? _client : _neighbor, "begin", InsertSql, LogSql, "commit");

        await _admin.QueryAsync(isAfterWrite ? "" : swapSql);
        await _neighbor.QueryAsync(isAfterWrite ? LogSql : "");
        await RunAsync(_client, "begin", InsertSql, LogSql);
        await _admin.QueryAsync(isAfterWrite ? swapSql : "");
        await _client.QueryAsync("commit");

        await AssertHasNewestAsync(isAfterWrite ? "a.orders_id_seq" : "b.orders_id_seq");
    }

    [Fact]
    public async Task A_write_that_has_waited_for_a_migration_gets_the_id_of_its_new_default()
    {
        await StartAsync(poolSize: 2);
        await RunAsync(_client, "select nextval('spare')");
        await RunAsync(_neighbor, "begin", "create index on b.orders(id)");
        var write = _client.QueryAsync($"{InsertSql}; {LogSql}");
        await WaitForBlockedAsync();
        await RunAsync(_neighbor, "alter table b.orders alter id set default nextval('spare')", "commit");
        Assert.Equal(["701"], await write);

        // The neighbors now write on both servers.
        using var third = await RawClient.LogInAsync(_pooler.Port, _database, Users.Admin);
        await RunAsync(third, "begin", LogSql);
        await AssertHasNewestAsync("spare");
    }

    [Fact]
    public async Task A_read_does_not_wait_for_a_migration_that_gets_the_sequence_at_the_commit()
    {
        await StartAsync();
        await RunAsync(_client, [.. Enumerable.Repeat(InsertSql, WarmUpCount), "begin", InsertSql]);
        using var migrator = await RawClient.LogInAsync(postgres.Port, _database, Users.Admin);
        var migration = migrator.QueryAsync("begin; alter sequence b.orders_id_seq as bigint");
        await WaitForBlockedAsync();
        var pid = await _client.QueryAsync("select pg_backend_pid()");
        await _client.QueryAsync("commit");
        Assert.Empty(await migration);

        // A read that timed out in dcp would have closed the server.
        Assert.Equal(pid, await _neighbor.QueryAsync("select pg_backend_pid()"));
    }

    [Theory]
    [InlineData("", 200)]
    [InlineData("", 0)]
    [InlineData("revoke all on function set_config from public", 200)]
    public async Task A_write_that_suddenly_takes_no_id_keeps_its_transaction_and_its_last_id(
        string setupSql,
        int maxPrepared
    )
    {
        await _admin.QueryAsync(
            $"grant all on schema b to public; grant all on b.orders, b.orders_id_seq, log, log_id_seq to public; {setupSql}"
        );
        await StartAsync(user: Users.Trust, maxPrepared: maxPrepared);
        for (var i = 1; i <= WarmUpCount + 1; i++)
        {
            await _neighbor.QueryAsync(LogSql);
            await RunAsync(_client, "begin", $"insert into b.orders select where {i} <= {WarmUpCount}");
            Assert.Equal([$"{Math.Min(i, WarmUpCount)}"], await _client.QueryAsync("select lastval()"));
            Assert.Equal(["0"], await _client.QueryAsync("show lock_timeout; commit"));
        }
    }

    [Fact]
    public async Task A_call_after_a_write_with_a_trigger_locks_no_other_tenant_s_sequence()
    {
        await StartAsync();
        await _client.QueryAsync(LogSql);
        await _neighbor.QueryAsync(LogSql);
        await RunAsync(_client, "begin", "insert into b.posts default values");

        Assert.Equal(["1"], await _client.QueryAsync("select lastval()"));
        Assert.Equal(["b.posts_id_seq"], await _client.QueryAsync(LockedSequencesSql));
    }

    [Fact]
    public async Task A_path_that_is_bound_but_never_set_hides_no_id()
    {
        await StartAsync();
        await RunAsync(_client, "set search_path = b", "begin");
        await _client.QueryAsync(
            Request.Create("", 1, Send.Parse("", "set local search_path = a"), Send.Bind(""), Send.Sync)
        );
        await RunAsync(_client, "insert into orders default values", LogSql, "commit");

        await AssertHasNewestAsync("b.orders_id_seq");
    }

    [Fact]
    public async Task Writes_to_many_combinations_of_tables_need_only_two_texts_to_read()
    {
        await _admin.QueryAsync(string.Concat(Enumerable.Range(0, 8).Select(i => $"create table t{i}(id serial);")));
        await StartAsync();
        var pid = Assert.Single(await _client.QueryAsync("select pg_backend_pid()"));
        await _client.QueryAsync("set log_statement = 'all'");
        for (var i = 0; i < 2 * WarmUpCount; i++)
            await RunAsync(
                _client,
                $"insert into t{i % 8} default values; insert into t{i / 8} default values",
                LogSql
            );
        await _client.QueryAsync($"select 'end of {pid}'");
        await Eventually.TrueAsync(() => postgres.Server.Log.Contains($"end of {pid}"));

        // pg_stat_statements ignores the constants before this point, but none within a DO block.
        var reads =
            from line in postgres.Server.Log.Split('\n')
            where line.Contains($"[{pid}]") && line.Contains("lastval()")
            select line[line.IndexOf("lastval()", StringComparison.Ordinal)..];
        Assert.Equal(2, reads.Distinct().Count());
    }

    [Fact]
    public async Task A_rewritten_call_starts_the_reads_and_a_reload_ends_them()
    {
        var config = await StartAsync(tracking: "auto");
        await _neighbor.QueryAsync(InsertSql);
        await RunAsync(_client, "begin", InsertSql, "select lastval()", "commit", InsertSql);
        await _neighbor.QueryAsync(InsertSql);
        Assert.Equal(["3"], await _client.QueryAsync("select lastval()"));
        Assert.Contains(
            "|2|0|select lastval()|calls lastval",
            (await _pooler.ConsoleAsync("SHOW STATE_CAUSES")).Output
        );
        Assert.Equal("3", await CountStateQueriesAsync());

        config.Settings["track_sequences"] = "off";
        await _pooler.ReloadAsync(config);
        await _client.QueryAsync(InsertSql);
        await _neighbor.QueryAsync(InsertSql);
        Assert.Equal("3", await CountStateQueriesAsync());
        Assert.StartsWith("error 55000", Assert.Single(await _client.QueryAsync("select lastval()")));

        await _neighbor.QueryAsync(InsertSql);
        await RunAsync(_client, "begin", InsertSql);
        Assert.Equal(["8|8"], await _client.QueryAsync("select lastval(), currval('b.orders_id_seq')"));
    }

    [Fact]
    public async Task Calls_without_tracking_do_not_exhaust_a_cached_sequence()
    {
        await _admin.QueryAsync("alter sequence b.orders_id_seq cache 1000");
        await StartAsync(tracking: "off", poolSize: 2);
        for (var i = 0; i < 20; i++)
        {
            var client = i % 2 == 0 ? _client : _neighbor;
            Assert.Equal(await client.QueryAsync($"begin; {InsertSql}"), await client.QueryAsync("select lastval()"));
            await client.QueryAsync("commit");
        }

        Assert.Equal(["t"], await _admin.QueryAsync("select max(id) < 4000 from b.orders"));
    }

    private static async Task RunAsync(RawClient client, params string[] statements)
    {
        foreach (var sql in statements)
            Assert.DoesNotContain("error", string.Concat(await client.QueryAsync(sql)));
    }

    private async Task<string> CountStateQueriesAsync() =>
        (await _pooler.ConsoleAsync("SHOW STATE_COSTS"))
            .Output.Split('\n')
            .Select(row => row.Split('|'))
            .Single(row => row[0] == _database)[3];

    private Task WaitForBlockedAsync() =>
        Eventually.TrueAsync(async () =>
            await _admin.QueryAsync(
                "select 1 from pg_stat_activity where wait_event = 'relation' and datname = current_database()"
            )
                is ["1"]
        );

    private async Task AssertHasNewestAsync(string sequence)
    {
        await _neighbor.QueryAsync(LogSql);
        Assert.Equal(
            await _admin.QueryAsync($"select last_value from {sequence}"),
            await _client.QueryAsync($"select currval('{sequence}')")
        );
    }

    private async Task<PoolerConfig> StartAsync(
        string tracking = "always",
        int poolSize = 1,
        string user = Users.Admin,
        int maxPrepared = 200
    )
    {
        var config = PoolerConfig.For(
            postgres.Server,
            ("default_pool_size", poolSize),
            ("track_sequences", tracking),
            ("max_prepared_statements", maxPrepared)
        );
        _pooler = await DcpProcess.StartAsync(config.WithoutBackgroundWork());
        _client = await RawClient.LogInAsync(_pooler.Port, _database, user);
        _neighbor = await RawClient.LogInAsync(_pooler.Port, _database, user);
        return config;
    }
}
