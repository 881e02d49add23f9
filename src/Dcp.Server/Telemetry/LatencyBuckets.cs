namespace Dcp.Server.Telemetry;

/// <summary>
/// The bounds of latency buckets: eight for each doubling, from 2^-20 s (about a microsecond) to 2^12 s, so that a
/// value is accurate within 9 %. They are those of Prometheus' native histograms with schema 3, and every eighth one is
/// a power of two. Immutable.
/// </summary>
internal sealed class LatencyBuckets
{
    /// <summary>Buckets per doubling, as a power of two.</summary>
    internal const int Schema = 3;

    internal const int BucketsPerDoubling = 1 << Schema;

    /// <summary>Bound 0 is 2^MinExponent seconds. Smaller values are not distinguished.</summary>
    internal const int MinExponent = -20;

    private const int MaxExponent = 12;

    /// <summary>The number of bounds. There is one more bucket, for values above all of them.</summary>
    internal const int BoundCount = ((MaxExponent - MinExponent) * BucketsPerDoubling) + 1;

    private const int MantissaBits = 52;
    private const int ExponentBias = 1023;

    private static LatencyBuckets? s_shared;

    private LatencyBuckets(long frequency) => Frequency = frequency;

    /// <summary>The bounds within a doubling: 2^(0/8) to 2^(8/8).</summary>
    private static ReadOnlySpan<double> BoundFactors =>
        [
            1,
            1.0905077326652577,
            1.189207115002721,
            1.2968395546510096,
            1.4142135623730951,
            1.5422108254079407,
            1.681792830507429,
            1.8340080864093424,
            2,
        ];

    /// <summary>Ticks of the clock per second.</summary>
    internal long Frequency { get; }

    /// <summary>The shared object for this clock.</summary>
    internal static LatencyBuckets For(TimeProvider clock)
    {
        var shared = s_shared;
        if (shared?.Frequency == clock.TimestampFrequency)
            return shared;
        return s_shared = new LatencyBuckets(clock.TimestampFrequency);
    }

    /// <summary>The bound in seconds.</summary>
    internal static double BoundSeconds(int boundIndex) =>
        Math.Pow(2, MinExponent + ((double)boundIndex / BucketsPerDoubling));

    /// <summary>The bucket for a duration, calculated because a table would take more cache lines.</summary>
    internal int IndexOf(long ticks)
    {
        // In units of the first bound.
        var scaledDuration = ticks * (double)(1L << -MinExponent) / Frequency;
        if (scaledDuration <= 1)
            return 0;
        var bits = BitConverter.DoubleToInt64Bits(scaledDuration);
        var doublings = (int)(bits >> MantissaBits) - ExponentBias;
        var mantissa = BitConverter.Int64BitsToDouble(
            (bits & ((1L << MantissaBits) - 1)) | ((long)ExponentBias << MantissaBits)
        );
        // Within each eighth of a doubling lies exactly one bound; above the last one, the end of the doubling.
        var eighth = (int)(bits >> (MantissaBits - Schema)) & (BucketsPerDoubling - 1);
        var i =
            (doublings * BucketsPerDoubling)
            + eighth
            + (mantissa > 1 ? 1 : 0)
            + (mantissa > BoundFactors[eighth + 1] ? 1 : 0);
        return Math.Min(i, BoundCount);
    }
}
