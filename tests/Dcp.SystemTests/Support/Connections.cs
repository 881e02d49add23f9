using Npgsql;

namespace Dcp.SystemTests.Support;

/// <summary>
/// Real connections: Npgsql's own pool is off, and Npgsql sends no queries of its own.
/// </summary>
public static class Connections
{
    public static string GetConnectionString(
        int port,
        string database,
        string user,
        string password = Users.Password
    ) =>
        new NpgsqlConnectionStringBuilder
        {
            Host = "127.0.0.1",
            Port = port,
            Database = database,
            Username = user,
            Password = password,
            Pooling = false,
            NoResetOnClose = true,
            SslMode = SslMode.Disable,
            Timeout = 60,
            CommandTimeout = 60,

            // Time (milliseconds) after which Npgsql abandons a connection whose canceled query has not ended: the
            // default of two seconds is too short on a busy machine.
            CancellationTimeout = 30_000,
        }.ConnectionString;

    public static async Task<NpgsqlConnection> OpenAsync(
        int port,
        string database,
        string user,
        string password = Users.Password
    )
    {
        // Unpooled, the source holds nothing that would need disposal.
        var source = new NpgsqlSlimDataSourceBuilder(GetConnectionString(port, database, user, password))
            .ConfigureTypeLoading(types => types.EnableTypeLoading(false))
            .Build();
        return await source.OpenConnectionAsync(TestContext.Current.CancellationToken);
    }

    /// <summary>
    /// Cancels the command when its <c>pg_sleep</c> is running, and asserts that it fails as canceled.
    /// </summary>
    /// <param name="direct">A direct connection to the same server.</param>
    public static async Task CancelSleepAsync(this NpgsqlCommand sleepCommand, NpgsqlConnection direct)
    {
        var sleepTask = sleepCommand.ExecuteNonQueryAsync(CancellationToken.None);
        await direct.WaitUntilSleepingAsync(sleepCommand.Connection!.Database);
        sleepCommand.Cancel();
        var cancelError = await Assert.ThrowsAnyAsync<OperationCanceledException>(() => sleepTask);
        Assert.Equal(
            PostgresErrorCodes.QueryCanceled,
            Assert.IsType<PostgresException>(cancelError.InnerException).SqlState
        );
    }

    /// <summary>Waits until a session in the database sleeps: from then on a cancel request has an effect.</summary>
    /// <param name="queryText">Part of the statement's text, if other sessions may sleep there as well.</param>
    public static Task WaitUntilSleepingAsync(this NpgsqlConnection direct, string database, string queryText = "") =>
        Eventually.EqualAsync("1", () =>
            direct.ScalarAsync(
                $"select count(*) from pg_stat_activity where datname = '{database}' "
                    + $"and wait_event = 'PgSleep' and query like '%{queryText}%'"
            )
        );

    /// <summary>Waits until a session in the database waits for a lock.</summary>
    public static Task WaitUntilWaitingForLockAsync(this NpgsqlConnection direct, string database) =>
        Eventually.MatchAsync(
            () =>
                direct.ScalarAsync(
                    $"select count(*) from pg_stat_activity where datname = '{database}' and wait_event_type = 'Lock'"
                ),
            waitingCount => waitingCount != "0"
        );

    public static async Task<int> ExecuteAsync(this NpgsqlConnection connection, string sql)
    {
        await using NpgsqlCommand command = new(sql, connection);
        return await command.ExecuteNonQueryAsync(TestContext.Current.CancellationToken);
    }

    /// <summary>The first column of the first row, as text.</summary>
    public static async Task<string?> ScalarAsync(this NpgsqlConnection connection, string sql)
    {
        await using NpgsqlCommand command = new(sql, connection);
        var value = await command.ExecuteScalarAsync(TestContext.Current.CancellationToken);
        return value is null or DBNull
            ? null
            : Convert.ToString(value, System.Globalization.CultureInfo.InvariantCulture);
    }
}
