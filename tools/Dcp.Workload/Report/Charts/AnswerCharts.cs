using Dcp.Workload.Sampling;

namespace Dcp.Workload.Report.Charts;

/// <summary>The charts that explain an <see cref="Answer"/>. Each has all targets in one panel.</summary>
internal static class AnswerCharts
{
    public static IReadOnlyList<Chart> Create(RunGroup group)
    {
        List<Chart> charts = [CreateStatementChart(group), CreateSessionChart(group)];
        if (ChartBuilder.CreateCycleBreakdownChart(group) is { } breakdown)
            charts.Add(breakdown with { Title = "Where a client's time went" });
        return [.. charts.Where(chart => chart.Panels[0].Series.Any(series => series.Points.Count > 0))];
    }

    private static Chart CreateStatementChart(RunGroup group)
    {
        var (metric, statistic) = group.IsCockroach
            ? (MetricKeys.ServiceP50, "median")
            : (MetricKeys.StatementMean, "mean");
        Series[] series =
        [
            .. group.Targets.Select(target => new Series(
                target.Label,
                target.CssClass,
                PanelBuilder.GetPoints(target.MedianRun, metric)
            )),
        ];
        return new(
            "statement",
            "Statement time in the database",
            ChartKind.TimeSeries,
            $"the {statistic} in each second",
            "ms",
            false,
            [new("", "", "statement time of each target during its run", series)]
        );
    }

    private static Chart CreateSessionChart(RunGroup group)
    {
        var lines = group.IsCockroach ? [new(MetricKeys.ActiveSessions, "running", "w4")] : ChartBuilder.Waits.Lines;
        Series[] series =
        [
            .. from line in lines
            let means = @group.Targets.Select(target => RunMetrics.Mean(target.MedianRun, line.Metric) ?? 0)
            where means.Any(mean => mean > 0)
            select new Series(
                line.Name,
                line.Tone,
                [.. means.Select((mean, index) => new double?[] { index, PanelBuilder.Round(mean) })]
            ),
        ];
        return new(
            "competition",
            "Statements in progress at once",
            ChartKind.StackedBars,
            group.IsCockroach ? "on average" : "by what they waited for",
            "",
            true,
            [new("", "", "mean number of active sessions of each target", series)],
            [.. group.Targets.Select(target => target.Label)]
        );
    }
}
