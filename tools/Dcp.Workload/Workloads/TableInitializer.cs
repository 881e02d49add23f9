using Dcp.Terminal;
using Dcp.Workload.Connections;
using Npgsql;

namespace Dcp.Workload.Workloads;

/// <summary>
/// Creates a workload's tables and their data. A comment on each table marks it as the workload's, and the one on the
/// main table has the number of loaded rows. It is written last, so a second run knows whether the data is complete,
/// and never drops other tables. In PostgreSQL everything is one transaction. In CockroachDB, where such a large one
/// would fail, an interrupted load is repeated from the beginning.
/// </summary>
/// <param name="mark">Begins the comment on each table.</param>
/// <param name="noun">Noun for the main table's rows: <c>flights</c>.</param>
/// <param name="form">Version of the tables' schema; tables of an older one are created again.</param>
internal abstract class TableInitializer(
    NpgsqlConnection connection,
    Dialect dialect,
    IProgress<string> progress,
    string mark,
    long rows,
    string noun,
    int form = 1
)
{
    /// <summary>Name of a flag of <c>init</c>: create the tables again even if they exist.</summary>
    public const string FreshName = "fresh";

    public static WorkloadArgument Fresh { get; } =
        WorkloadArgument.Flag(FreshName, "make tables and data again, even if they exist");

    protected NpgsqlConnection Connection => connection;

    protected Dialect Dialect => dialect;

    protected IProgress<string> Progress => progress;

    /// <summary>Every table, in the order in which they are made.</summary>
    protected abstract IReadOnlyList<string> Tables { get; }

    /// <summary>The one whose rows are counted.</summary>
    protected abstract string MainTable { get; }

    /// <summary>The comment on <see cref="MainTable"/> once everything is there.</summary>
    private string Done => $"{mark}: {rows} {noun}{(form == 1 ? "" : $", form {form}")}";

    /// <exception cref="WorkloadInputException">The database has other tables of the same names.</exception>
    public async Task RunAsync(bool fresh, CancellationToken cancellation)
    {
        var present = await FindTablesAsync(cancellation);
        if (!fresh && present.Count == Tables.Count && present[MainTable] == Done)
        {
            progress.Report($"{rows:N0} {noun} are there already: nothing to do");
            return;
        }

        CheckOwnership(present);
        if (dialect == Dialect.CockroachDb)
        {
            await MakeAsync(present, cancellation);
        }
        else
        {
            await using var transaction = await connection.BeginTransactionAsync(cancellation);
            await ExecuteAsync("SET LOCAL maintenance_work_mem = '256MB'", cancellation);
            await MakeAsync(present, cancellation);
            await transaction.CommitAsync(cancellation);
        }

        progress.Report("making statistics");
        foreach (var sql in Analyze())
            await ExecuteAsync(sql, cancellation);
    }

    /// <summary>Makes the tables, empty.</summary>
    protected abstract Task CreateAsync(CancellationToken cancellation);

    protected abstract Task LoadAsync(CancellationToken cancellation);

    /// <summary>Steps after loading the data, with their descriptions for the progress display.</summary>
    protected abstract IEnumerable<(string Step, string Sql)> Finish();

    protected Task ExecuteAsync(string sql, CancellationToken cancellation, params NpgsqlParameter[] parameters) =>
        connection.RunAsync(sql, cancellation, parameters);

    private async Task MakeAsync(Dictionary<string, string> present, CancellationToken cancellation)
    {
        if (present.Count > 0)
        {
            progress.Report($"dropping the present tables ({present.GetValueOrDefault(MainTable, "incomplete")})");
            await ExecuteAsync($"DROP TABLE {string.Join(", ", present.Keys)}", cancellation);
        }

        await CreateAsync(cancellation);
        foreach (var table in Tables)
            await CommentAsync(table, table == MainTable ? $"{mark}: loading" : mark, cancellation);
        await LoadAsync(cancellation);
        foreach (var (step, sql) in Finish())
        {
            progress.Report($"making {step}");
            await ExecuteAsync(sql, cancellation);
        }

        await CommentAsync(MainTable, Done, cancellation);
    }

    /// <summary>The statistics that plans and size estimates need. Not inside a transaction.</summary>
    private IEnumerable<string> Analyze() =>
        dialect == Dialect.CockroachDb
            ? Tables.Select(t => $"CREATE STATISTICS dcp_init FROM {t}")
            : [$"VACUUM (ANALYZE) {string.Join(", ", Tables)}"];

    private Task CommentAsync(string table, string text, CancellationToken cancellation) =>
        ExecuteAsync($"COMMENT ON TABLE {table} IS '{text}'", cancellation);

    /// <summary>Tables of our names in the schema where ours would be made, with their comments.</summary>
    private async Task<Dictionary<string, string>> FindTablesAsync(CancellationToken cancellation)
    {
        var names = string.Join(", ", Tables.Select(t => $"'{t}'"));
        var found = await connection.ReadAsync(
            $"""
            SELECT c.relname::TEXT, coalesce(obj_description(c.oid, 'pg_class'), '')
            FROM pg_class AS c JOIN pg_namespace AS n ON n.oid = c.relnamespace
            WHERE n.nspname = current_schema() AND c.relname IN ({names})
            """,
            row => (Name: row.GetString(0), Comment: row.GetString(1)),
            cancellation
        );
        return found.ToDictionary(table => table.Name, table => table.Comment);
    }

    private void CheckOwnership(Dictionary<string, string> present)
    {
        string[] others =
        [
            .. present.Where(p => !p.Value.StartsWith(mark, StringComparison.Ordinal)).Select(p => p.Key).Order(),
        ];
        if (others.Length > 0)
        {
            throw new WorkloadInputException(
                $"there is a table {string.Join(", ", others)} already that this workload did not make: drop it, or use another database"
            );
        }
    }
}
