using Dcp.Terminal;
using Dcp.Workload.Connections;
using Npgsql;

namespace Dcp.Workload.Running.Comparing;

/// <summary>
/// Brings PostgreSQL to the same state before each run: no dead rows, fresh statistics, nothing left to write from
/// earlier runs. A step that the login may not do, or that the database does not know, is left out.
/// </summary>
internal static class DatabaseSettling
{
    // Only tables that were written to: the database may be large and have other users' tables.
    private const string FindTables = """
        SELECT string_agg(format('%I.%I', schemaname, relname), ', ') FROM pg_stat_user_tables
        WHERE n_dead_tup > 0 OR n_mod_since_analyze > 0
        """;

    /// <param name="adminUri">May make a checkpoint.</param>
    public static async Task RunAsync(string uri, string adminUri, CancellationToken cancellation)
    {
        if (await TryAsync(uri, FindTables, cancellation) is { Length: > 0 } tables)
            await TryAsync(uri, $"VACUUM (ANALYZE) {tables}", cancellation);
        await TryAsync(adminUri, "CHECKPOINT", cancellation);
    }

    private static async Task<string?> TryAsync(string uri, string sql, CancellationToken cancellation)
    {
        var login = PostgresUri.Parse(uri).Settings;
        login.CommandTimeout = 0;
        await using var source = new NpgsqlSlimDataSourceBuilder(login.ConnectionString)
            .EnableTransportSecurity()
            .Build();
        try
        {
            await using var connection = await source.OpenConnectionAsync(cancellation);
            return await connection.AskAsync<string>(sql, cancellation);
        }
        catch (Exception e) when (DatabaseError.IsExpected(e))
        {
            // A database that cannot be reached is the run's to report.
            return null;
        }
    }
}
