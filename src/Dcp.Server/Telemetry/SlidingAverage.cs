namespace Dcp.Server.Telemetry;

/// <summary>
/// The average of the last <see cref="WindowSize"/> durations, and the longest of all, as in HAProxy. Up to that number
/// it is the true mean; afterwards each new value replaces an average one. Any thread; no lock, no allocation.
/// </summary>
internal sealed class SlidingAverage
{
    internal const int WindowSize = 1024;

    private long _count;
    private long _sumTicks;
    private long _maxTicks;

    /// <summary>Rounded to whole milliseconds.</summary>
    internal long AverageMilliseconds =>
        ToMilliseconds(Volatile.Read(ref _sumTicks) / Math.Max(1, Math.Min(Volatile.Read(ref _count), WindowSize)));

    internal long MaxMilliseconds => ToMilliseconds(Volatile.Read(ref _maxTicks));

    internal void Add(TimeSpan duration)
    {
        var ticks = Math.Max(0, duration.Ticks);
        var isWindowFull = Interlocked.Increment(ref _count) > WindowSize;
        for (var sum = Volatile.Read(ref _sumTicks); ; )
        {
            var before = Interlocked.CompareExchange(
                ref _sumTicks,
                sum + ticks - (isWindowFull ? sum / WindowSize : 0),
                sum
            );
            if (before == sum)
                break;
            sum = before;
        }

        AtomicMax.Update(ref _maxTicks, ticks);
    }

    private static long ToMilliseconds(long ticks) =>
        (ticks + (TimeSpan.TicksPerMillisecond / 2)) / TimeSpan.TicksPerMillisecond;
}
