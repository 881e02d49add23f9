using HdrHistogram;

namespace Dcp.Workload.Statistics;

/// <summary>
/// Latencies in microseconds, with three significant digits, capped at one hour. Percentiles are computed after the
/// workers' histograms are merged. Not thread-safe. Uses about 180 kB.
/// </summary>
internal sealed class LatencyHistogram
{
    public const long MaxMicroseconds = 3_600_000_000;

    private readonly LongHistogram _counts = new(1, MaxMicroseconds, HistogramCodec.SignificantDigits);

    public long Count => _counts.TotalCount;

    public double MeanMs => Count == 0 ? 0 : _counts.GetMean() / 1000;

    public double MaxMs => PercentileMs(100);

    /// <summary>Decodes the output of <see cref="ToBase64"/>.</summary>
    /// <exception cref="InvalidDataException">Not an encoded histogram.</exception>
    public static LatencyHistogram FromBase64(string text)
    {
        LatencyHistogram histogram = new();
        try
        {
            HistogramCodec.DecodeInto(histogram._counts, Convert.FromBase64String(text));
            return histogram;
        }
        catch (Exception e) when (e is FormatException or OverflowException)
        {
            throw new InvalidDataException($"not a histogram: {e.Message}", e);
        }
    }

    public void Record(TimeSpan latency) =>
        _counts.RecordValue(Math.Clamp(latency.Ticks / TimeSpan.TicksPerMicrosecond, 0, MaxMicroseconds));

    /// <summary>Records the given number of zero latencies.</summary>
    public void RecordZeros(long count) => _counts.RecordValueWithCount(0, count);

    public void Add(LatencyHistogram other) => _counts.Add(other._counts);

    public void Reset() => _counts.Reset();

    public double PercentileMs(double percentile) => Count == 0 ? 0 : _counts.GetValueAtPercentile(percentile) / 1000.0;

    /// <summary>Counts the latencies at or below each bound. Bounds are in microseconds, in ascending order.</summary>
    public long[] CountsUpTo(IReadOnlyList<long> bounds)
    {
        var counts = new long[bounds.Count];
        foreach (var recorded in _counts.RecordedValues())
        {
            for (var i = bounds.Count - 1; i >= 0 && recorded.ValueIteratedTo <= bounds[i]; i--)
                counts[i] += recorded.CountAtValueIteratedTo;
        }

        return counts;
    }

    /// <summary>Encodes the histogram in HdrHistogram's compressed V2 format, as base64.</summary>
    public string ToBase64() => Convert.ToBase64String(HistogramCodec.Encode(_counts));
}
