namespace Dcp.Workload.Report;

/// <summary>A measurement across a target's rounds.</summary>
/// <param name="Average">
/// The geometric mean, which reports show: the ratio of two such means is the mean of the rounds' ratios. If a round
/// is 0, there is no ratio, and this is the arithmetic mean.
/// </param>
public readonly record struct RoundStats(double Median, double Low, double High, double Average)
{
    /// <summary>Null when no round has a value.</summary>
    public static RoundStats? From(IEnumerable<double?> rounds) => FromValues([.. rounds.OfType<double>()]);

    public static RoundStats? FromValues(IReadOnlyList<double> rounds)
    {
        double[] sorted = [.. rounds.Order()];
        if (sorted.Length == 0)
            return null;
        var middle = sorted.Length / 2;
        var median = sorted.Length % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;

        // Relative to the lowest value, so that equal rounds give exactly that value.
        var low = sorted[0];
        var average = low > 0 ? low * Math.Exp(sorted.Average(value => Math.Log(value / low))) : sorted.Average();
        return new RoundStats(median, low, sorted[^1], average);
    }
}
