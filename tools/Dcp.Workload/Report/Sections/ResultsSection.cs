using Dcp.Workload.Output;
using Dcp.Workload.Results;
using Dcp.Workload.Statistics;

namespace Dcp.Workload.Report.Sections;

/// <summary>A results table for each run, with dbworkload's columns.</summary>
internal static class ResultsSection
{
    // The operation's name is rendered separately, as the row heading.
    private static readonly OperationColumn[] Figures = [.. OperationColumn.Summary.Where(c => !c.IsText)];

    public static Section Make(RunGroup group) =>
        new(
            "Results",
            "a table for each run",
            $"""
            <p class="note">Latencies are in milliseconds, measured by the clients. Percentiles come from the
            merged histograms of all workers. Skipped transactions are excluded.</p>
            {group.Targets.SelectMany(target => target.Rounds.Select(run => Tables(target, run)))}
            """
        );

    private static Html Tables(TargetRuns target, RunResult run) =>
        $"""
            <h3 class="run {target.Role}">{RunGroup.NameOf(target, run)}{(
                run.Partial is null ? "" : $" (partial: {run.Partial})"
            )}</h3>
            {Table(run, run.Operations)}{Reference(run)}
            """;

    /// <summary>The results as dbworkload computes them, for comparison with published numbers.</summary>
    private static Html Reference(RunResult run) =>
        ReferenceForm.Differs(run)
            ? (Html)
                $"""
                    <details><summary>As dbworkload reports it, with skipped transactions counted as 0 ms</summary>
                    {Table(run, run.Operations.Select(ReferenceForm.Of))}</details>
                    """
            : Html.Empty;

    private static Html Table(RunResult run, IEnumerable<OperationResult> operations) =>
        $"""
            <div class="wide"><table>
            <thead><tr><th>id</th>{Figures.Select(column => (Html)$"<th>{column.Heading!}</th>")}</tr></thead>
            <tbody>{operations.Select(operation => Row(operation, RunFigures.Seconds(run)))}</tbody>
            </table></div>
            """;

    private static Html Row(OperationResult operation, double seconds)
    {
        var row = PeriodRow.OfRun(operation, TimeSpan.FromSeconds(seconds));
        return $"""
            <tr><th scope="row">{operation.Id}</th>{Figures.Select(column => (Html)$"<td>{column.Cell(row)}</td>")}</tr>

            """;
    }
}
