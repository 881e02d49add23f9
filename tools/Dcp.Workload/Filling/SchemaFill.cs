using Dcp.Terminal;
using Dcp.Workload.Connections;
using Dcp.Workload.Database;
using Npgsql;

namespace Dcp.Workload.Filling;

/// <summary>
/// Generates test data for any schema, respecting column types, keys and check constraints. Referenced tables are
/// filled first, and tables that already have rows are skipped. On PostgreSQL, everything runs in one transaction.
/// </summary>
internal static class SchemaFill
{
    private const int MostKeys = 200_000;

    /// <param name="progress">Receives a message after each step.</param>
    /// <exception cref="BadInputException">An option is invalid, or a table cannot be filled.</exception>
    /// <exception cref="OutsideFailedException">The database is unreachable or returned an error.</exception>
    public static Task RunAsync(
        string uri,
        FillOptions options,
        IProgress<string> progress,
        CancellationToken cancellation
    ) =>
        ConnectionFactory.VisitAsync(
            PostgresUri.Parse(uri),
            "dcp workload fill",
            workload: null,
            (connection, server) => FillAsync(connection, server, options, progress, cancellation),
            cancellation
        );

    private static async Task FillAsync(
        NpgsqlConnection connection,
        ServerIdentity server,
        FillOptions options,
        IProgress<string> progress,
        CancellationToken cancellation
    )
    {
        var tables = await SchemaReader.ReadAsync(connection, cancellation);
        Check(options, tables);
        await using var transaction =
            server.Dialect == Dialect.PostgreSql ? await connection.BeginTransactionAsync(cancellation) : null;
        Random random = new(options.Seed);
        HashSet<long> ready = [];
        foreach (var table in InOrder(tables))
        {
            try
            {
                await FillAsync(connection, table, tables, ready, options, random, progress, cancellation);
            }
            catch (PostgresException e)
            {
                var hint =
                    e.SqlState == PostgresErrorCodes.CheckViolation
                        ? "; specify valid values with --set TABLE.COLUMN=..."
                        : "";
                throw new OutsideFailedException(
                    $"{table.Schema}.{table.Name}: {e.MessageText} (SQLSTATE {e.SqlState}){hint}",
                    e
                );
            }

            ready.Add(table.Id);
        }

        if (transaction is null)
            return;
        await transaction.CommitAsync(cancellation);
        await connection.RunAsync("ANALYZE", cancellation);
    }

    private static async Task FillAsync(
        NpgsqlConnection connection,
        FilledTable table,
        IReadOnlyList<FilledTable> tables,
        HashSet<long> ready,
        FillOptions options,
        Random random,
        IProgress<string> progress,
        CancellationToken cancellation
    )
    {
        var rows = table.TryGet(options.RowsOf, "", out var own) ? own : options.Rows;
        if (rows == 0)
            return;
        if (await connection.AskAsync<bool>($"SELECT EXISTS (SELECT 1 FROM {table.Sql})", cancellation))
        {
            progress.Report($"{table.Schema}.{table.Name}: skipped, already has rows");
            return;
        }

        Dictionary<TableReference, IReadOnlyList<string[]>> keys = [];
        foreach (var reference in table.References)
        {
            var target = tables.FirstOrDefault(one => one.Id == reference.Target);
            var known =
                target is null || !ready.Contains(target.Id)
                    ? []
                    : await ReadKeysAsync(connection, target, reference.Keys, cancellation);
            if (known.Count > 0)
                keys.Add(reference, known);
            else if (reference.Columns.Any(number => table.Column(number).IsRequired))
                throw new BadInputException(
                    $"{table.Schema}.{table.Name}: {table.Column(reference.Columns[0]).Name} must reference "
                        + $"{target?.Name ?? "a table that you cannot insert into"}, but no row is available"
                );
        }

        TableFiller filler = new(table, options, keys, random);
        rows = Math.Min(rows, filler.MostRows);
        await filler.RunAsync(connection, rows, cancellation);
        progress.Report($"{table.Schema}.{table.Name}: {rows:N0} rows");
    }

    private static void Check(FillOptions options, IReadOnlyList<FilledTable> tables)
    {
        if (tables.Count == 0)
            throw new BadInputException("found no table that this user can insert into");
        foreach (var name in options.RowsOf.Keys)
        {
            if (!tables.Any(table => name == table.Name || name == $"{table.Schema}.{table.Name}"))
                throw new BadInputException(
                    $"--rows: unknown table '{name}'; tables: {string.Join(", ", tables.Select(table => table.Name))}"
                );
        }

        foreach (var name in options.Values.Keys)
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
    private static IEnumerable<FilledTable> InOrder(IReadOnlyList<FilledTable> tables)
    {
        HashSet<long> done = [];
        List<FilledTable> left = [.. tables];
        while (left.Count > 0)
        {
            bool IsFree(FilledTable table, bool evenIfOptional) =>
                table.References.All(reference =>
                    done.Contains(reference.Target)
                    || reference.Target == table.Id
                    || tables.All(one => one.Id != reference.Target)
                    || (evenIfOptional && reference.Columns.All(number => !table.Column(number).IsRequired))
                );
            var next = left.Find(table => IsFree(table, false)) ?? left.Find(table => IsFree(table, true)) ?? left[0];
            left.Remove(next);
            done.Add(next.Id);
            yield return next;
        }
    }

    private static async Task<IReadOnlyList<string[]>> ReadKeysAsync(
        NpgsqlConnection connection,
        FilledTable table,
        IReadOnlyList<int> columns,
        CancellationToken cancellation
    )
    {
        string[] names = [.. columns.Select(number => SqlName.Quote(table.Column(number).Name))];
        var sql =
            $"SELECT {string.Join(", ", names.Select(name => $"{name}::TEXT"))} FROM {table.Sql} WHERE {string.Join(" AND ", names.Select(name => $"{name} IS NOT NULL"))} LIMIT {MostKeys}";
        return await connection.ReadAsync<string[]>(
            sql,
            row => [.. Enumerable.Range(0, row.FieldCount).Select(row.GetString)],
            cancellation
        );
    }
}
