using Dcp.Workload.Output;
using Dcp.Workload.Results;

namespace Dcp.Workload.Report.Charts;

/// <summary>Builds time series panels, each from a single run.</summary>
internal static class PanelBuilder
{
    // Seconds. The line is interrupted where samples are further apart than this.
    private const double MaxGapSeconds = 15;

    public static Panel Create(TargetRuns target, IReadOnlyList<Series> series) =>
        new(
            target.Rounds.Count == 1 ? target.Label : RunGroup.GetRunLabel(target, target.MedianRun),
            target.CssClass,
            Describe(series),
            series
        );

    /// <summary>Builds a panel from a run's samples, omitting metrics that were not sampled.</summary>
    /// <param name="showsZerosIfMissing">True to show zeros if the run has none of these database metrics.</param>
    public static Panel FromSamples(TargetRuns target, IEnumerable<ChartLine> lines, bool showsZerosIfMissing)
    {
        var run = target.MedianRun;
        var chartLines = lines.ToArray();
        Series[] series =
        [
            .. chartLines
                .Where(line => HasMetric(run, line.Metric))
                .Select(line => new Series(line.Name, line.Tone, GetPoints(run, line.Metric))),
        ];
        return Create(
            target,
            series.Length > 0
            || !showsZerosIfMissing
            || run.Samples.Count == 0
            || !chartLines[0].Metric.StartsWith("db.", StringComparison.Ordinal)
                ? series
                :
                [
                    new Series(
                        chartLines[0].Name,
                        chartLines[0].Tone,
                        [
                            .. run
                                .Samples.Where(sample => sample.Second <= RunMetrics.DurationSeconds(run))
                                .Select(sample => new double?[] { Math.Round(sample.Second, 2), 0 }),
                        ]
                    ),
                ]
        );
    }

    public static bool HasMetric(RunResult run, string metric) =>
        run.Samples.Concat(run.Opening).Any(sample => sample.Values.ContainsKey(metric));

    public static double Round(double value) => Math.Round(value, Math.Abs(value) < 1 ? 4 : 2);

    private static string Describe(IReadOnlyList<Series> series)
    {
        List<string> summaries = [];
        foreach (var item in series)
        {
            double[] values = [.. item.Points.Select(point => point[1]).OfType<double>()];
            var name = series.Count == 1 ? "" : item.Name + ": ";
            if (values.Length > 0 && (values.Max() > 0 || series.Count == 1))
                summaries.Add($"{name}mean {Numbers.Compact(values.Average())}, max {Numbers.Compact(values.Max())}");
        }

        return summaries.Count == 0 ? "all zero" : string.Join("; ", summaries);
    }

    private static List<double?[]> GetPoints(RunResult run, string metric)
    {
        List<double?[]> points = [];
        double lastSecond = 0;
        foreach (
            var sample in run.Opening.Concat(run.Samples).Where(item => item.Second <= RunMetrics.DurationSeconds(run))
        )
        {
            if (!sample.Values.TryGetValue(metric, out var value))
                continue;
            if (sample.Second - lastSecond > MaxGapSeconds && points.Count > 0)
                points.Add([Math.Round((lastSecond + sample.Second) / 2, 2), null]);
            points.Add([Math.Round(sample.Second, 2), Round(value)]);
            lastSecond = sample.Second;
        }

        return points;
    }
}
