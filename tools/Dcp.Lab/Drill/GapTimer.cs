namespace Dcp.Lab.Drill;

/// <summary>Measures the longest time between two successes. Any thread.</summary>
internal sealed class GapTimer(TimeProvider clock)
{
    private readonly Lock _gate = new();
    private long _lastSuccess;
    private long _maxGap;

    /// <summary>The timestamp of the last success; 0 if there was none.</summary>
    internal long LastSuccess => Volatile.Read(ref _lastSuccess);

    /// <summary>The longest gap since <see cref="Reset"/>, including the current one.</summary>
    internal TimeSpan MaxGap
    {
        get
        {
            lock (_gate)
                return clock.GetElapsedTime(0, GetMaxGap(clock.GetTimestamp()));
        }
    }

    internal void Reset()
    {
        lock (_gate)
            _maxGap = 0;
    }

    internal void RecordSuccess()
    {
        lock (_gate)
        {
            var now = clock.GetTimestamp();
            _maxGap = GetMaxGap(now);
            Volatile.Write(ref _lastSuccess, now);
        }
    }

    private long GetMaxGap(long now) => _lastSuccess == 0 ? 0 : Math.Max(_maxGap, now - _lastSuccess);
}
