namespace Dcp.Server.Telemetry;

/// <summary>
/// The average of the last <see cref="Samples"/> durations, and the longest of all, as in HAProxy. Up to that number it
/// is the true mean; afterwards each new value replaces an average one. Any thread; no lock, no allocation.
/// </summary>
internal sealed class SlidingAverage
{
    internal const int Samples = 1024;

    private long _count;
    private long _sum;
    private long _max;

    /// <summary>Rounded to whole milliseconds.</summary>
    internal long AverageMilliseconds =>
        Milliseconds(Volatile.Read(ref _sum) / Math.Max(1, Math.Min(Volatile.Read(ref _count), Samples)));

    internal long MaxMilliseconds => Milliseconds(Volatile.Read(ref _max));

    internal void Add(TimeSpan duration)
    {
        var ticks = Math.Max(0, duration.Ticks);
        var isFull = Interlocked.Increment(ref _count) > Samples;
        for (var sum = Volatile.Read(ref _sum); ; )
        {
            var before = Interlocked.CompareExchange(ref _sum, sum + ticks - (isFull ? sum / Samples : 0), sum);
            if (before == sum)
                break;
            sum = before;
        }

        AtomicMax.Update(ref _max, ticks);
    }

    private static long Milliseconds(long ticks) =>
        (ticks + (TimeSpan.TicksPerMillisecond / 2)) / TimeSpan.TicksPerMillisecond;
}
