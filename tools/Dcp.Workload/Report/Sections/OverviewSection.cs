using Dcp.Workload.Output;
using Dcp.Workload.Results;
using Dcp.Workload.Sampling;

namespace Dcp.Workload.Report.Sections;

/// <summary>The main figures of a report that compares targets on several workloads.</summary>
internal static class OverviewSection
{
    private static readonly Figure[] s_figures =
    [
        new("cycles per second", run => RunMetrics.CyclesPerSecond(run), Numbers.Compact, IsLowerBetter: false),
        new("mean latency", run => RunMetrics.FindCycleResult(run)?.MeanMs, Numbers.RoundedLatency),
        new("p99 latency", run => RunMetrics.FindCycleResult(run)?.P99Ms, Numbers.RoundedLatency),
        new("database sessions", run => RunMetrics.Peak(run, MetricKeys.OpenSessions), Numbers.Whole),
    ];

    /// <param name="workloads">The main group of each article, in the page's order.</param>
    public static Html Render(IReadOnlyList<RunGroup> workloads)
    {
        if (workloads.Count(group => group.IsComparison) < 2)
            return Html.Empty;
        var headings = s_figures.Select(figure => (Html)$"<th>{figure.Heading}</th>");
        var rows = workloads.SelectMany(
            (group, index) => group.ComparedTargets.Select(other => RenderRow(group, other, $"g{index}"))
        );
        return $"""
            <article>
            <header><h1>Overview</h1></header>
            <div class="wide"><table>
            <thead><tr><th>workload</th>{headings}<th>data</th></tr></thead>
            <tbody>{rows}</tbody>
            </table></div>
            <p class="note">The figures are medians across rounds. Each workload has its side-by-side charts below.</p>
            </article>

            """;
    }

    private static Html RenderRow(RunGroup group, TargetRuns other, string id)
    {
        var connections = Numbers.CountWithNoun(other.Rounds[0].Connections, "connection");
        var data =
            group.Runs.Any(run => run.Violations is [_, ..]) ? "WRONG"
            : group.Runs.All(run => run.Violations is []) ? "verified"
            : "not verified";
        return $"""
            <tr><th scope="row"><a href="#{id}">{group.Workload}</a><br>
            <span class="range">{connections}, {group.Baseline.Label} → {other.Label}</span></th>
            {s_figures.Select(figure => RenderCell(group, other, figure))}<td>{data}</td></tr>
            """;
    }

    private static Html RenderCell(RunGroup group, TargetRuns other, Figure figure)
    {
        if (group.Baseline.GetStats(figure.Value) is not { } before || other.GetStats(figure.Value) is not { } after)
            return $"<td>–</td>";
        var change = group.Compare(other, figure.Value);
        var (text, verdict) =
            change is not { Doubt: Doubt.Failed } && RunValidity.DescribeBusyMachine(group) is not null
                ? ("inconclusive: busy machine", Verdict.Same)
                : (change?.DescribeAmount(), change?.GetVerdict(figure.IsLowerBetter) ?? Verdict.Same);
        return $"""
            <td><b class="{group.Baseline.CssClass}">{figure.Format(before.Median)}</b> →
            <b class="{other.CssClass}">{figure.Format(after.Median)}</b>
            <span class="range {ReportPage.GetCssClass(verdict)}">{text}</span></td>
            """;
    }

    private sealed record Figure(
        string Heading,
        Func<RunResult, double?> Value,
        Func<double, string> Format,
        bool IsLowerBetter = true
    );
}
