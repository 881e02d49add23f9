using Dcp.Workload.Output;
using Dcp.Workload.Results;
using Dcp.Workload.Sampling;

namespace Dcp.Workload.Report.Charts;

/// <summary>
/// Builds time series panels, each from a single run. The figures under a panel come from the samples that it draws.
/// </summary>
internal static class PanelBuilder
{
    public static Panel Create(TargetRuns target, string summary, IReadOnlyList<Series> series) =>
        new(RunGroup.GetRunLabel(target, target.MedianRun), target.CssClass, summary, series);

    /// <summary>Builds a panel from a run's samples, omitting metrics that were not sampled.</summary>
    /// <param name="showsZerosIfMissing">True to show zeros if the run has none of these database metrics.</param>
    public static Panel FromSamples(TargetRuns target, IReadOnlyList<ChartLine> lines, bool showsZerosIfMissing)
    {
        var run = target.MedianRun;
        ChartLine[] sampled = [.. lines.Where(line => HasMetric(run, line.Metric))];
        Series[] series = [.. sampled.Select(line => new Series(line.Name, line.Tone, GetPoints(run, line.Metric)))];
        if (
            series.Length == 0
            && showsZerosIfMissing
            && run.Samples.Count > 0
            && lines[0].Metric.StartsWith("db.", StringComparison.Ordinal)
            && !EarlierSessions.AffectedMetrics.Contains(lines[0].Metric)
        )
            series =
            [
                new(
                    lines[0].Name,
                    lines[0].Tone,
                    [
                        [0, 0],
                        [Round(RunMetrics.DurationSeconds(run)), 0],
                    ]
                ),
            ];
        return Create(target, Describe(run, sampled), series);
    }

    public static bool HasMetric(RunResult run, string metric) =>
        run.Samples.Concat(run.Opening).Any(sample => sample.Values.ContainsKey(metric));

    public static double Round(double value) => Math.Round(value, Math.Abs(value) < 1 ? 4 : 2);

    public static IReadOnlyList<double?[]> GetPoints(RunResult run, string metric) =>
        [
            .. from sample in run.Opening.Concat(RunMetrics.GetSamples(run, metric))
            where sample.Values.ContainsKey(metric)
            select new double?[] { Math.Round(sample.Second, 2), Round(sample.Values[metric]) },
        ];

    private static string Describe(RunResult run, ChartLine[] lines)
    {
        var summaries =
            from line in lines
            let peak = RunMetrics.Peak(run, line.Metric) ?? 0
            let openingPeak = run.Opening.Max(sample => (double?)sample.Values.GetValueOrDefault(line.Metric)) ?? 0
            where peak > 0 || openingPeak > 0
            select (lines.Length == 1 ? "" : $"{line.Name}: ")
                + $"mean {Numbers.Compact(RunMetrics.SampleMean(run, line.Metric) ?? 0)}, max {Numbers.Compact(peak)}"
                + (openingPeak > 0 ? $", and up to {Numbers.Compact(openingPeak)} before the start" : "");
        return string.Join("; ", summaries.DefaultIfEmpty("all zero"));
    }
}
