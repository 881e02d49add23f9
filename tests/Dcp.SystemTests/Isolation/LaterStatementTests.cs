using System.Buffers;
using Dcp.SystemTests.Support;
using Dcp.SystemTests.Wire;

namespace Dcp.SystemTests.Isolation;

/// <summary>A statement gets dcp's steps wherever it stands in a request, and again when it is replayed.</summary>
public sealed class LaterStatementTests(PostgresFixture postgres)
{
    /// <summary>No superuser: a transaction that changes is_superuser is not replayed.</summary>
    private const string LoginRole = Users.Trust;

    private const string SchemaSql = """
        create table orders(id serial, who text default current_user);
        create schema acme;
        create table acme.orders(like orders including all);
        create sequence attempts;
        create function last_id() returns int8 language sql as 'select lastval()';
        create function conflict_once() returns void language plpgsql as
            $$begin if nextval('public.attempts') = 1 then raise serialization_failure; end if; end$$;
        grant usage on schema acme to public;
        grant all on orders, acme.orders, orders_id_seq, attempts to public
        """;

    private static readonly string s_padding = $"/* {new string('x', 200_000)} */";

    private static readonly Dictionary<string, Func<string, Request>> s_positions = new()
    {
        ["after BEGIN in a batch"] = sql => Batch(1, [.. Run("begin"), .. Run(sql), .. Run("commit"), Send.Sync]),
        ["after a SET in a batch"] = sql => Batch(1, [.. Run("set local work_mem = 999"), .. Run(sql), Send.Sync]),
        ["named, after BEGIN"] = sql =>
            Batch(
                1,
                [Send.Parse("s", sql), .. Run("begin"), Send.Bind("s"), Send.Execute, .. Run("commit"), Send.Sync]
            ),
        ["after a Flush"] = sql => Batch(1, [.. Run("begin"), Send.Flush, .. Run(sql), .. Run("commit"), Send.Sync]),
        ["in a pipeline's second batch"] = sql =>
            Batch(2, [.. Run("begin"), Send.Sync, .. Run("savepoint a"), .. Run(sql), .. Run("commit"), Send.Sync]),
        ["after a ROLLBACK in a batch"] = sql =>
            Batch(2, [Send.Query("begin; select 1 / 0"), .. Run("rollback"), .. Run(sql), Send.Sync]),
        ["after a ROLLBACK in a query"] = sql =>
            Batch(2, [Send.Query("begin; select 1 / 0"), Send.Query($"rollback; {sql}")]),
        ["in a query that ends a batch"] = sql => Batch(2, [.. Run("begin"), Send.Query($"commit; {sql}"), Send.Sync]),
        ["in a long query"] = sql => Request.Query($"begin {s_padding}; commit; {sql}"),
        ["in a long Parse"] = sql => Batch(1, [.. Run("begin"), .. Run(s_padding + sql), .. Run("commit"), Send.Sync]),
    };

    public static TheoryData<string> Positions => [.. s_positions.Keys];

    [Theory]
    [MemberData(nameof(Positions))]
    public async Task No_client_reads_the_sequence_value_of_another(string position)
    {
        await using var pooler = await StartAsync(poolSize: 1);
        foreach (var sql in (string[])["select lastval()", "select currval('orders_id_seq')", "select last_id()"])
        {
            using var anna = await pooler.LogInAsync(KeyValuePair.Create("options", "-c work_mem=777"));
            using var ben = await pooler.LogInAsync();
            await ben.QueryAsync("insert into orders default values");

            var response = await anna.QueryAsync(s_positions[position](sql));

            Assert.StartsWith("error 55000", response[^1], StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_query_that_is_too_long_to_analyze_reads_no_other_client_s_sequence_value()
    {
        await using var pooler = await StartAsync(poolSize: 1);
        using var anna = await pooler.LogInAsync();
        using var ben = await pooler.LogInAsync();
        await ben.QueryAsync("insert into orders default values");

        var response = await anna.QueryAsync($"select lastval() -- {new string('x', 2_000_000)}");

        Assert.StartsWith("error 55000", Assert.Single(response), StringComparison.Ordinal);
    }

    [Theory]
    [MemberData(nameof(Positions))]
    public async Task A_client_is_terminated_by_its_process_id(string position)
    {
        await using var pooler = await StartAsync(poolSize: 3);
        using var anna = await pooler.LogInAsync();
        await using var target = await pooler.Pooler.ConnectAsync("app");
        var sql = $"select pg_terminate_backend({target.ProcessID})";

        // A named statement may run later, so its text keeps the id.
        var request = position.StartsWith("named", StringComparison.Ordinal)
            ? Batch(
                1,
                [
                    Send.Parse("s", "select pg_terminate_backend($1)"),
                    Send.Flush,
                    .. Run("begin"),
                    Send.Bind("s", $"{target.ProcessID}"),
                    Send.Execute,
                    Send.Sync,
                ]
            )
            : s_positions[position](sql);

        Assert.Equal("t", (await anna.QueryAsync(request))[^1]);
        await Assert.ThrowsAnyAsync<Npgsql.NpgsqlException>(() => target.ScalarAsync("select 1"));
    }

    [Theory]
    [MemberData(nameof(Positions))]
    public async Task A_RESET_restores_the_startup_parameter(string position)
    {
        await using var pooler = await StartAsync(poolSize: 1);
        using var anna = await pooler.LogInAsync(KeyValuePair.Create("search_path", "acme"));
        await anna.QueryAsync("set search_path = public");

        await anna.QueryAsync(s_positions[position]("reset search_path"));

        Assert.Equal(["acme"], await anna.QueryAsync("show search_path"));
    }

    [Theory]
    [InlineData("search_path", "acme", "set search_path = public", "reset search_path", "acme.orders", LoginRole)]
    [InlineData("search_path", "acme", "set search_path = public", "reset all", "acme.orders", LoginRole)]
    [InlineData("role", "pg_database_owner", "set role none", "reset role", "public.orders", "pg_database_owner")]
    public async Task A_replay_sees_the_startup_parameter_after_a_RESET(
        string name,
        string value,
        string setSql,
        string resetSql,
        string table,
        string user
    )
    {
        await using var pooler = await StartAsync(poolSize: 1, "retry_transactions=3");
        using var anna = await RawClient.LogInAsync(
            pooler.Pooler.Port,
            "app",
            LoginRole,
            KeyValuePair.Create("options", $"-c {name}={value}")
        );
        string[] statements =
        [
            "begin",
            setSql,
            resetSql,
            "insert into orders default values",
            "select public.conflict_once()",
            "commit",
        ];

        List<string> errors = [];
        foreach (var sql in statements)
            errors.AddRange(
                (await anna.QueryAsync(sql)).Where(line => line.StartsWith("error", StringComparison.Ordinal))
            );

        Assert.Empty(errors);
        Assert.Equal([user], await anna.QueryAsync($"select who from {table}"));
        Assert.Equal(["2"], await anna.QueryAsync("select last_value from public.attempts"));
    }

    private static Action<IBufferWriter<byte>>[] Run(string sql) => [Send.Parse("", sql), Send.Bind(""), Send.Execute];

    private static Request Batch(int responseCount, Action<IBufferWriter<byte>>[] messages) =>
        Request.Create("", responseCount, messages);

    private async Task<TestPooler> StartAsync(int poolSize, string entryOptions = "")
    {
        var database = await postgres.CreateDatabaseAsync();
        await using (var admin = await postgres.ConnectAsync(database, Users.Admin))
            await admin.ExecuteAsync($"{SchemaSql}; alter database {database} owner to {LoginRole}");
        PoolerConfig config = new();
        config.Databases["app"] =
            $"host=127.0.0.1 port={postgres.Port} dbname={database} pool_size={poolSize} {entryOptions}";
        config.Settings["pool_mode"] = "transaction";
        config.Settings["ignore_startup_parameters"] = "";
        config.Settings["track_extra_parameters"] = "work_mem, role";
        return new(await DcpProcess.StartAsync(config));
    }

    private sealed record TestPooler(PoolerProcess Pooler) : IAsyncDisposable
    {
        internal Task<RawClient> LogInAsync(params KeyValuePair<string, string>[] startup) =>
            RawClient.LogInAsync(Pooler.Port, "app", Users.Admin, startup);

        public ValueTask DisposeAsync() => Pooler.DisposeAsync();
    }
}
