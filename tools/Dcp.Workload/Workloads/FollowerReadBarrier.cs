using Dcp.Terminal;
using Dcp.Workload.Connections;
using Npgsql;

namespace Dcp.Workload.Workloads;

/// <summary>
/// Ends a load on CockroachDB. Follower reads see the data of a few seconds ago, so a run that began at once would find
/// no table, or the rows of the previous load.
/// </summary>
internal static class FollowerReadBarrier
{
    /// <summary>The most by which the clocks of two nodes may differ (--max-offset).</summary>
    private static readonly TimeSpan s_maxClockOffset = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(2);

    /// <summary>Waits until a follower read on any node sees everything that has been committed so far.</summary>
    /// <param name="table">A table that the read must find, as SQL; null for none.</param>
    /// <exception cref="ExternalFailureException">Follower reads are minutes behind.</exception>
    public static async Task WaitAsync(
        NpgsqlConnection connection,
        Dialect dialect,
        string? table,
        TimeProvider time,
        CancellationToken cancellation
    )
    {
        if (dialect != Dialect.CockroachDb)
            return;
        var startedAt = time.GetTimestamp();
        var loadedAt = await connection.QueryScalarAsync<DateTime>("SELECT now()", cancellation);
        while (
            await QueryReadTimeAsync(connection, table ?? "(VALUES (1)) AS one", cancellation)
            < loadedAt + s_maxClockOffset
        )
        {
            if (time.GetElapsedTime(startedAt) > s_timeout)
                throw new ExternalFailureException(
                    $"the data is loaded, but follower reads do not see it after {s_timeout.TotalMinutes} minutes; "
                        + "check the cluster setting kv.closed_timestamp.target_duration"
                );
            await Task.Delay(s_pollInterval, time, cancellation);
        }
    }

    private static async Task<DateTime> QueryReadTimeAsync(
        NpgsqlConnection connection,
        string table,
        CancellationToken cancellation
    )
    {
        try
        {
            // In a historical read, now() is the time that it reads. The count gives one row without a scan.
            return await connection.QueryScalarAsync<DateTime>(
                $"SELECT now(), count(*) FROM {table} AS OF SYSTEM TIME follower_read_timestamp() WHERE false",
                cancellation
            );
        }
        catch (PostgresException e)
            when (e.SqlState
                    is PostgresErrorCodes.UndefinedTable
                        or PostgresErrorCodes.InvalidSchemaName
                        or PostgresErrorCodes.InvalidCatalogName
                        or PostgresErrorCodes.InsufficientPrivilege
            )
        {
            // The catalog is read at that time too.
            return DateTime.MinValue;
        }
    }
}
