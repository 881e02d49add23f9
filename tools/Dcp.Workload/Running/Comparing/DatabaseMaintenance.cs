using Dcp.Workload.Connections;
using Dcp.Workload.Workloads;

namespace Dcp.Workload.Running.Comparing;

/// <summary>
/// Puts PostgreSQL in the same state before each run: no dead rows, fresh statistics and no pending writes from earlier
/// runs. Steps that the user lacks privileges for, or that the database does not support, are skipped.
/// </summary>
internal static class DatabaseMaintenance
{
    private const string ModifiedTablesQuery = """
        SELECT string_agg(format('%I.%I', schemaname, s.relname), ', ' ORDER BY schemaname, s.relname)
        FROM pg_stat_user_tables AS s JOIN pg_class AS c ON c.oid = relid
        WHERE (n_dead_tup > 0 OR n_mod_since_analyze > 0) AND relpersistence <> 't'
        """;

    private const string IdentityQuery = """
        SELECT extract(epoch FROM pg_postmaster_start_time()) || ' ' || current_database() || ' ' || current_schema()
        WHERE NOT pg_is_in_recovery()
        """;

    /// <summary>Vacuums a workload's modified tables. Those of a script are unknown, so they may be any.</summary>
    /// <param name="announce">Receives the tables' names first.</param>
    public static async Task VacuumAsync(
        string uri,
        string workload,
        Action<string> announce,
        CancellationToken cancellation
    )
    {
        var filter = WorkloadRegistry.All.Any(builtIn => builtIn.Name == workload)
            ? $" AND split_part(obj_description(relid, 'pg_class'), ':', 1) = 'dcp workload {workload}'"
            : "";
        if (await TryQueryAsync(uri, ModifiedTablesQuery + filter, cancellation) is not { Length: > 0 } tables)
            return;
        announce(tables);
        await TryQueryAsync(uri, $"VACUUM (ANALYZE) {tables}", cancellation);
    }

    public static Task CheckpointAsync(string uri, CancellationToken cancellation) =>
        TryQueryAsync(uri, "CHECKPOINT", cancellation);

    /// <summary>True if a target has its own tables. A pooler or a standby shares those of the baseline.</summary>
    public static async Task<bool> HasOwnDataAsync(string uri, string baselineUri, CancellationToken cancellation) =>
        uri != baselineUri
        && await TryQueryAsync(uri, IdentityQuery, cancellation) is { } identity
        && identity != await TryQueryAsync(baselineUri, IdentityQuery, cancellation);

    private static async Task<string?> TryQueryAsync(string uri, string sql, CancellationToken cancellation)
    {
        await using ConnectionFactory connections = new(PostgresUri.Parse(uri), null, preparesStatements: false);
        try
        {
            await using var connection = await connections.OpenAsync(cancellation);
            return await connection.Connection.QueryScalarAsync<string>(sql, cancellation);
        }
        catch (Exception e) when (DatabaseError.IsExpected(e))
        {
            // The run itself reports an unreachable database.
            return null;
        }
    }
}
