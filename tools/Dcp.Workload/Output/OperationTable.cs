using Dcp.Terminal;

namespace Dcp.Workload.Output;

/// <summary>A table of operations in dbworkload's format.</summary>
internal static class OperationTable
{
    // Columns that a narrow terminal omits, the least important first.
    private static readonly string[] OptionalColumns =
    [
        "elapsed",
        "threads",
        "p90_ms",
        "tot_ops_s",
        "period_ops",
        "p50_ms",
        "max_ms",
        "tot_ops",
    ];

    /// <param name="width">Terminal width; columns are dropped to fit. Null for no limit.</param>
    public static string Format(IReadOnlyList<OperationColumn> columns, IEnumerable<PeriodRow> rows, int? width = null)
    {
        PeriodRow[] allRows = [.. rows];
        var table = Draw(columns, allRows);
        foreach (var name in OptionalColumns)
        {
            if (width is not int maxWidth || table.IndexOf('\n', StringComparison.Ordinal) <= maxWidth)
                break;
            columns = [.. columns.Where(column => column.CsvName != name)];
            table = Draw(columns, allRows);
        }

        return table;
    }

    private static string Draw(IReadOnlyList<OperationColumn> columns, PeriodRow[] rows) =>
        OutlineTable.Format(
            [.. columns.Select(c => new Column(c.Heading!, IsNumber: !c.IsText))],
            [.. rows.Select(row => (IReadOnlyList<string>)[.. columns.Select(c => c.FormatCell(row))])]
        );
}
