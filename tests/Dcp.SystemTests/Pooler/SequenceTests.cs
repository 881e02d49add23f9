using Dcp.SystemTests.Isolation;
using Dcp.SystemTests.Support;
using Dcp.SystemTests.Wire;

namespace Dcp.SystemTests.Pooler;

/// <summary>currval and lastval return the client's own number or an error, on a server that clients share.</summary>
public sealed class SequenceTests(PostgresFixture postgres)
{
    private const string UndefinedError = "error 55000";

    /// <summary>The trigger of <c>watched</c> may change the session, so dcp resets the server after it.</summary>
    private const string Schema = """
        create sequence numbers;
        create table plain(id int default nextval('numbers'));
        create table watched(id int default nextval('numbers'));
        create function note() returns trigger language plpgsql
            as $$begin perform set_config('app.seen', 'yes', false); return new; end$$;
        create trigger note before insert on watched for each row execute function note();
        create function draw() returns bigint language sql as $$select nextval('numbers')$$
        """;

    public static MatrixTheoryData<string, string, bool> Queries =>
        new(["plain", "watched"], ["select currval('numbers')", "select lastval()"], [false, true]);

    [Theory]
    [MemberData(nameof(Queries))]
    public async Task No_client_gets_another_client_s_sequence_value(string table, string query, bool extended)
    {
        var database = await CreateDatabaseAsync();
        await using var pooler = await StartAsync();
        using var one = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        using var two = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        var insert = $"insert into {table} default values returning id";
        Assert.Equal(["1"], await QueryAsync(one, insert, extended));
        Assert.Equal(["1"], await QueryAsync(one, query, extended));
        AssertUndefined(await QueryAsync(two, query, extended));

        Assert.Equal(["2"], await QueryAsync(two, "select nextval('numbers')", extended));
        AssertUndefined(await QueryAsync(one, query, extended));

        // Within a transaction no other client can use the server.
        await QueryAsync(one, "begin", extended);
        Assert.Equal(["3"], await QueryAsync(one, insert, extended));
        Assert.Equal(["3"], await QueryAsync(one, query, extended));
        await QueryAsync(one, "commit", extended);
    }

    [Theory]
    [InlineData("do $$begin perform CurrVal('numbers'); end$$")]
    [InlineData("execute recall")]
    public async Task A_block_or_a_prepared_statement_gets_no_other_client_s_sequence_value(string query)
    {
        var database = await CreateDatabaseAsync();
        await using var pooler = await StartAsync();
        using var one = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        using var two = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        await two.QueryAsync("prepare recall as select lastval()");
        Assert.Equal(["1"], await one.QueryAsync("insert into plain default values returning id"));

        AssertUndefined(await two.QueryAsync(query));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_sequence_value_from_a_function_is_known_within_its_transaction(bool extended)
    {
        var database = await CreateDatabaseAsync();
        await using var pooler = await StartAsync();
        using var one = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        using var two = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        Assert.Equal(["1"], await QueryAsync(two, "select draw()", extended));

        await QueryAsync(one, "begin", extended);
        Assert.Equal(["2"], await QueryAsync(one, "select draw()", extended));
        Assert.Equal(["2"], await QueryAsync(one, "select lastval()", extended));
    }

    [Theory]
    [MemberData(nameof(Queries))]
    public async Task A_client_gets_its_number_on_servers_that_others_have_used_before(
        string table,
        string query,
        bool extended
    )
    {
        var database = await CreateDatabaseAsync();
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("default_pool_size", 2), ("server_round_robin", 1))
        );
        using var one = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        using var two = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        var insert = $"insert into {table} default values returning id";
        await one.QueryAsync($"begin; {insert}");
        await two.QueryAsync(insert);
        await one.QueryAsync("commit");

        using var three = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        Assert.Equal(["3"], await QueryAsync(three, insert, extended));
        Assert.Equal(["3"], await QueryAsync(three, query, extended));
    }

    [Fact]
    public async Task A_write_that_is_followed_by_lastval_does_not_see_another_clients_number()
    {
        var database = await CreateDatabaseAsync();
        await using var pooler = await StartAsync();
        using var one = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        using var two = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        await one.QueryAsync("insert into plain default values");
        Assert.Equal(["1"], await one.QueryAsync("select lastval()"));

        await two.QueryAsync("insert into plain values (7)");

        AssertUndefined(await two.QueryAsync("select lastval()"));
    }

    [Fact]
    public async Task Resetting_a_server_wastes_no_cached_numbers()
    {
        var database = await CreateDatabaseAsync($"{Schema}; alter sequence numbers cache 100");
        await using var pooler = await StartAsync();
        using var one = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        using var two = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);

        Assert.Equal(["1"], await one.QueryAsync("insert into watched default values returning id"));
        Assert.Equal(["2"], await two.QueryAsync("insert into watched default values returning id"));
        Assert.Equal(["3"], await one.QueryAsync("insert into watched default values returning id"));
    }

    private static void AssertUndefined(List<string> response) =>
        Assert.StartsWith(UndefinedError, Assert.Single(response), StringComparison.Ordinal);

    private static Task<List<string>> QueryAsync(RawClient client, string sql, bool extended) =>
        client.QueryAsync(
            extended
                ? Request.Create(sql, 1, Send.Parse("", sql), Send.Bind(""), Send.Execute, Send.Sync)
                : Request.Query(sql)
        );

    private Task<PoolerProcess> StartAsync() =>
        DcpProcess.StartAsync(PoolerConfig.For(postgres.Server, ("default_pool_size", 1)));

    private async Task<string> CreateDatabaseAsync(string schema = Schema)
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var admin = await postgres.ConnectAsync(database, Users.Admin);
        await admin.ExecuteAsync(schema);
        return database;
    }
}
