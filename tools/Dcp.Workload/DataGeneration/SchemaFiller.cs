using Dcp.Terminal;
using Dcp.Workload.Connections;
using Dcp.Workload.Database;
using Dcp.Workload.Workloads;
using Npgsql;

namespace Dcp.Workload.DataGeneration;

/// <summary>
/// Generates test data for any schema, respecting column types, keys and check constraints. Referenced tables are
/// filled first, and tables that already have rows are skipped. On PostgreSQL, everything runs in one transaction.
/// </summary>
internal static class SchemaFiller
{
    private const int MaxReferencedKeys = 200_000;

    /// <param name="confirm">Receives the plan before anything is written, and throws to reject it.</param>
    /// <param name="progress">Receives a message after each step.</param>
    /// <exception cref="BadInputException">An option is invalid, or a table cannot be filled.</exception>
    /// <exception cref="ExternalFailureException">The database is unreachable or returned an error.</exception>
    public static Task RunAsync(
        string uri,
        FillOptions options,
        Func<IReadOnlyList<FillStep>, Task> confirm,
        IProgress<string> progress,
        CancellationToken cancellation
    ) =>
        ConnectionFactory.WithConnectionAsync(
            PostgresUri.Parse(uri),
            "dcp workload fill",
            workload: null,
            (connection, server) => FillAsync(connection, server, options, confirm, progress, cancellation),
            cancellation
        );

    private static async Task FillAsync(
        NpgsqlConnection connection,
        ServerIdentity server,
        FillOptions options,
        Func<IReadOnlyList<FillStep>, Task> confirm,
        IProgress<string> progress,
        CancellationToken cancellation
    )
    {
        var tables = await SchemaReader.ReadAsync(connection, cancellation);
        Validate(options, tables);
        var plan = await PlanAsync(connection, tables, options, progress, cancellation);
        if (plan.Count == 0)
            return;
        await confirm(plan);
        await using var transaction =
            server.Dialect == Dialect.PostgreSql ? await connection.BeginTransactionAsync(cancellation) : null;
        Random random = new(options.Seed);
        HashSet<long> filledTableIds = [.. tables.Select(table => table.Id).Except(plan.Select(step => step.Table.Id))];
        foreach (var (table, rows, _) in plan)
        {
            try
            {
                await FillAsync(
                    connection,
                    table,
                    rows,
                    tables,
                    filledTableIds,
                    options,
                    random,
                    progress,
                    cancellation
                );
            }
            catch (PostgresException e)
            {
                var hint =
                    e.SqlState == PostgresErrorCodes.CheckViolation
                        ? "; specify valid values with --set TABLE.COLUMN=..."
                        : "";
                throw new ExternalFailureException(
                    $"{table.Schema}.{table.Name}: {e.MessageText} (SQLSTATE {e.SqlState}){hint}",
                    e
                );
            }

            filledTableIds.Add(table.Id);
        }

        await FollowerReadBarrier.WaitAsync(connection, server.Dialect, table: null, TimeProvider.System, cancellation);
        if (transaction is null)
            return;
        await transaction.CommitAsync(cancellation);
        await connection.RunAsync(
            $"ANALYZE {string.Join(", ", plan.Select(step => step.Table.QuotedName))}",
            cancellation
        );
    }

    private static async Task<List<FillStep>> PlanAsync(
        NpgsqlConnection connection,
        IReadOnlyList<FillTarget> tables,
        FillOptions options,
        IProgress<string> progress,
        CancellationToken cancellation
    )
    {
        List<FillStep> plan = [];
        foreach (var table in SortByDependency(tables))
        {
            var isNamed = table.TryGetOption(options.RowsByTable, "", out var rows);
            FillStep step = new(table, isNamed ? rows : options.DefaultRows, !isNamed && options.RowsByTable.Count > 0);
            if (step.Rows == 0)
                continue;
            if (
                await connection.QueryScalarAsync<bool>(
                    $"SELECT EXISTS (SELECT 1 FROM {table.QuotedName})",
                    cancellation
                )
            )
                progress.Report($"{step.TableName}: skipped, already has rows");
            else
                plan.Add(step);
        }

        return plan;
    }

    private static async Task FillAsync(
        NpgsqlConnection connection,
        FillTarget table,
        long rowCount,
        IReadOnlyList<FillTarget> tables,
        HashSet<long> filledTableIds,
        FillOptions options,
        Random random,
        IProgress<string> progress,
        CancellationToken cancellation
    )
    {
        Dictionary<ForeignKey, IReadOnlyList<string[]>> keysByForeignKey = [];
        foreach (var foreignKey in table.ForeignKeys)
        {
            var referencedTable = tables.FirstOrDefault(other => other.Id == foreignKey.ReferencedTableId);
            var referencedKeys =
                referencedTable is null || !filledTableIds.Contains(referencedTable.Id)
                    ? []
                    : await ReadKeysAsync(connection, referencedTable, foreignKey.ReferencedColumns, cancellation);
            if (referencedKeys.Count > 0)
                keysByForeignKey.Add(foreignKey, referencedKeys);
            else if (foreignKey.Columns.Any(columnNumber => table.GetColumn(columnNumber).IsNotNull))
                throw new BadInputException(
                    $"{table.Schema}.{table.Name}: {table.GetColumn(foreignKey.Columns[0]).Name} must reference "
                        + $"{referencedTable?.Name ?? "a table that you cannot insert into"}, but no row is available"
                );
        }

        TableFiller filler = new(table, options, keysByForeignKey, random);
        rowCount = Math.Min(rowCount, filler.MaxRows);
        await filler.RunAsync(connection, rowCount, cancellation);
        progress.Report($"{table.Schema}.{table.Name}: {rowCount:N0} rows");
    }

    private static void Validate(FillOptions options, IReadOnlyList<FillTarget> tables)
    {
        if (tables.Count == 0)
            throw new BadInputException("found no table that this user can insert into");
        foreach (var name in options.RowsByTable.Keys)
        {
            if (!tables.Any(table => name == table.Name || name == $"{table.Schema}.{table.Name}"))
                throw new BadInputException(
                    $"--rows: unknown table '{name}'; tables: {string.Join(", ", tables.Select(table => table.Name))}"
                );
        }

        foreach (var name in options.ValuesByColumn.Keys)
        {
            if (
                !tables.Any(table =>
                    table.Columns.Any(column =>
                        name == $"{table.Name}.{column.Name}" || name == $"{table.Schema}.{table.Name}.{column.Name}"
                    )
                )
            )
                throw new BadInputException($"--set: unknown column '{name}'");
        }
    }

    /// <summary>Orders referenced tables first. Cycles are broken at a nullable foreign key if possible.</summary>
    private static IEnumerable<FillTarget> SortByDependency(IReadOnlyList<FillTarget> tables)
    {
        HashSet<long> sortedIds = [];
        List<FillTarget> remaining = [.. tables];
        while (remaining.Count > 0)
        {
            bool AreReferencesSorted(FillTarget table, bool ignoreNullableKeys) =>
                table.ForeignKeys.All(foreignKey =>
                    sortedIds.Contains(foreignKey.ReferencedTableId)
                    || foreignKey.ReferencedTableId == table.Id
                    || tables.All(other => other.Id != foreignKey.ReferencedTableId)
                    || (
                        ignoreNullableKeys
                        && foreignKey.Columns.All(columnNumber => !table.GetColumn(columnNumber).IsNotNull)
                    )
                );
            var next = remaining.Find(table => AreReferencesSorted(table, false))
                ?? remaining.Find(table => AreReferencesSorted(table, true))
                ?? remaining[0];
            remaining.Remove(next);
            sortedIds.Add(next.Id);
            yield return next;
        }
    }

    private static async Task<IReadOnlyList<string[]>> ReadKeysAsync(
        NpgsqlConnection connection,
        FillTarget table,
        IReadOnlyList<int> columns,
        CancellationToken cancellation
    )
    {
        string[] names = [.. columns.Select(columnNumber => SqlName.Quote(table.GetColumn(columnNumber).Name))];
        var sql =
            $"SELECT {string.Join(", ", names.Select(name => $"{name}::TEXT"))} FROM {table.QuotedName} WHERE {string.Join(" AND ", names.Select(name => $"{name} IS NOT NULL"))} LIMIT {MaxReferencedKeys}";
        return await connection.QueryRowsAsync<string[]>(
            sql,
            row => [.. Enumerable.Range(0, row.FieldCount).Select(row.GetString)],
            cancellation
        );
    }
}
