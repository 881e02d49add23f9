namespace Dcp.Server.Telemetry;

/// <summary>
/// The average of the last <see cref="WindowSize"/> durations, and the longest of all, as in HAProxy. Up to that number
/// it is the true mean; afterwards each new value replaces an average one. Any thread; no lock, no allocation.
/// </summary>
internal sealed class SlidingAverage
{
    internal const int WindowSize = 1024;

    private long _count;
    private long _sum;
    private long _max;

    /// <summary>Rounded to whole milliseconds.</summary>
    internal long AverageMilliseconds =>
        ToMilliseconds(Volatile.Read(ref _sum) / Math.Max(1, Math.Min(Volatile.Read(ref _count), WindowSize)));

    internal long MaxMilliseconds => ToMilliseconds(Volatile.Read(ref _max));

    internal void Add(TimeSpan duration)
    {
        var ticks = Math.Max(0, duration.Ticks);
        var isFull = Interlocked.Increment(ref _count) > WindowSize;
        for (var sum = Volatile.Read(ref _sum); ; )
        {
            var before = Interlocked.CompareExchange(ref _sum, sum + ticks - (isFull ? sum / WindowSize : 0), sum);
            if (before == sum)
                break;
            sum = before;
        }

        AtomicMax.Update(ref _max, ticks);
    }

    private static long ToMilliseconds(long ticks) =>
        (ticks + (TimeSpan.TicksPerMillisecond / 2)) / TimeSpan.TicksPerMillisecond;
}
