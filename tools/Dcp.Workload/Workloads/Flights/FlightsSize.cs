using Dcp.Workload.Connections;
using Npgsql;

namespace Dcp.Workload.Workloads.Flights;

/// <summary>Estimates the number of flights from the server's statistics.</summary>
internal static class FlightsSize
{
    private const string PostgreSqlEstimate = "SELECT reltuples::BIGINT FROM pg_class WHERE oid = 'flights'::REGCLASS";
    private const string CockroachDbEstimate =
        "SELECT row_count::INT8 FROM [SHOW STATISTICS FOR TABLE flights] ORDER BY created DESC LIMIT 1";

    private const string CountSql = "SELECT count(*) FROM flights";

    /// <exception cref="PostgresException">The table does not exist (42P01).</exception>
    public static async Task<long> EstimateAsync(
        NpgsqlConnection connection,
        Dialect dialect,
        CancellationToken cancellation
    )
    {
        var estimateSql = dialect == Dialect.CockroachDb ? CockroachDbEstimate : PostgreSqlEstimate;
        var rows = await connection.QueryScalarAsync<long>(estimateSql, cancellation);

        // Count the rows if there are no statistics yet.
        return rows > 0 ? rows : await connection.QueryScalarAsync<long>(CountSql, cancellation);
    }
}
