using Dcp.Workload.Connections;
using Npgsql;

namespace Dcp.Workload.Running.Comparing;

/// <summary>
/// Puts PostgreSQL in the same state before each run: no dead rows, fresh statistics and no pending writes from earlier
/// runs. Steps that the user lacks privileges for, or that the database does not support, are skipped.
/// </summary>
internal static class DatabaseMaintenance
{
    // Only modified tables, because the database may be large and contain other users' tables.
    private const string ModifiedTablesQuery = """
        SELECT string_agg(format('%I.%I', schemaname, relname), ', ') FROM pg_stat_user_tables
        WHERE n_dead_tup > 0 OR n_mod_since_analyze > 0
        """;

    /// <param name="adminUri">A user who is allowed to run CHECKPOINT.</param>
    public static async Task RunAsync(string uri, string adminUri, CancellationToken cancellation)
    {
        if (await TryQueryAsync(uri, ModifiedTablesQuery, cancellation) is { Length: > 0 } tables)
            await TryQueryAsync(uri, $"VACUUM (ANALYZE) {tables}", cancellation);
        await TryQueryAsync(adminUri, "CHECKPOINT", cancellation);
    }

    private static async Task<string?> TryQueryAsync(string uri, string sql, CancellationToken cancellation)
    {
        var connectionSettings = PostgresUri.Parse(uri).Settings;
        connectionSettings.CommandTimeout = 0;
        await using var source = new NpgsqlSlimDataSourceBuilder(connectionSettings.ConnectionString)
            .EnableTransportSecurity()
            .Build();
        try
        {
            await using var connection = await source.OpenConnectionAsync(cancellation);
            return await connection.QueryScalarAsync<string>(sql, cancellation);
        }
        catch (Exception e) when (DatabaseError.IsExpected(e))
        {
            // The run itself reports an unreachable database.
            return null;
        }
    }
}
