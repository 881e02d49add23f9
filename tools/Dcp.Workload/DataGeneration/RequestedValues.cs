using Dcp.Terminal;
using Dcp.Workload.Connections;
using Dcp.Workload.Database;
using Npgsql;

namespace Dcp.Workload.DataGeneration;

/// <summary>Refuses each <c>--set</c> that a fill could not honor, before anything is written.</summary>
internal sealed class RequestedValues(
    NpgsqlConnection connection,
    IReadOnlyDictionary<long, FillTarget> tablesById,
    IReadOnlyList<FillStep> plan,
    FillOptions options
)
{
    /// <exception cref="BadInputException">The values cannot be used.</exception>
    public async Task ValidateAsync(CancellationToken cancellation)
    {
        foreach (var step in plan)
        {
            foreach (var column in step.Table.Columns.Where(column => step.Table.IsSet(column, options)))
            {
                try
                {
                    await ValidateAsync(step, column, step.Table.GetBounds(column, options), cancellation);
                }
                catch (BadInputException e)
                {
                    throw Refuse(step.Table, column, e.Message);
                }
            }
        }
    }

    public static BadInputException Refuse(FillTarget table, TableColumn column, string reason) =>
        new($"--set {table.Name}.{column.Name}: {reason}");

    private async Task ValidateAsync(
        FillStep step,
        TableColumn column,
        ValueBounds bounds,
        CancellationToken cancellation
    )
    {
        var table = step.Table;
        if (table.IsInForeignKey(column))
        {
            await ValidateValuesAsync(table, column, bounds.Choices ?? [], cancellation);
            await ValidateReferenceAsync(step, column, cancellation);
            return;
        }

        if (column.IsGenerated)
            throw new BadInputException("the database generates this column's values");
        var uniqueRows = table.IsUnique([column.Number]) ? step.Rows : (long?)null;
        ColumnGenerator generator = new(column, bounds, uniqueRows, Random.Shared);
        if (generator.ValueCount == 0)
            throw new BadInputException($"the range holds no value of type {column.SqlType}");

        // A unique foreign key may lower the number of rows.
        if (generator.ValueCount < uniqueRows && !table.ForeignKeys.Any(key => table.IsUnique(key.Columns)))
            throw new BadInputException(
                $"the column is unique, and these values are enough only for --rows {table.Name}={generator.ValueCount}"
            );
        await ValidateValuesAsync(table, column, bounds.Choices ?? generator.GetRangeEnds(), cancellation);
    }

    /// <summary>The keys of a table that this run fills first are not known yet.</summary>
    private async Task ValidateReferenceAsync(FillStep step, TableColumn column, CancellationToken cancellation)
    {
        var reason = "the column stays NULL, because it references its own table or one that is filled later";
        foreach (var key in step.Table.ForeignKeys.Where(key => key.Columns.Contains(column.Number)))
        {
            var referenced = tablesById.GetValueOrDefault(key.ReferencedTableId);
            if (referenced is null)
                reason = "the column references a table that you cannot read";
            else if (plan.TakeWhile(other => other != step).Any(earlier => earlier.Table.Id == referenced.Id))
                return;
            else if (plan.All(other => other.Table.Id != referenced.Id))
            {
                if (await new ReferencedKeys(step.Table, key, referenced, options).ExistAsync(connection, cancellation))
                    return;
                reason = $"{referenced.Name} has no such key";
            }
        }

        throw new BadInputException(reason);
    }

    /// <summary>Lets the database judge each value by the column's type and check constraints.</summary>
    private async Task ValidateValuesAsync(
        FillTarget table,
        TableColumn column,
        IEnumerable<string> values,
        CancellationToken cancellation
    )
    {
        foreach (var value in values.Distinct())
        {
            // A cast would cut the text without an error.
            if (value.TrimEnd(' ').EnumerateRunes().Count() > column.MaxLength)
                throw new BadInputException($"'{value}' is too long for type {column.SqlType}");
            var row = $"SELECT CAST({SqlName.QuoteLiteral(value)} AS {column.SqlType}) AS {SqlName.Quote(column.Name)}";
            try
            {
                await connection.RunAsync(row, cancellation);
                foreach (var check in table.CheckConstraints[column.Number])
                {
                    var condition = check[check.IndexOf('(', StringComparison.Ordinal)..(check.LastIndexOf(')') + 1)];
                    var sql = $"SELECT {condition} IS FALSE FROM ({row}) AS candidate";
                    if (await connection.QueryScalarAsync<bool>(sql, cancellation))
                        throw new BadInputException($"'{value}' violates {check}");
                }
            }
            catch (PostgresException e) when (e.SqlState is ['2', '2' or '3', ..])
            {
                throw new BadInputException(e.MessageText);
            }
            catch (PostgresException e) when (e.SqlState is ['4', '2', ..])
            {
                // The user may insert values of a type without the right to name it. COPY then judges them.
                return;
            }
        }
    }
}
