namespace Dcp.Workload.Output;

/// <summary>The table that a run prints every ten seconds.</summary>
internal static class PeriodTable
{
    /// <param name="width">Terminal width; null for no limit.</param>
    public static string Format(IEnumerable<PeriodRow> rows, int? width = null) =>
        OperationTable.Format(OperationColumn.PeriodColumns, rows, width);
}
