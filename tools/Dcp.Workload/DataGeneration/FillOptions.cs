using System.Globalization;
using Dcp.Terminal;

namespace Dcp.Workload.DataGeneration;

/// <summary>Row counts for tables and allowed values for columns.</summary>
/// <param name="DefaultRows">The row count for tables that are not in <paramref name="RowsByTable"/>.</param>
/// <param name="RowsByTable">Row counts by table name, with or without the schema.</param>
/// <param name="ValuesByColumn">A list or range of values, by <c>table.column</c>.</param>
internal sealed record FillOptions(
    long DefaultRows,
    IReadOnlyDictionary<string, long> RowsByTable,
    IReadOnlyDictionary<string, string> ValuesByColumn,
    int Seed
)
{
    public const long MaxRows = 1_000_000_000;

    private const string RowsUsage = "--rows: expected a comma-separated list of NUMBER or TABLE=NUMBER";

    /// <exception cref="BadInputException">An option has invalid syntax.</exception>
    public static FillOptions Parse(string rows, IEnumerable<string> values, int seed)
    {
        long defaultRows = 10_000;
        Dictionary<string, long> rowsByTable = new(StringComparer.Ordinal);
        foreach (var part in rows.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            var separator = part.LastIndexOf('=');
            if (
                !long.TryParse(part[(separator + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out var count)
                || count > MaxRows
            )
                throw new BadInputException($"{RowsUsage} (at most {MaxRows}), got '{part}'");
            if (separator < 0)
                defaultRows = count;
            else
                rowsByTable[part[..separator].Trim()] = count;
        }

        Dictionary<string, string> valuesByColumn = new(StringComparer.Ordinal);
        foreach (var value in values)
        {
            var separator = value.IndexOf('=', StringComparison.Ordinal);
            if (separator < 0 || value.LastIndexOf('.', separator) < 1)
                throw new BadInputException(
                    $"--set: expected TABLE.COLUMN=ONE|ANOTHER or TABLE.COLUMN=FROM..TO, got '{value}'"
                );
            var column = value[..separator];
            if (valuesByColumn.TryGetValue(column, out var earlier) && earlier != value[(separator + 1)..])
                throw new BadInputException($"--set {column}: given twice; list the values as ONE|ANOTHER");
            valuesByColumn[column] = value[(separator + 1)..];
        }

        return new FillOptions(defaultRows, rowsByTable, valuesByColumn, seed);
    }
}

/// <summary>A table that is about to be filled.</summary>
/// <param name="Rows">The requested rows. Unique keys may allow fewer.</param>
/// <param name="IsUnnamed">The user named other tables, but not this one.</param>
internal sealed record FillStep(FillTarget Table, long Rows, bool IsUnnamed)
{
    public string TableName => $"{Table.Schema}.{Table.Name}";
}
