using System.Globalization;

namespace Dcp.Cli.Top;

/// <summary>The durations of one kind in a pool between two samples of SHOW HISTOGRAMS. Immutable.</summary>
internal sealed class TopLatencies
{
    private readonly List<(double Bound, double Count)> _buckets;

    private TopLatencies(List<(double, double)> buckets) => _buckets = buckets;

    internal double Count => _buckets.Sum(bucket => bucket.Count);

    /// <summary>Returns the latencies between two samples, keyed by database, user and kind.</summary>
    /// <param name="before">Null for the time since the start.</param>
    internal static IReadOnlyDictionary<(string, string, string), TopLatencies> Between(
        TopSample? before,
        TopSample now
    )
    {
        var oldCounts = ReadCounts(before);
        return ReadCounts(now)
            .GroupBy(entry => entry.Key.Kind)
            .ToDictionary(
                entries => entries.Key,
                entries => new TopLatencies([
                    .. from entry in entries
                    let count = entry.Value - oldCounts.GetValueOrDefault(entry.Key)
                    where count > 0
                    orderby entry.Key.Bound
                    select (entry.Key.Bound, count),
                ])
            );
    }

    /// <summary>
    /// Sums the counts by bucket, because a pool that a reload replaced is listed twice until its clients have left.
    /// </summary>
    private static Dictionary<((string, string, string) Kind, double Bound), double> ReadCounts(TopSample? sample) =>
        (sample?["HISTOGRAMS"] ?? [])
            .GroupBy(row => ((row.Text("database"), row.Text("user"), row.Text("what")), ParseUpperBound(row)))
            .ToDictionary(rows => rows.Key, rows => rows.Sum(row => row.Number("count")));

    /// <summary>
    /// The time in microseconds that this share of all values (0 to 1) did not exceed; 0 if there are none.
    /// </summary>
    internal double GetQuantile(double quantile)
    {
        var remaining = quantile * Count;
        foreach (var (bound, count) in _buckets)
        {
            remaining -= count;
            if (remaining <= 0)
                return bound;
        }

        return _buckets.Count == 0 ? 0 : _buckets[^1].Bound;
    }

    private static double ParseUpperBound(TopRow row) =>
        double.TryParse(row.Text("le_us"), CultureInfo.InvariantCulture, out var bound)
            ? bound
            : double.PositiveInfinity;
}
