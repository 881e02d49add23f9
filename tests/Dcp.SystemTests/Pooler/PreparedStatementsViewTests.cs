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
        await using var other = await pooler.ConnectAsync(database);
        await PrepareAsync(other, "select 'of another'");
        await using var shared = await pooler.ConnectAsync(database);
        await using var dedicated = await postgres.Server.ConnectAsync(database, Users.Trust);
        Assert.Equal("", await ListStatementsAsync(shared));

        await AssertSameResultAsync(dedicated, shared, connection => PrepareAsync(connection, "select 1"));
        await AssertSameResultAsync(dedicated, shared, connection => PrepareAsync(connection, "select $1 + 1"));
        Assert.Contains(
            "{integer}",
            await AssertSameResultAsync(dedicated, shared, ListStatementsAsync),
            StringComparison.Ordinal
        );
        Assert.Contains("of another", await ListStatementsAsync(other), StringComparison.Ordinal);
        await AssertSameResultAsync(dedicated, shared, connection => connection.ScalarAsync("begin"));
        await AssertSameResultAsync(dedicated, shared, connection => PrepareAsync(connection, "select 2"));
        await AssertSameResultAsync(dedicated, shared, ListStatementsAsync);
        await AssertSameResultAsync(dedicated, shared, connection => connection.ScalarAsync("rollback"));
        await AssertSameResultAsync(dedicated, shared, ListStatementsAsync);
        await AssertSameResultAsync(dedicated, shared, UnprepareAsync);
        Assert.Equal("", await ListStatementsAsync(shared));
        Assert.Contains("of another", await ListStatementsAsync(other), StringComparison.Ordinal);
    }

    /// <summary>The query is a statement like others, and is in its own result, once.</summary>
    [Fact]
    public async Task The_query_of_the_view_may_itself_be_prepared()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await StartAsync(1);
        await using var shared = await pooler.ConnectAsync(database);
        await using var dedicated = await postgres.Server.ConnectAsync(database, Users.Trust);
        await AssertSameResultAsync(dedicated, shared, connection => PrepareAsync(connection, "select 1"));
        await using NpgsqlCommand direct = new("select string_agg(name, ',') from pg_prepared_statements", dedicated);
        await using NpgsqlCommand pooled = new(direct.CommandText, shared);
        await direct.PrepareAsync(TestContext.Current.CancellationToken);
        await pooled.PrepareAsync(TestContext.Current.CancellationToken);

        for (var i = 0; i < 3; i++)
        {
            var expected = await direct.ExecuteScalarAsync(TestContext.Current.CancellationToken);
            Assert.Equal(expected, await pooled.ExecuteScalarAsync(TestContext.Current.CancellationToken));
            await shared.ScalarAsync("select 1");
        }
    }

    /// <summary>
    /// Only the statement that can no longer be prepared is missing from the view, and no transaction fails.
    /// </summary>
    [Fact]
    public async Task A_table_that_is_removed_hides_no_other_statement()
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
        await using var other = await pooler.ConnectAsync(database);
        await PrepareAsync(other, "select 'of another'");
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

        Assert.Contains("of another", await ListStatementsAsync(other), StringComparison.Ordinal);
    }

    private Task<PoolerProcess> StartAsync(int poolSize) =>
        DcpProcess.StartAsync(PoolerConfig.For(postgres.Server, ("default_pool_size", poolSize)));

    private static async Task<T> AssertSameResultAsync<T>(
        NpgsqlConnection dedicated,
        NpgsqlConnection shared,
        Func<NpgsqlConnection, Task<T>> step
    )
    {
        var expected = await step(dedicated);
        Assert.Equal(expected, await step(shared));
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
