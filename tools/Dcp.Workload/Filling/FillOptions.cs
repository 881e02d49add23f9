using System.Globalization;
using Dcp.Terminal;

namespace Dcp.Workload.Filling;

/// <summary>Row counts for tables and allowed values for columns.</summary>
/// <param name="Rows">The row count for tables that are not in <paramref name="RowsOf"/>.</param>
/// <param name="RowsOf">Row counts by table name, with or without the schema.</param>
/// <param name="Values">A list or range of values, by <c>table.column</c>.</param>
internal sealed record FillOptions(
    long Rows,
    IReadOnlyDictionary<string, long> RowsOf,
    IReadOnlyDictionary<string, string> Values,
    int Seed
)
{
    public const long MostRows = 1_000_000_000;

    private const string RowsForm = "--rows: expected a comma-separated list of NUMBER or TABLE=NUMBER";

    /// <exception cref="BadInputException">An option has invalid syntax.</exception>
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
                throw new BadInputException($"{RowsForm} (at most {MostRows}), got '{part}'");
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
                throw new BadInputException(
                    $"--set: expected TABLE.COLUMN=ONE|ANOTHER or TABLE.COLUMN=FROM..TO, got '{value}'"
                );
            given[value[..at]] = value[(at + 1)..];
        }

        return new FillOptions(all, rowsOf, given, seed);
    }
}
