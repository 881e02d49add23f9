namespace Dcp.Workload.Report;

/// <summary>The median, minimum and maximum of a measurement across a target's rounds.</summary>
public readonly record struct RoundStats(double Median, double Low, double High)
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
        return new RoundStats(median, sorted[0], sorted[^1]);
    }
}
