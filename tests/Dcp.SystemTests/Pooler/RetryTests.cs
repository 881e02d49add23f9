using System.Globalization;
using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Pooler;

/// <summary>
/// retry_serialization with PostgreSQL's own conflicts: clients that change the same rows under SERIALIZABLE, by single
/// statements.
/// </summary>
public sealed class RetryTests(PostgresFixture postgres)
{
    private const int ClientCount = 12;
    private const int Rounds = 60;

    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    public async Task Conflicts_reach_the_client_only_without_retries(int maxRetries)
    {
        var database = await postgres.CreateDatabaseAsync();
        PoolerConfig config = new();
        config.Databases["app"] =
            $"host=127.0.0.1 port={postgres.Port} dbname={database} retry_serialization={maxRetries} connect_query='set default_transaction_isolation to serializable'";
        config.Settings["default_pool_size"] = "8";
        await using var pooler = await DcpProcess.StartAsync(config);
        await using (var setupConnection = await pooler.ConnectAsync("app", Users.Admin))
        {
            await setupConnection.ExecuteAsync("create table counts (id int primary key, n int)");
            await setupConnection.ExecuteAsync("insert into counts select i, 0 from generate_series(1, 3) i");
        }

        var conflictCounts = await Task.WhenAll(
            Enumerable.Range(0, ClientCount).Select(i => IncrementAsync(pooler, usesPrepare: i % 2 == 0))
        );

        var conflicts = conflictCounts.Sum();
        var retryStats = (await pooler.ConsoleAsync("SHOW RETRIES")).Output.Trim().Split('|');
        await using var checkConnection = await pooler.ConnectAsync("app", Users.Admin);
        // Each success has added one to the sum, no more and no less.
        Assert.Equal(
            ((ClientCount * Rounds) - conflicts).ToString(CultureInfo.InvariantCulture),
            await checkConnection.ScalarAsync("select sum(n) from counts")
        );
        if (maxRetries == 0)
        {
            Assert.True(conflicts > 0, "there was no conflict");
            Assert.Equal(["0", "0", "0", "0", "0"], retryStats[2..7]);
        }
        else
        {
            Assert.Equal(0, conflicts);
            Assert.NotEqual("0", retryStats[3]);
            Assert.NotEqual("0", retryStats[4]);
            Assert.Equal("0", retryStats[5]);
        }
    }

    /// <summary>
    /// Transfers between three accounts: each transaction reads two of them and writes new amounts. The sum must stay
    /// the same, whether the client or dcp retries.
    /// </summary>
    [Theory]
    [InlineData(0)]
    [InlineData(100)]
    public async Task Retried_transactions_keep_the_total_balance(int maxRetries)
    {
        var database = await postgres.CreateDatabaseAsync();
        PoolerConfig config = new();
        config.Databases["app"] =
            $"host=127.0.0.1 port={postgres.Port} dbname={database} retry_transactions={maxRetries} connect_query='set default_transaction_isolation to serializable'";
        config.Settings["default_pool_size"] = "8";
        await using var pooler = await DcpProcess.StartAsync(config);
        await using var checkConnection = await pooler.ConnectAsync("app", Users.Admin);
        await checkConnection.ExecuteAsync(
            "create table accounts (id int primary key, amount int, moves int default 0)"
        );
        await checkConnection.ExecuteAsync("insert into accounts select i, 1000 from generate_series(1, 3) i");

        var conflictCounts = await Task.WhenAll(
            Enumerable.Range(0, ClientCount).Select(i => TransferAsync(pooler, i, usesPrepare: i % 2 == 0))
        );

        var conflicts = conflictCounts.Sum();
        Assert.Equal("3000", await checkConnection.ScalarAsync("select sum(amount) from accounts"));
        Assert.Equal(
            (2 * ((ClientCount * Rounds) - conflicts)).ToString(CultureInfo.InvariantCulture),
            await checkConnection.ScalarAsync("select sum(moves) from accounts")
        );
        var retryStats = (await pooler.ConsoleAsync("SHOW RETRIES")).Output.Trim().Split('|');
        Assert.Equal($"{maxRetries}", retryStats[7]);
        if (maxRetries == 0)
            Assert.True(conflicts > 0, "there was no conflict");
        else
            Assert.Equal((0, true, "0"), (conflicts, retryStats[9] != "0", retryStats[10]));
    }

    /// <summary>
    /// Makes transfers, and continues with the next one after a conflict. Returns the number of conflicts that reached
    /// the client.
    /// </summary>
    private static async Task<int> TransferAsync(PoolerProcess pooler, int clientNumber, bool usesPrepare)
    {
        await using var connection = await pooler.ConnectAsync("app", Users.Admin);
        await using NpgsqlCommand updateCommand = new(
            "update accounts set amount = amount + $1, moves = moves + 1 where id = $2",
            connection
        );
        var (amountParameter, idParameter) = (new NpgsqlParameter<int>(), new NpgsqlParameter<int>());
        updateCommand.Parameters.Add(amountParameter);
        updateCommand.Parameters.Add(idParameter);
        if (usesPrepare)
            await updateCommand.PrepareAsync(TestContext.Current.CancellationToken);
        var conflicts = 0;
        for (var i = 0; i < Rounds; i++)
        {
            try
            {
                await connection.ExecuteAsync("begin");
                // Always in the same order: there is no deadlock.
                var sourceAccountId = 1 + ((i + clientNumber) % 2);
                (amountParameter.TypedValue, idParameter.TypedValue) = (-1, sourceAccountId);
                await updateCommand.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
                (amountParameter.TypedValue, idParameter.TypedValue) = (1, 3);
                await updateCommand.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
                await connection.ExecuteAsync("commit");
            }
            catch (PostgresException exception) when (exception.SqlState == "40001")
            {
                conflicts++;
                await connection.ExecuteAsync("rollback");
            }
        }

        return conflicts;
    }

    /// <summary>Increments the counters repeatedly. Returns the number of conflicts that reached the client.</summary>
    private static async Task<int> IncrementAsync(PoolerProcess pooler, bool usesPrepare)
    {
        await using var connection = await pooler.ConnectAsync("app", Users.Admin);
        await using NpgsqlCommand command = new(
            "update counts set n = n + 1 where id = 1 + (select sum(n) from counts) % 3",
            connection
        );
        if (usesPrepare)
            await command.PrepareAsync(TestContext.Current.CancellationToken);
        var conflicts = 0;
        for (var i = 0; i < Rounds; i++)
        {
            try
            {
                await command.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
            }
            catch (PostgresException exception) when (exception.SqlState == PostgresErrorCodes.SerializationFailure)
            {
                conflicts++;
            }
        }

        return conflicts;
    }
}
