using Dcp.Terminal;
using Dcp.Workload.Connections;
using Npgsql;

namespace Dcp.Workload.Workloads;

/// <summary>
/// Creates a workload's tables and loads their data. A comment marks each table as the workload's, so that other tables
/// are never dropped. The main table's comment also records the row count, and is written last to show that the load
/// completed. PostgreSQL does everything in one transaction. CockroachDB cannot handle one that large, so an
/// interrupted load there starts over.
/// </summary>
/// <param name="commentPrefix">Prefix of each table's comment.</param>
/// <param name="rowNoun">The word for the main table's rows, such as <c>flights</c>.</param>
/// <param name="schemaVersion">The schema version. Tables with an older version are recreated.</param>
internal abstract class TableInitializer(
    NpgsqlConnection connection,
    Dialect dialect,
    IProgress<string> progress,
    string commentPrefix,
    long rowCount,
    string rowNoun,
    int schemaVersion = 1
)
{
    /// <summary>The <c>init</c> flag that recreates the tables even if they exist.</summary>
    public const string FreshFlagName = "fresh";

    public static WorkloadArgument FreshFlag { get; } =
        WorkloadArgument.Flag(FreshFlagName, "recreate the tables and data even if they exist");

    protected NpgsqlConnection Connection => connection;

    protected Dialect Dialect => dialect;

    protected IProgress<string> Progress => progress;

    /// <summary>All tables, in creation order.</summary>
    protected abstract IReadOnlyList<string> Tables { get; }

    /// <summary>The table whose row count is recorded.</summary>
    protected abstract string MainTable { get; }

    /// <summary>The comment on <see cref="MainTable"/> after a complete load.</summary>
    private string LoadedComment =>
        $"{commentPrefix}: {rowCount} {rowNoun}{(schemaVersion == 1 ? "" : $", form {schemaVersion}")}";

    /// <exception cref="BadInputException">Unrelated tables have the same names.</exception>
    public async Task RunAsync(bool forcesRecreate, CancellationToken cancellation)
    {
        var existingTables = await FindTablesAsync(cancellation);
        if (!forcesRecreate && existingTables.Count == Tables.Count && existingTables[MainTable] == LoadedComment)
        {
            progress.Report($"{rowCount:N0} {rowNoun} are already loaded: nothing to do");
            return;
        }

        CheckOwnership(existingTables);
        if (dialect == Dialect.CockroachDb)
        {
            await RecreateAsync(existingTables, cancellation);
        }
        else
        {
            await using var transaction = await connection.BeginTransactionAsync(cancellation);
            await ExecuteAsync("SET LOCAL maintenance_work_mem = '256MB'", cancellation);
            await RecreateAsync(existingTables, cancellation);
            await transaction.CommitAsync(cancellation);
        }

        progress.Report("collecting statistics");
        foreach (var sql in GetAnalyzeStatements())
            await ExecuteAsync(sql, cancellation);
    }

    /// <summary>Creates the empty tables.</summary>
    protected abstract Task CreateAsync(CancellationToken cancellation);

    protected abstract Task LoadAsync(CancellationToken cancellation);

    /// <summary>The steps that follow the load, with descriptions for the progress display.</summary>
    protected abstract IEnumerable<(string Step, string Sql)> GetPostLoadSteps();

    protected Task ExecuteAsync(string sql, CancellationToken cancellation, params NpgsqlParameter[] parameters) =>
        connection.RunAsync(sql, cancellation, parameters);

    private async Task RecreateAsync(Dictionary<string, string> existingTables, CancellationToken cancellation)
    {
        if (existingTables.Count > 0)
        {
            progress.Report(
                $"dropping the existing tables ({existingTables.GetValueOrDefault(MainTable, "incomplete")})"
            );
            await ExecuteAsync($"DROP TABLE {string.Join(", ", existingTables.Keys)}", cancellation);
        }

        await CreateAsync(cancellation);
        foreach (var table in Tables)
            await SetCommentAsync(
                table,
                table == MainTable ? $"{commentPrefix}: loading" : commentPrefix,
                cancellation
            );
        await LoadAsync(cancellation);
        foreach (var (step, sql) in GetPostLoadSteps())
        {
            progress.Report($"creating {step}");
            await ExecuteAsync(sql, cancellation);
        }

        await SetCommentAsync(MainTable, LoadedComment, cancellation);
    }

    /// <summary>
    /// Statements that collect statistics for the planner and for size estimates. They cannot run in a transaction.
    /// </summary>
    private IEnumerable<string> GetAnalyzeStatements() =>
        dialect == Dialect.CockroachDb
            ? Tables.Select(t => $"CREATE STATISTICS dcp_init FROM {t}")
            : [$"VACUUM (ANALYZE) {string.Join(", ", Tables)}"];

    private Task SetCommentAsync(string table, string text, CancellationToken cancellation) =>
        ExecuteAsync($"COMMENT ON TABLE {table} IS '{text}'", cancellation);

    /// <summary>Finds tables with this workload's names in the current schema, and returns their comments.</summary>
    private async Task<Dictionary<string, string>> FindTablesAsync(CancellationToken cancellation)
    {
        var names = string.Join(", ", Tables.Select(t => $"'{t}'"));
        var tables = await connection.QueryRowsAsync(
            $"""
            SELECT c.relname::TEXT, coalesce(obj_description(c.oid, 'pg_class'), '')
            FROM pg_class AS c JOIN pg_namespace AS n ON n.oid = c.relnamespace
            WHERE n.nspname = current_schema() AND c.relname IN ({names})
            """,
            row => (Name: row.GetString(0), Comment: row.GetString(1)),
            cancellation
        );
        return tables.ToDictionary(table => table.Name, table => table.Comment);
    }

    private void CheckOwnership(Dictionary<string, string> existingTables)
    {
        string[] unrelatedTables =
        [
            .. existingTables
                .Where(p => !p.Value.StartsWith(commentPrefix, StringComparison.Ordinal))
                .Select(p => p.Key)
                .Order(),
        ];
        if (unrelatedTables.Length > 0)
        {
            throw new BadInputException(
                $"table {string.Join(", ", unrelatedTables)} already exists and was not created by "
                    + "this workload: drop it, or use another database"
            );
        }
    }
}
