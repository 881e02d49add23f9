namespace Dcp.Workload.Sampling;

/// <summary>Percentiles of the values that a cumulative histogram counted since the last reading.</summary>
internal sealed class HistogramDelta
{
    private IReadOnlyDictionary<double, double>? _lastCumulative;

    /// <summary>
    /// Percentiles by linear interpolation within a bucket, like Prometheus' <c>histogram_quantile</c>, in the bounds'
    /// unit. Null on the first reading, without new values, and after a reset of the histogram.
    /// </summary>
    public double[]? Update(SortedDictionary<double, double> cumulative, params ReadOnlySpan<double> quantiles)
    {
        var before = _lastCumulative;
        _lastCumulative = cumulative;
        if (before is null || cumulative.Count == 0)
            return null;

        // The server may omit empty buckets. A missing bucket has the cumulative count of the next lower one.
        List<(double Bound, double Count)> deltas = [];
        double previousCount = 0;
        foreach (var (bound, total) in cumulative)
        {
            previousCount = before.TryGetValue(bound, out var previous) ? previous : previousCount;
            deltas.Add((bound, total - previousCount));
        }

        if (deltas[^1].Count <= 0 || deltas.Any(bucket => bucket.Count < 0))
            return null;
        var result = new double[quantiles.Length];
        for (var index = 0; index < quantiles.Length; index++)
            result[index] = Quantile(deltas, quantiles[index]);
        return result;
    }

    private static double Quantile(List<(double Bound, double Count)> buckets, double quantile)
    {
        var rank = quantile * buckets[^1].Count;
        var index = buckets.FindIndex(bucket => bucket.Count >= rank);
        var (lower, countBelow) = index > 0 ? buckets[index - 1] : (0, 0);
        var (upper, count) = buckets[index];
        if (double.IsPositiveInfinity(upper))
            return lower;
        return count > countBelow ? lower + ((upper - lower) * (rank - countBelow) / (count - countBelow)) : upper;
    }
}
