using Dcp.SystemTests.Isolation;
using Dcp.SystemTests.Support;
using Dcp.SystemTests.Wire;

namespace Dcp.SystemTests.Pooler;

/// <summary>currval and lastval return the client's own number or an error, on a server that clients share.</summary>
public sealed class SequenceTests(PostgresFixture postgres)
{
    private const string UndefinedError = "error 55000";

    /// <summary>The trigger of <c>watched</c> may change the session, so dcp resets the server after it.</summary>
    private const string SchemaSql = """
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
    public async Task No_client_gets_another_client_s_sequence_value(string table, string query, bool isExtended)
    {
        var database = await CreateDatabaseAsync();
        await using var pooler = await StartAsync();
        using var firstClient = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        using var secondClient = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        var insertSql = $"insert into {table} default values returning id";
        Assert.Equal(["1"], await QueryAsync(firstClient, insertSql, isExtended));
        Assert.Equal(["1"], await QueryAsync(firstClient, query, isExtended));
        AssertUndefined(await QueryAsync(secondClient, query, isExtended));

        Assert.Equal(["2"], await QueryAsync(secondClient, "select nextval('numbers')", isExtended));
        Assert.Equal(["1"], await QueryAsync(firstClient, query, isExtended));

        // Within a transaction no other client can use the server.
        await QueryAsync(firstClient, "begin", isExtended);
        Assert.Equal(["3"], await QueryAsync(firstClient, insertSql, isExtended));
        Assert.Equal(["3"], await QueryAsync(firstClient, query, isExtended));
        await QueryAsync(firstClient, "commit", isExtended);
    }

    [Theory]
    [InlineData("do $$begin perform CurrVal('numbers'); end$$")]
    [InlineData("execute recall")]
    public async Task A_block_or_a_prepared_statement_gets_no_other_client_s_sequence_value(string query)
    {
        var database = await CreateDatabaseAsync();
        await using var pooler = await StartAsync();
        using var firstClient = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        using var secondClient = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        await secondClient.QueryAsync("prepare recall as select lastval()");
        Assert.Equal(["1"], await firstClient.QueryAsync("insert into plain default values returning id"));

        AssertUndefined(await secondClient.QueryAsync(query));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_sequence_value_from_a_function_is_known_within_its_transaction(bool isExtended)
    {
        var database = await CreateDatabaseAsync();
        await using var pooler = await StartAsync();
        using var firstClient = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        using var secondClient = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        Assert.Equal(["1"], await QueryAsync(secondClient, "select draw()", isExtended));

        await QueryAsync(firstClient, "begin", isExtended);
        Assert.Equal(["2"], await QueryAsync(firstClient, "select draw()", isExtended));
        Assert.Equal(["2"], await QueryAsync(firstClient, "select lastval()", isExtended));
    }

    [Theory]
    [MemberData(nameof(Queries))]
    public async Task A_client_gets_its_own_sequence_value_on_a_server_that_others_have_used(
        string table,
        string query,
        bool isExtended
    )
    {
        var database = await CreateDatabaseAsync();
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(
                postgres.Server,
                ("default_pool_size", 2),
                ("server_round_robin", 1),
                ("track_sequences", "always")
            )
        );
        using var firstClient = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        using var secondClient = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        var insertSql = $"insert into {table} default values returning id";
        await firstClient.QueryAsync($"begin; {insertSql}");
        await secondClient.QueryAsync(insertSql);
        await firstClient.QueryAsync("commit");

        using var thirdClient = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        Assert.Equal(["3"], await QueryAsync(thirdClient, insertSql, isExtended));
        Assert.Equal(["3"], await QueryAsync(thirdClient, query, isExtended));
    }

    [Fact]
    public async Task A_write_that_is_followed_by_lastval_does_not_see_another_clients_number()
    {
        var database = await CreateDatabaseAsync();
        await using var pooler = await StartAsync();
        using var firstClient = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        using var secondClient = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        await firstClient.QueryAsync("insert into plain default values");
        Assert.Equal(["1"], await firstClient.QueryAsync("select lastval()"));

        await secondClient.QueryAsync("insert into plain values (7)");

        AssertUndefined(await secondClient.QueryAsync("select lastval()"));
    }

    [Fact]
    public async Task Resetting_a_server_wastes_no_cached_sequence_values()
    {
        var database = await CreateDatabaseAsync($"{SchemaSql}; alter sequence numbers cache 100");
        await using var pooler = await StartAsync();
        using var firstClient = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        using var secondClient = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);

        Assert.Equal(["1"], await firstClient.QueryAsync("insert into watched default values returning id"));
        Assert.Equal(["2"], await secondClient.QueryAsync("insert into watched default values returning id"));
        Assert.Equal(["3"], await firstClient.QueryAsync("insert into watched default values returning id"));
    }

    [Theory]
    [InlineData("insert into plain values (1 / 0)")]
    [InlineData("do $$ begin raise 'no'; end $$")]
    [InlineData("begin; update plain set id = 1 / 0; rollback")]
    public async Task A_failed_write_does_not_uncover_another_client_s_value(string writeSql)
    {
        var database = await CreateDatabaseAsync();
        await using var pooler = await StartAsync();
        using var firstClient = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        foreach (var isPipelined in (bool[])[true, false])
        {
            using var secondClient = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
            await firstClient.QueryAsync("insert into plain default values");
            Request[] requests =
            [
                Request.Query(writeSql),
                Request.Query("rollback"),
                Request.Query("select lastval()"),
            ];

            List<string> response = [];
            foreach (var request in isPipelined ? [Request.Pipeline(requests)] : requests)
                response.AddRange(await secondClient.QueryAsync(request));

            Assert.StartsWith(UndefinedError, response[^1], StringComparison.Ordinal);
        }
    }

    private static void AssertUndefined(List<string> response) =>
        Assert.StartsWith(UndefinedError, Assert.Single(response), StringComparison.Ordinal);

    private static Task<List<string>> QueryAsync(RawClient client, string sql, bool isExtended) =>
        client.QueryAsync(
            isExtended
                ? Request.Create(sql, 1, Send.Parse("", sql), Send.Bind(""), Send.Execute, Send.Sync)
                : Request.Query(sql)
        );

    private Task<PoolerProcess> StartAsync() =>
        DcpProcess.StartAsync(PoolerConfig.For(postgres.Server, ("default_pool_size", 1)));

    private async Task<string> CreateDatabaseAsync(string schemaSql = SchemaSql)
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var admin = await postgres.ConnectAsync(database, Users.Admin);
        await admin.ExecuteAsync(schemaSql);
        return database;
    }
}
