using System.Globalization;

namespace Dcp.Workload.Output;

/// <summary>
/// The single definition of dbworkload's per-operation columns, with their order and their names in tables and CSV. A
/// summary omits the per-period columns.
/// </summary>
internal sealed class OperationColumn
{
    private readonly Func<PeriodRow, object> _getValue;

    private OperationColumn(string? heading, string csvName, Func<PeriodRow, object> getValue, bool isPerPeriod = false)
    {
        Heading = heading;
        CsvName = csvName;
        IsPerPeriod = isPerPeriod;
        _getValue = getValue;
    }

    /// <summary>All CSV columns. The first one does not appear in tables.</summary>
    public static IReadOnlyList<OperationColumn> All { get; } =
    [
        new(null, "ts", r => r.Timestamp),
        new("elapsed", "elapsed", r => (long)r.Elapsed.TotalSeconds),
        new("id", "id", r => r.Id),
        new("threads", "threads", r => r.Threads),
        new("tot_ops", "tot_ops", r => r.TotalOps),
        new("tot_ops/s", "tot_ops_s", r => r.TotalOpsPerSecond),
        new("period_ops", "period_ops", r => r.PeriodOps, isPerPeriod: true),
        new("period_ops/s", "period_ops_s", r => r.PeriodOpsPerSecond, isPerPeriod: true),
        new("mean(ms)", "mean_ms", r => r.MeanMs),
        new("p50(ms)", "p50_ms", r => r.P50Ms),
        new("p90(ms)", "p90_ms", r => r.P90Ms),
        new("p95(ms)", "p95_ms", r => r.P95Ms),
        new("p99(ms)", "p99_ms", r => r.P99Ms),
        new("max(ms)", "max_ms", r => r.MaxMs),
    ];

    public static IReadOnlyList<OperationColumn> PeriodColumns { get; } = [.. All.Where(c => c.Heading is not null)];

    public static IReadOnlyList<OperationColumn> SummaryColumns { get; } =
    [.. PeriodColumns.Where(c => !c.IsPerPeriod)];

    public string? Heading { get; }

    public string CsvName { get; }

    public bool IsText => CsvName == "id";

    private bool IsPerPeriod { get; }

    /// <summary>Formats a table cell, with thousands separators and two decimals for fractional values.</summary>
    public string FormatCell(PeriodRow row) => Format(row, "N0", "N2");

    public string FormatCsv(PeriodRow row) => Format(row, "F0", "F2");

    private string Format(PeriodRow row, string integerFormat, string decimalFormat) =>
        _getValue(row) switch
        {
            double value => value.ToString(decimalFormat, CultureInfo.InvariantCulture),
            IFormattable value => value.ToString(integerFormat, CultureInfo.InvariantCulture),
            object value => value.ToString() ?? "",
        };
}
