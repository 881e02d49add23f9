using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Pooler;

/// <summary>
/// In transaction pooling, pg_prepared_statements has the same content for a client as on its own connection: each
/// result is compared with that of PostgreSQL itself to the same steps.
/// </summary>
public sealed class PreparedStatementsViewTests(PostgresFixture postgres)
{
    private const string ViewSql = "select name, statement, parameter_types from pg_prepared_statements order by name";

    [Fact]
    public async Task A_client_sees_its_own_statements_by_its_own_names()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await StartAsync(1);
        await using var otherClient = await pooler.ConnectAsync(database);
        await PrepareAsync(otherClient, "select 'of another'");
        await using var pooledClient = await pooler.ConnectAsync(database);
        await using var directClient = await postgres.Server.ConnectAsync(database, Users.Trust);
        Assert.Equal("", await ListStatementsAsync(pooledClient));

        await AssertSameResultAsync(directClient, pooledClient, connection => PrepareAsync(connection, "select 1"));
        await AssertSameResultAsync(directClient, pooledClient, connection =>
            PrepareAsync(connection, "select $1 + 1")
        );
        Assert.Contains(
            "{integer}",
            await AssertSameResultAsync(directClient, pooledClient, ListStatementsAsync),
            StringComparison.Ordinal
        );
        Assert.Contains("of another", await ListStatementsAsync(otherClient), StringComparison.Ordinal);
        await AssertSameResultAsync(directClient, pooledClient, connection => connection.ScalarAsync("begin"));
        await AssertSameResultAsync(directClient, pooledClient, connection => PrepareAsync(connection, "select 2"));
        await AssertSameResultAsync(directClient, pooledClient, ListStatementsAsync);
        await AssertSameResultAsync(directClient, pooledClient, connection => connection.ScalarAsync("rollback"));
        await AssertSameResultAsync(directClient, pooledClient, ListStatementsAsync);
        await AssertSameResultAsync(directClient, pooledClient, UnprepareAsync);
        Assert.Equal("", await ListStatementsAsync(pooledClient));
        Assert.Contains("of another", await ListStatementsAsync(otherClient), StringComparison.Ordinal);
    }

    /// <summary>The prepared query appears exactly once in its own result.</summary>
    [Fact]
    public async Task The_query_of_the_view_may_itself_be_prepared()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await StartAsync(1);
        await using var pooledClient = await pooler.ConnectAsync(database);
        await using var directClient = await postgres.Server.ConnectAsync(database, Users.Trust);
        await AssertSameResultAsync(directClient, pooledClient, connection => PrepareAsync(connection, "select 1"));
        await using NpgsqlCommand directCommand = new(
            "select string_agg(name, ',') from pg_prepared_statements",
            directClient
        );
        await using NpgsqlCommand pooledCommand = new(directCommand.CommandText, pooledClient);
        await directCommand.PrepareAsync(TestContext.Current.CancellationToken);
        await pooledCommand.PrepareAsync(TestContext.Current.CancellationToken);

        for (var i = 0; i < 3; i++)
        {
            var expected = await directCommand.ExecuteScalarAsync(TestContext.Current.CancellationToken);
            Assert.Equal(expected, await pooledCommand.ExecuteScalarAsync(TestContext.Current.CancellationToken));
            await pooledClient.ScalarAsync("select 1");
        }
    }

    /// <summary>
    /// Only the statement that can no longer be prepared is missing from the view, and no transaction fails.
    /// </summary>
    [Fact]
    public async Task Dropping_a_table_removes_no_other_statement_from_the_view()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await StartAsync(1);
        await using var client = await pooler.ConnectAsync(database);
        await client.ScalarAsync("create table t(a int)");
        await PrepareAsync(client, "select * from t");
        await PrepareAsync(client, "select 1");
        await client.ScalarAsync("drop table t");

        Assert.EndsWith("select 1|{}", await ListStatementsAsync(client), StringComparison.Ordinal);
        await client.ScalarAsync("begin");
        Assert.EndsWith("select 1|{}", await ListStatementsAsync(client), StringComparison.Ordinal);
        Assert.Equal("1", await client.ScalarAsync("select 1"));
        await client.ScalarAsync("commit");
    }

    [Fact]
    public async Task The_view_may_be_queried_in_the_middle_of_a_batch()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await StartAsync(1);
        await using var otherClient = await pooler.ConnectAsync(database);
        await PrepareAsync(otherClient, "select 'of another'");
        await using var client = await pooler.ConnectAsync(database);
        await PrepareAsync(client, "select 1");
        for (var i = 0; i < 3; i++)
        {
            await using NpgsqlBatch batch = new(client)
            {
                BatchCommands =
                {
                    new("select 1"),
                    new("select string_agg(statement, ',') from pg_prepared_statements"),
                },
            };
            await using var reader = await batch.ExecuteReaderAsync(TestContext.Current.CancellationToken);
            await reader.NextResultAsync(TestContext.Current.CancellationToken);
            await reader.ReadAsync(TestContext.Current.CancellationToken);
            Assert.Equal("select 1", reader.GetString(0));
        }

        Assert.Contains("of another", await ListStatementsAsync(otherClient), StringComparison.Ordinal);
    }

    private Task<PoolerProcess> StartAsync(int poolSize) =>
        DcpProcess.StartAsync(PoolerConfig.For(postgres.Server, ("default_pool_size", poolSize)));

    private static async Task<T> AssertSameResultAsync<T>(
        NpgsqlConnection directClient,
        NpgsqlConnection pooledClient,
        Func<NpgsqlConnection, Task<T>> step
    )
    {
        var expected = await step(directClient);
        Assert.Equal(expected, await step(pooledClient));
        return expected;
    }

    private static async Task<bool> PrepareAsync(NpgsqlConnection connection, string sql)
    {
        await using NpgsqlCommand command = new(sql, connection);
        if (sql.Contains("$1", StringComparison.Ordinal))
            command.Parameters.Add(new NpgsqlParameter<int> { TypedValue = 0 });
        await command.PrepareAsync(TestContext.Current.CancellationToken);
        return command.IsPrepared;
    }

    private static Task<bool> UnprepareAsync(NpgsqlConnection connection)
    {
        connection.UnprepareAll();
        return Task.FromResult(true);
    }

    private static async Task<string> ListStatementsAsync(NpgsqlConnection connection)
    {
        List<string> rows = [];
        await using NpgsqlCommand command = new(ViewSql, connection) { AllResultTypesAreUnknown = true };
        await using var reader = await command.ExecuteReaderAsync(TestContext.Current.CancellationToken);
        while (await reader.ReadAsync(TestContext.Current.CancellationToken))
            rows.Add($"{reader.GetString(0)}|{reader.GetString(1)}|{reader.GetString(2)}");
        return string.Join('\n', rows);
    }
}
