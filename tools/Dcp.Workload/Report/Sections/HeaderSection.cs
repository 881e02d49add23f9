using Dcp.Workload.Output;
using Dcp.Workload.Sampling;

namespace Dcp.Workload.Report.Sections;

/// <summary>The top of the page: the main result, failures, the key metrics and the caveats.</summary>
internal static class HeaderSection
{
    public static Html Render(RunGroup group)
    {
        var firstRun = group.Baseline.Rounds[0];
        var busy = RunValidity.DescribeBusyMachine(group);
        var compared = busy is null ? group.ComparedTargets : [];
        return $"""
            <header>
            <p class="kicker">Workload <b>{group.Workload}</b> · {firstRun.ServerVersion} · {Numbers.Time(
                firstRun.StartTime
            )}{DescribeRounds(group)}</p>
            <h1>{Title(group)}</h1>
            <p class="note">A <b>cycle</b> is one iteration of the workload by one client: its transactions and any
            think time. Throughput is measured in cycles per second.</p>
            {RenderAlert(busy)}{RenderAlert(Findings.DescribeFailures(group))}{RenderResults(group, compared)}{RenderWarning(group)}{group.ComparedTargets.Select(other => (Html)$"""<div class="tiles">{RenderTiles(
                group,
                other
            )}</div>""")}
            <p class="limits">{string.Join(' ', Caveats(group))}</p>
            {compared.SelectMany(other => Findings.GetNotes(group, other)).Select(note =>
                (Html)$"""<p class="finding">{note}</p>"""
            )}
            </header>
            """;
    }

    private static string Title(RunGroup group)
    {
        string[] phrases = [.. group.Targets.Select(target => target.Phrase)];
        var connections = Numbers.Count(group.Baseline.Rounds[0].Connections, "connection");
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

    private static Html RenderAlert(string? format) =>
        format is not null
            ? (Html)
                $"""
                    <p class="failures">{format}</p>

                    """
            : Html.Empty;

    private static string DescribeRounds(RunGroup group) =>
        group.HasRounds ? $" · medians of {group.Targets.Max(target => target.Rounds.Count)} rounds" : "";

    private static Html RenderWarning(RunGroup group)
    {
        var differences = group.GetDifferences();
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
            Tile("Cycles per second", run => RunMetrics.CyclesPerSecond(run), Numbers.Short, isTime: false, false),
            Tile("Cycle latency, mean", run => RunMetrics.Cycle(run)?.MeanMs, Numbers.Latency),
            Tile("Cycle latency, p99", run => RunMetrics.Cycle(run)?.P99Ms, Numbers.Latency),
            Tile("First cycle (cold start), p95", run => run.First?.P95Ms, Numbers.Latency),
            Tile(
                "Database sessions, peak",
                run => RunMetrics.Peak(run, MetricTable.OpenSessions),
                Numbers.Whole,
                isTime: false
            ),
            Tile(
                "Database memory, peak",
                run => RunMetrics.Peak(run, MetricTable.DatabaseMemory),
                value => $"{Numbers.Whole(value)} MB",
                isTime: false
            ),
        ];
        return tiles.OfType<Html>();

        Html? Tile(
            string heading,
            Func<Results.RunResult, double?> metric,
            Func<double, string> format,
            bool isTime = true,
            bool isLessBetter = true
        )
        {
            if (group.Baseline.GetStats(metric) is not { } before || other.GetStats(metric) is not { } after)
                return null;
            var change = group.Compare(other, metric);
            var changeText = isTime ? change?.DescribeTime() : change?.DescribeAmount();
            return $"""
                <div class="tile"><h3>{heading}</h3>
                <p class="pair"><span class="{group.Baseline.CssClass}">{format(
                    before.Median
                )}</span> <span class="arrow">→</span> <span class="{other.CssClass}">{format(after.Median)}</span></p>
                <p class="change {ReportPage.GetCssClass(change?.GetVerdict(isLessBetter) ?? Verdict.Same)}">{changeText}</p>{RenderRange(
                    change,
                    (before, after),
                    format
                )}</div>
                """;
        }
    }

    private static Html RenderRange(
        Change? change,
        (RoundStats Before, RoundStats After) pair,
        Func<double, string> format
    )
    {
        if (change?.FormatInterval() is { } interval)
            return $"""<p class="range">95 % confidence interval {interval}</p>""";
        return pair.Before.Low >= pair.Before.High && pair.After.Low >= pair.After.High
            ? Html.Empty
            : (Html)$"""<p class="range">range {FormatRange(pair.Before)} → {FormatRange(pair.After)}</p>""";

        string FormatRange(RoundStats metric) => $"{format(metric.Low)}–{format(metric.High)}";
    }
}
