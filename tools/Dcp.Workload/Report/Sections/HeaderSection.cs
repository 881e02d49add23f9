using Dcp.Workload.Output;
using Dcp.Workload.Sampling;

namespace Dcp.Workload.Report.Sections;

/// <summary>The top of the page: the main result, failures, the key metrics and the caveats.</summary>
internal static class HeaderSection
{
    public static Html Render(RunGroup group)
    {
        var first = group.Baseline.Rounds[0];
        return $"""
            <header>
            <p class="kicker">Workload <b>{group.Workload}</b> · {first.ServerVersion} · {Numbers.Time(
                first.StartTime
            )}{Rounds(group)}</p>
            <h1>{Title(group)}</h1>
            <p class="note">A <b>cycle</b> is one iteration of the workload by one client: its transactions and any
            think time. Throughput is measured in cycles per second.</p>
            {Failures(group)}{Results(group)}{Warning(group)}{group.Others.Select(other => (Html)$"""<div class="tiles">{Tiles(
                group,
                other
            )}</div>""")}
            <p class="limits">{string.Join(' ', Caveats(group))}</p>
            {group.Others.SelectMany(other => Findings.Notes(group, other)).Select(note =>
                (Html)$"""<p class="finding">{note}</p>"""
            )}
            </header>
            """;
    }

    private static string Title(RunGroup group)
    {
        string[] ways = [.. group.Targets.Select(target => target.Way)];
        var connections = Numbers.Count(group.Baseline.Rounds[0].Connections, "connection");
        return ways.Length == 1
            ? $"{connections} {ways[0]}"
            : $"{connections}, {string.Join(", ", ways[..^1])} and {ways[^1]}";
    }

    private static IEnumerable<Html> Results(RunGroup group) =>
        group.Others.Select(other =>
            (Html)
                $"""
                    <p class="lead">{Findings.Result(group, other) ?? Findings.Headline(group, other)}</p>

                    """
        );

    private static IEnumerable<string> Caveats(RunGroup group) =>
        [.. Limits.Sentences(group), .. group.IsComparison ? new[] { Findings.Control(group) }.OfType<string>() : []];

    private static Html Failures(RunGroup group) =>
        Findings.Failures(group) is { } failures
            ? (Html)
                $"""
                    <p class="failures">{failures}</p>

                    """
            : Html.Empty;

    private static string Rounds(RunGroup group) =>
        group.HasRounds ? $" · medians of {group.Targets.Max(target => target.Rounds.Count)} rounds" : "";

    private static Html Warning(RunGroup group)
    {
        var differences = group.Differences();
        if (differences.Count == 0)
            return Html.Empty;
        var isPartial = group.Runs.Any(run => run.Partial is not null);
        var what = (group.IsComparison, isPartial) switch
        {
            (true, true) => "Partial results. These runs did not do the same work, so compare them with care",
            (true, false) => "These runs did not do the same work, so compare them with care",
            _ => "Partial results. This run is incomplete",
        };
        return $"""
            <p class="warning"><b>{what}:</b> {string.Join("; ", differences)}.</p>

            """;
    }

    private static IEnumerable<Html> Tiles(RunGroup group, TargetRuns other)
    {
        IEnumerable<Html?> tiles =
        [
            Tile("Cycles per second", run => RunFigures.CyclesPerSecond(run), Numbers.Short, isTime: false, false),
            Tile("Cycle latency, mean", run => RunFigures.Cycle(run)?.MeanMs, Numbers.Latency),
            Tile("Cycle latency, p99", run => RunFigures.Cycle(run)?.P99Ms, Numbers.Latency),
            Tile("First cycle (cold start), p95", run => run.First?.P95Ms, Numbers.Latency),
            Tile(
                "Database sessions, peak",
                run => RunFigures.Highest(run, MetricTable.OpenSessions),
                Numbers.Whole,
                isTime: false
            ),
            Tile(
                "Database memory, peak",
                run => RunFigures.Highest(run, MetricTable.DatabaseMemory),
                value => $"{Numbers.Whole(value)} MB",
                isTime: false
            ),
        ];
        return tiles.OfType<Html>();

        Html? Tile(
            string what,
            Func<Results.RunResult, double?> figure,
            Func<double, string> text,
            bool isTime = true,
            bool isLessBetter = true
        )
        {
            if (group.Baseline.Of(figure) is not { } before || other.Of(figure) is not { } after)
                return null;
            var change = group.Compare(other, figure);
            var words = isTime ? change?.OfTime() : change?.OfAmount();
            return $"""
                <div class="tile"><h3>{what}</h3>
                <p class="pair"><span class="{group.Baseline.Role}">{text(
                    before.Median
                )}</span> <span class="arrow">→</span> <span class="{other.Role}">{text(after.Median)}</span></p>
                <p class="change {Page.ClassOf(change?.Verdict(isLessBetter) ?? Verdict.Same)}">{words}</p>{Range(
                    change,
                    (before, after),
                    text
                )}</div>
                """;
        }
    }

    private static Html Range(Change? change, (Figure Before, Figure After) pair, Func<double, string> text)
    {
        if (change?.Range() is { } interval)
            return $"""<p class="range">95 % confidence interval {interval}</p>""";
        return pair.Before.Low >= pair.Before.High && pair.After.Low >= pair.After.High
            ? Html.Empty
            : (Html)$"""<p class="range">range {Span(pair.Before)} → {Span(pair.After)}</p>""";

        string Span(Figure figure) => $"{text(figure.Low)}–{text(figure.High)}";
    }
}
