using Dcp.Workload.Output;

namespace Dcp.Workload.Report.Sections;

/// <summary>Results of each phase of a schedule, from the median round.</summary>
internal static class PhasesSection
{
    public static Section? Create(RunGroup group) =>
        group.Kind != RunKind.Work || group.Targets.All(target => target.MedianRun.Levels.Count == 0)
            ? null
            : new Section(
                "By phase",
                "results for each phase of the schedule",
                $"""
                <p class="note">The number of clients followed the schedule. Cycle latencies are in milliseconds.</p>
                <div class="tables">{group.Targets.Select(RenderTable)}</div>
                """
            );

    private static Html RenderTable(TargetRuns target)
    {
        var run = target.MedianRun;
        return $"""
            <div class="wide"><table class="comparison">
            <caption class="{target.CssClass}">{target.Label}</caption>
            <thead><tr><th>start</th><th>clients</th><th>rate</th><th>cycles/s</th>
            <th>mean</th><th>p99</th><th>max</th></tr></thead>
            <tbody>{run.Levels.Select(level => RenderRow(level, run))}</tbody>
            </table></div>
            """;
    }

    private static Html RenderRow(Results.LevelResult level, Results.RunResult run)
    {
        var phaseRun = level.AsRun(run);
        string[] cells =
        [
            Numbers.Whole(level.Connections),
            level.Rate is { } rate ? Numbers.Compact(rate) : "–",
            Numbers.Compact(RunMetrics.CyclesPerSecond(phaseRun)),
            .. RunMetrics.FindCycleResult(phaseRun) is { Count: > 0 } cycle
                ? (string[])[Numbers.Compact(cycle.MeanMs), Numbers.Compact(cycle.P99Ms), Numbers.Compact(cycle.MaxMs)]
                : ["–", "–", "–"],
        ];
        return $"""
            <tr><th scope="row">{Numbers.Duration(level.StartTime - run.StartTime)}</th>{cells.Select(cell =>
                (Html)$"<td>{cell}</td>"
            )}</tr>

            """;
    }
}
