namespace Dcp.Server.Telemetry;

/// <summary>
/// Counts events and returns the number within the last second, as HAProxy does: the current second's count, plus the
/// previous second's weighted by its overlap with that window. Any thread; no lock, no allocation.
/// </summary>
internal sealed class RateCounter(TimeProvider clock)
{
    /// <summary>The size of each of the two counts. A larger number of events in a second is cut off.</summary>
    private const int CountBits = 20;

    private const long MaxCount = (1L << CountBits) - 1;

    /// <summary>
    /// From the high bits down: the current second, the previous second's count, and the current second's count. A
    /// single word, so that all three change together.
    /// </summary>
    private long _packedState;
    private long _peak;

    /// <summary>The largest number of events in a second.</summary>
    internal long Peak => Volatile.Read(ref _peak);

    /// <summary>The number of events in the last second.</summary>
    internal long PerSecond
    {
        get
        {
            var now = clock.GetTimestamp();
            var state = AdvanceTo(Volatile.Read(ref _packedState), GetSecond(now));
            var elapsedFraction = (double)(now % clock.TimestampFrequency) / clock.TimestampFrequency;
            return (state & MaxCount) + (long)(((state >> CountBits) & MaxCount) * (1 - elapsedFraction));
        }
    }

    internal void Increment()
    {
        var second = GetSecond(clock.GetTimestamp());
        while (true)
        {
            var before = Volatile.Read(ref _packedState);
            var after = AdvanceTo(before, second);
            if ((after & MaxCount) < MaxCount)
                after++;
            if (Interlocked.CompareExchange(ref _packedState, after, before) != before)
                continue;
            AtomicMax.Update(ref _peak, after & MaxCount);
            return;
        }
    }

    private long GetSecond(long now) => (now / clock.TimestampFrequency) & ((1L << (62 - (2 * CountBits))) - 1);

    /// <summary>The state in this second.</summary>
    private static long AdvanceTo(long state, long second)
    {
        var stateSecond = state >> (2 * CountBits);
        if (stateSecond == second)
            return state;

        // A thread with a slightly older time counts in the newer second.
        if (stateSecond == second + 1)
            return state;
        return (second << (2 * CountBits)) | (stateSecond + 1 == second ? (state & MaxCount) << CountBits : 0);
    }
}
