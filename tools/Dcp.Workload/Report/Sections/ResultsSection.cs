using Dcp.Workload.Output;
using Dcp.Workload.Results;
using Dcp.Workload.Statistics;

namespace Dcp.Workload.Report.Sections;

/// <summary>A results table for each run, with dbworkload's columns.</summary>
internal static class ResultsSection
{
    // The operation's name is rendered separately, as the row heading.
    private static readonly OperationColumn[] NumberColumns = [.. OperationColumn.SummaryColumns.Where(c => !c.IsText)];

    public static Section Create(RunGroup group) =>
        new(
            "Results",
            "a table for each run",
            $"""
            <p class="note">Latencies are in milliseconds, measured by the clients. Percentiles come from the
            merged histograms of all workers. Skipped transactions are excluded.</p>
            {group.Targets.SelectMany(target => target.Rounds.Select(run => RenderTables(target, run)))}
            """
        );

    private static Html RenderTables(TargetRuns target, RunResult run) =>
        $"""
            <h3 class="run {target.CssClass}">{RunGroup.GetRunLabel(target, run)}{(
                run.Partial is null ? "" : $" (partial: {run.Partial})"
            )}</h3>
            {RenderTable(run, run.Operations)}{RenderDbworkloadTable(run)}
            """;

    /// <summary>The results as dbworkload computes them, for comparison with published numbers.</summary>
    private static Html RenderDbworkloadTable(RunResult run) =>
        DbworkloadStats.Differs(run)
            ? (Html)
                $"""
                    <details><summary>As dbworkload reports it, with skipped transactions counted as 0 ms</summary>
                    {RenderTable(run, run.Operations.Select(DbworkloadStats.Convert))}</details>
                    """
            : Html.Empty;

    private static Html RenderTable(RunResult run, IEnumerable<OperationResult> operations) =>
        $"""
            <div class="wide"><table>
            <thead><tr><th>id</th>{NumberColumns.Select(column => (Html)$"<th>{column.Heading!}</th>")}</tr></thead>
            <tbody>{operations.Select(operation => RenderRow(operation, run))}</tbody>
            </table></div>
            """;

    private static Html RenderRow(OperationResult operation, RunResult run)
    {
        var row = PeriodRow.FromRun(operation, run);
        return $"""
            <tr><th scope="row">{operation.Id}</th>{NumberColumns.Select(column =>
                (Html)$"<td>{column.FormatCell(row)}</td>"
            )}</tr>

            """;
    }
}
