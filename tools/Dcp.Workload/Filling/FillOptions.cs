using System.Globalization;
using Dcp.Terminal;

namespace Dcp.Workload.Filling;

/// <summary>Number of rows for each table, and allowed values for columns.</summary>
/// <param name="Rows">Rows of each table that <paramref name="RowsOf"/> does not name.</param>
/// <param name="RowsOf">By the table's name, with or without its schema.</param>
/// <param name="Values">Of a column, by <c>table.column</c>: some to choose from, or a range.</param>
internal sealed record FillOptions(
    long Rows,
    IReadOnlyDictionary<string, long> RowsOf,
    IReadOnlyDictionary<string, string> Values,
    int Seed
)
{
    public const long MostRows = 1_000_000_000;

    private const string RowsForm = "--rows: a number, or TABLE=NUMBER, parted by commas: 10000,orders=1000000";

    /// <exception cref="WorkloadInputException">A text is of no such form.</exception>
    public static FillOptions Parse(string rows, IEnumerable<string> values, int seed)
    {
        long all = 10_000;
        Dictionary<string, long> rowsOf = new(StringComparer.Ordinal);
        foreach (var part in rows.Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries))
        {
            var at = part.LastIndexOf('=');
            if (
                !long.TryParse(part[(at + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out var count)
                || count > MostRows
            )
                throw new WorkloadInputException($"{RowsForm}, each up to {MostRows}; '{part}' is not that");
            if (at < 0)
                all = count;
            else
                rowsOf[part[..at].Trim()] = count;
        }

        Dictionary<string, string> given = new(StringComparer.Ordinal);
        foreach (var value in values)
        {
            var at = value.IndexOf('=', StringComparison.Ordinal);
            if (at < 0 || value.LastIndexOf('.', at) < 1)
                throw new WorkloadInputException(
                    $"--set: TABLE.COLUMN=ONE|ANOTHER or TABLE.COLUMN=FROM..TO is needed, not '{value}'"
                );
            given[value[..at]] = value[(at + 1)..];
        }

        return new FillOptions(all, rowsOf, given, seed);
    }
}
