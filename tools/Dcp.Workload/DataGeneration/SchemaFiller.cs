using Dcp.Terminal;
using Dcp.Workload.Connections;
using Dcp.Workload.Workloads;
using Npgsql;

namespace Dcp.Workload.DataGeneration;

/// <summary>
/// Generates test data for any schema, respecting column types, keys and check constraints. Referenced tables are
/// filled first. Tables that already have rows are skipped, and so are those of extensions unless the user names them.
/// On PostgreSQL, everything runs in one transaction.
/// </summary>
internal static class SchemaFiller
{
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
        var tables = await SchemaReader.ReadAsync(connection, server.Dialect, cancellation);
        Validate(options, tables);
        var plan = await PlanAsync(connection, tables, options, progress, cancellation);
        if (plan.Count == 0)
            return;
        var tablesById = tables.ToDictionary(table => table.Id);
        await new RequestedValues(connection, tablesById, plan, options).ValidateAsync(cancellation);
        await confirm(plan);
        await using var transaction =
            server.Dialect == Dialect.PostgreSql ? await connection.BeginTransactionAsync(cancellation) : null;
        Random random = new(options.Seed);
        HashSet<long> filledTableIds = [.. tables.Select(table => table.Id).Except(plan.Select(step => step.Table.Id))];
        foreach (var (table, rows, _) in plan)
        {
            try
            {
                using TableReferences references = new(table, tablesById, options);
                await references.ReadAsync(connection, filledTableIds, cancellation);
                TableFiller filler = new(table, rows, options, references.Generators, random);
                await filler.RunAsync(connection, cancellation);
                progress.Report($"{table.Schema}.{table.Name}: {filler.RowCount:N0} rows");
            }
            catch (PostgresException e)
            {
                throw new ExternalFailureException(
                    $"{table.Schema}.{table.Name}: {e.MessageText} (SQLSTATE {e.SqlState}){GetRemedy(e)}",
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
        foreach (var table in TableOrder.Sort([.. tables.Where(table => table.CanInsert)]))
        {
            var isNamed = table.TryGetOption(options.RowsByTable, "", out _);
            FillStep step = new(table, GetRows(table, options), !isNamed && options.RowsByTable.Count > 0);
            if (step.Rows == 0)
                continue;
            if (
                await connection.QueryScalarAsync<bool>(
                    $"SELECT EXISTS (SELECT 1 FROM {table.QuotedName})",
                    cancellation
                )
            )
                progress.Report($"{step.TableName}: skipped, already has rows{DescribeUnusedValues(table, options)}");
            else
                plan.Add(step);
        }

        return plan;
    }

    private static long GetRows(FillTarget table, FillOptions options)
    {
        if (table.TryGetOption(options.RowsByTable, "", out var rows))
            return rows;
        return table.BelongsToExtension ? 0 : options.DefaultRows;
    }

    /// <summary>This is no error, so that a script can run the same command again.</summary>
    private static string DescribeUnusedValues(FillTarget table, FillOptions options) =>
        table.Columns.Any(column => table.IsSet(column, options)) ? ", so --set has no effect on it" : "";

    private static string GetRemedy(PostgresException error) =>
        error switch
        {
            { SqlState: PostgresErrorCodes.CheckViolation } => "; specify valid values with --set TABLE.COLUMN=...",

            // The message may be translated, and this is the only feature that the routine refuses to fill.
            { SqlState: PostgresErrorCodes.FeatureNotSupported, Routine: "DoCopy" } =>
                "; run fill as a user whom row-level security does not restrict, such as the table's owner "
                    + "or one with BYPASSRLS",
            _ => "",
        };

    private static void Validate(FillOptions options, IEnumerable<FillTarget> allTables)
    {
        var tables = allTables.Where(table => table.CanInsert).ToList();
        if (tables.Count == 0)
            throw new BadInputException("found no table that this user can insert into");
        HashSet<string> names = [.. tables.SelectMany(table => (string[])[table.Name, $"{table.Schema}.{table.Name}"])];
        foreach (var name in options.RowsByTable.Keys)
        {
            if (!names.Contains(name))
                throw new BadInputException(
                    $"--rows: unknown table '{name}'; tables: {string.Join(", ", tables.Select(table => table.Name))}"
                );
        }

        foreach (var name in options.ValuesByColumn.Keys)
        {
            var matches = tables.FindAll(table =>
                table.Columns.Any(column =>
                    name == $"{table.Name}.{column.Name}" || name == $"{table.Schema}.{table.Name}.{column.Name}"
                )
            );
            if (matches is [])
                throw new BadInputException($"--set: unknown column '{name}'");
            if (matches.TrueForAll(table => GetRows(table, options) == 0))
                throw new BadInputException($"--set {name}: the table gets no rows; add {matches[0].Name}=N to --rows");
        }
    }
}
