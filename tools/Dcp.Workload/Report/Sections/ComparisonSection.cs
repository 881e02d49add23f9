using Dcp.Workload.Output;
using Dcp.Workload.Report.Charts;
using Dcp.Workload.Results;

namespace Dcp.Workload.Report.Sections;

/// <summary>Latency by operation and target, with one table each for mean, p95, p99 and maximum.</summary>
internal static class ComparisonSection
{
    private static readonly Func<OperationResult, double> MaxLatency = item => item.MaxMs;

    private static readonly (string Title, Func<OperationResult, double> Value)[] Tables =
    [
        ("Mean", item => item.MeanMs),
        ("p95", item => item.P95Ms),
        ("p99", item => item.P99Ms),
        ("Maximum", MaxLatency),
    ];

    public static Section? Create(RunGroup group, string id)
    {
        if (!group.IsComparison)
            return null;
        var roundsNote = group.HasRounds
            ? " Each value is the geometric mean across rounds, with the range below it. "
                + "A difference is shown only if it is statistically significant "
                + "and exceeds the variation between identical runs."
            : "";
        var skippedNote = group.Runs.Any(run => run.Operations.Any(operation => operation.Skipped is null))
            ? " These results come from an older version of dcp, which counted skipped transactions as taking no time."
            : "";
        return new Section(
            "Latency by operation",
            "mean, p95, p99 and maximum of each transaction",
            $"""
            <p class="note">Latencies are in milliseconds, measured by the clients.
            Skipped transactions are excluded.{roundsNote}{skippedNote}</p>
            <div class="tables n{Math.Min(3, group.Targets.Count)}">{Tables.Select(table =>
                RenderTable(group, table.Title, table.Value)
            )}</div>
            {ChartsSection.Render([ChartBuilder.CreatePercentileChart(group)], group, id)}
            """
        );
    }

    private static Html RenderTable(RunGroup group, string title, Func<OperationResult, double> selector)
    {
        IEnumerable<string> operations = group
            .Baseline.Operations.Select(item => item.Id)
            .OrderBy(item => item == RunGroup.WholeCycleName ? 0 : 1);
        return $"""
            <div class="wide"><table class="comparison">
            <caption>{title}</caption>
            <thead><tr><th>Operation</th><th class="{group.Baseline.CssClass}">{group.Baseline.Label}</th>{group.ComparedTargets.Select(
                RenderHeadings
            )}</tr></thead>
            <tbody>{operations.Select(operation => RenderRow(group, operation, selector))}</tbody>
            </table></div>
            """;
    }

    private static Html RenderHeadings(TargetRuns other) =>
        $"""<th class="{other.CssClass}">{other.Label}</th><th>Difference</th>""";

    private static Html RenderRow(RunGroup group, string operation, Func<OperationResult, double> selector)
    {
        var baselineStats = group.Baseline.GetStats(operation, selector);
        return $"""
            <tr><th scope="row">{RunGroup.GetDisplayName(operation)}</th><td>{ReportPage.RenderCell(
                baselineStats,
                Numbers.Compact
            )}</td>{group.ComparedTargets.Select(other => RenderCells(group, other, operation, selector))}</tr>

            """;
    }

    private static Html RenderCells(
        RunGroup group,
        TargetRuns other,
        string operation,
        Func<OperationResult, double> selector
    )
    {
        // The maximum is a single sample, so it is too noisy to compare.
        var change = selector != MaxLatency ? group.Compare(other, operation, selector) : null;
        return $"""
            <td>{ReportPage.RenderCell(other.GetStats(operation, selector), Numbers.Compact)}</td><td class="change {ReportPage.GetCssClass(
                change?.GetVerdict(isLowerBetter: true) ?? Verdict.Same
            )}">{change?.DescribeTime() ?? "–"}</td>
            """;
    }
}
