using Dcp.Workload.Report;

namespace Dcp.Workload.Running.Comparing;

/// <summary>One metric, summarized over a target's rounds.</summary>
/// <param name="Low">The minimum.</param>
/// <param name="High">The maximum.</param>
/// <param name="ImprovementPercent">
/// Improvement of the median over the first target's, in percent; negative if worse. Null for the first target itself,
/// or if its median is missing or 0.
/// </param>
/// <param name="Change">The change as a ratio, with its interval and statistical significance.</param>
internal sealed record MetricSummary(
    double Median,
    double Low,
    double High,
    double? ImprovementPercent = null,
    Change? Change = null
)
{
    /// <summary>See <see cref="RoundStats.Average"/>.</summary>
    public double Average { get; init; } = Median;

    /// <returns>Null when there are no values.</returns>
    public static MetricSummary? From(IReadOnlyList<double> values) =>
        RoundStats.FromValues(values) is { } stats
            ? new MetricSummary(stats.Median, stats.Low, stats.High) { Average = stats.Average }
            : null;

    /// <param name="isHigherBetter">True for throughput, false for latency.</param>
    public MetricSummary CompareWith(MetricSummary? baseline, bool isHigherBetter)
    {
        if (baseline is null || baseline.Median == 0)
            return this;
        var changePercent = 100 * (Median - baseline.Median) / baseline.Median;
        return this with { ImprovementPercent = isHigherBetter ? changePercent : -changePercent };
    }
}
