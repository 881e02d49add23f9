using System.Globalization;
using Dcp.Workload.Output;
using Dcp.Workload.Results;
using Dcp.Workload.Statistics;

namespace Dcp.Workload.Report;

/// <summary>
/// Latency at a rate that every target can sustain. Unthrottled clients saturate the database, and their latency is
/// then roughly their number divided by the throughput. Real users arrive independently.
/// </summary>
internal static class FixedRate
{
    public static IReadOnlyList<(string Name, double Percentile)> Percentiles { get; } =
    [("p50", 50), ("p90", 90), ("p99", 99), ("p99.9", 99.9), ("max", 100)];

    /// <summary>A percentile of cycle latency, measured from each cycle's scheduled start.</summary>
    public static double? Ms(RunResult run, double percentile) =>
        RunFigures.Cycle(run) is { Count: > 0, Histogram.Length: > 0 } cycle
            ? LatencyHistogram.FromBase64(cycle.Histogram).PercentileMs(percentile)
            : null;

    public static string Heading(RunGroup group)
    {
        string[] rates = [.. group.Runs.Select(run => run.Options.GetValueOrDefault("rate", "")).Distinct()];
        var rate =
            rates is [var one] && double.TryParse(one, NumberStyles.Float, CultureInfo.InvariantCulture, out var number)
                ? $": {Numbers.Short(number)} cycles per second"
                : "";
        return group.Title.Length > 0 ? group.Title : $"Latency at a fixed rate{rate}";
    }

    /// <summary>The 99th percentile latency of each target.</summary>
    public static string Gist(RunGroup group) =>
        "99th percentile: "
        + string.Join(
            ", ",
            from target in @group.Targets
            let tail = target.Of(run => Ms(run, 99))
            where tail is not null
            select $"{Numbers.Latency(tail.Value.Median)} {target.Way}"
        );

    public static IReadOnlyList<string> Sentences(RunGroup group)
    {
        List<string> sentences = [];
        if (Findings.Failures(group) is { } failures)
            sentences.Add(failures);
        foreach (var other in group.Others)
        {
            foreach (var (name, percentile) in Percentiles.Where(one => one.Name is "p50" or "p99.9"))
            {
                if (
                    group.Compare(other, run => Ms(run, percentile)) is { } change
                    && group.Baseline.Of(run => Ms(run, percentile)) is { } before
                    && other.Of(run => Ms(run, percentile)) is { } after
                )
                    sentences.Add(
                        $"{name}: {Numbers.Latency(before.Median)} {group.Baseline.Way}, {Numbers.Latency(after.Median)} {other.Way} ({change.OfTime()})."
                    );
            }
        }

        return sentences;
    }
}
