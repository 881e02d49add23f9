using Dcp.Workload.Output;
using Dcp.Workload.Sampling;

namespace Dcp.Workload.Report.Sections;

/// <summary>The top of the page: the main result, failures, the key metrics and the caveats.</summary>
internal static class HeaderSection
{
    public static Html Render(RunGroup group)
    {
        var firstRun = group.Baseline.Rounds[0];
        var busyWarning = RunValidity.DescribeBusyMachine(group);
        var comparedTargets = busyWarning is null ? group.ComparedTargets : [];
        return $"""
            <header>
            <p class="kicker">Workload <b>{group.Workload}</b> · {firstRun.ServerVersion} · {Numbers.Timestamp(
                firstRun.StartTime
            )}{DescribeRounds(group)}</p>
            <h1>{Title(group)}</h1>
            <p class="note">A <b>cycle</b> is one iteration of the workload by one client: its transactions and any
            think time. Throughput is measured in cycles per second.</p>
            {RenderAlert(busyWarning)}{RenderAlert(Findings.DescribeFailures(group))}{RenderResults(group, comparedTargets)}{RenderSetupWarning(group)}{group.ComparedTargets.Select(other => (Html)$"""<div class="tiles">{RenderTiles(
                group,
                other
            )}</div>""")}
            <p class="limits">{string.Join(' ', Caveats(group))}</p>
            {comparedTargets.SelectMany(other => Findings.GetNotes(group, other)).Select(note =>
                (Html)$"""<p class="finding">{note}</p>"""
            )}
            </header>
            """;
    }

    private static string Title(RunGroup group)
    {
        string[] phrases = [.. group.Targets.Select(target => target.Phrase)];
        var connections = Numbers.CountWithNoun(group.Baseline.Rounds[0].Connections, "connection");
        return phrases.Length == 1
            ? $"{connections} {phrases[0]}"
            : $"{connections}, {string.Join(", ", phrases[..^1])} and {phrases[^1]}";
    }

    private static IEnumerable<Html> RenderResults(RunGroup group, IEnumerable<TargetRuns> others) =>
        others.Select(other =>
            (Html)
                $"""
                    <p class="lead">{Findings.DescribeResult(group, other) ?? Findings.Headline(group, other)}</p>

                    """
        );

    private static IEnumerable<string> Caveats(RunGroup group) =>
        [
            .. RunValidity.GetFindings(group),
            .. group.IsComparison ? new[] { Findings.DescribeNoise(group) }.OfType<string>() : [],
        ];

    private static Html RenderAlert(string? message) =>
        message is not null
            ? (Html)
                $"""
                    <p class="failures">{message}</p>

                    """
            : Html.Empty;

    private static string DescribeRounds(RunGroup group) =>
        group.HasRounds ? $" · medians of {group.Targets.Max(target => target.Rounds.Count)} rounds" : "";

    private static Html RenderSetupWarning(RunGroup group)
    {
        var differences = group.GetSetupDifferences();
        if (differences.Count == 0)
            return Html.Empty;
        var isPartial = group.Runs.Any(run => run.Partial is not null);
        var heading = (group.IsComparison, isPartial) switch
        {
            (true, true) => "Partial results. These runs did not do the same work, so compare them with care",
            (true, false) => "These runs did not do the same work, so compare them with care",
            _ => "Partial results. This run is incomplete",
        };
        return $"""
            <p class="warning"><b>{heading}:</b> {string.Join("; ", differences)}.</p>

            """;
    }

    private static IEnumerable<Html> RenderTiles(RunGroup group, TargetRuns other)
    {
        IEnumerable<Html?> tiles =
        [
            RenderTile(
                "Cycles per second",
                run => RunMetrics.CyclesPerSecond(run),
                Numbers.Compact,
                isTime: false,
                false
            ),
            RenderTile("Cycle latency, mean", run => RunMetrics.FindCycleResult(run)?.MeanMs, Numbers.Latency),
            RenderTile("Cycle latency, p99", run => RunMetrics.FindCycleResult(run)?.P99Ms, Numbers.Latency),
            RenderTile("First cycle (cold start), p95", run => run.First?.P95Ms, Numbers.Latency),
            RenderTile(
                "Database sessions, peak",
                run => RunMetrics.Peak(run, MetricKeys.OpenSessions),
                Numbers.Whole,
                isTime: false
            ),
            RenderTile(
                "Database memory, peak",
                run => RunMetrics.Peak(run, MetricKeys.DatabaseMemory),
                value => $"{Numbers.Whole(value)} MB",
                isTime: false
            ),
        ];
        return tiles.OfType<Html>();

        Html? RenderTile(
            string heading,
            Func<Results.RunResult, double?> metric,
            Func<double, string> format,
            bool isTime = true,
            bool isLowerBetter = true
        )
        {
            if (
                group.Baseline.GetStats(metric) is not { } baselineStats
                || other.GetStats(metric) is not { } otherStats
            )
                return null;
            var change = group.Compare(other, metric);
            var changeText = isTime ? change?.DescribeTime() : change?.DescribeAmount();
            return $"""
                <div class="tile"><h3>{heading}</h3>
                <p class="pair"><span class="{group.Baseline.CssClass}">{format(
                    baselineStats.Median
                )}</span> <span class="arrow">→</span> <span class="{other.CssClass}">{format(otherStats.Median)}</span></p>
                <p class="change {ReportPage.GetCssClass(change?.GetVerdict(isLowerBetter) ?? Verdict.Same)}">{changeText}</p>{RenderRange(
                    change,
                    (baselineStats, otherStats),
                    format
                )}</div>
                """;
        }
    }

    private static Html RenderRange(
        Change? change,
        (RoundStats Baseline, RoundStats Other) stats,
        Func<double, string> format
    )
    {
        if (change?.FormatInterval() is { } interval)
            return $"""<p class="range">95 % confidence interval {interval}</p>""";
        return stats.Baseline.Low >= stats.Baseline.High && stats.Other.Low >= stats.Other.High
            ? Html.Empty
            : (Html)$"""<p class="range">range {FormatRange(stats.Baseline)} → {FormatRange(stats.Other)}</p>""";

        string FormatRange(RoundStats metric) => $"{format(metric.Low)}–{format(metric.High)}";
    }
}
