using Dcp.Workload.Connections;
using Npgsql;

namespace Dcp.Workload.Workloads.Flights;

/// <summary>Estimates the number of flights from the server's statistics.</summary>
internal static class FlightCountEstimator
{
    private const string PostgresEstimateSql = "SELECT reltuples::BIGINT FROM pg_class WHERE oid = 'flights'::REGCLASS";
    private const string CockroachEstimateSql =
        "SELECT row_count::INT8 FROM [SHOW STATISTICS FOR TABLE flights] ORDER BY created DESC LIMIT 1";

    private const string CountSql = "SELECT count(*) FROM flights";

    /// <exception cref="PostgresException">The table does not exist (42P01).</exception>
    public static async Task<long> EstimateAsync(
        NpgsqlConnection connection,
        Dialect dialect,
        CancellationToken cancellation
    )
    {
        var estimateSql = dialect == Dialect.CockroachDb ? CockroachEstimateSql : PostgresEstimateSql;
        var rowCount = await connection.QueryScalarAsync<long>(estimateSql, cancellation);

        // Count the rows if there are no statistics yet.
        return rowCount > 0 ? rowCount : await connection.QueryScalarAsync<long>(CountSql, cancellation);
    }
}
