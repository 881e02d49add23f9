namespace Dcp.Lab.Drill;

/// <summary>Measures the longest time between two successes. Any thread.</summary>
internal sealed class GapTimer(TimeProvider clock)
{
    private readonly Lock _gate = new();
    private long _lastSuccessAt;
    private long _maxGapTicks;

    /// <summary>The timestamp of the last success; 0 if there was none.</summary>
    internal long LastSuccessAt => Volatile.Read(ref _lastSuccessAt);

    /// <summary>The longest gap since <see cref="Reset"/>, including the current one.</summary>
    internal TimeSpan MaxGap
    {
        get
        {
            lock (_gate)
                return clock.GetElapsedTime(0, GetMaxGapTicks(clock.GetTimestamp()));
        }
    }

    internal void Reset()
    {
        lock (_gate)
            _maxGapTicks = 0;
    }

    internal void RecordSuccess()
    {
        lock (_gate)
        {
            var now = clock.GetTimestamp();
            _maxGapTicks = GetMaxGapTicks(now);
            Volatile.Write(ref _lastSuccessAt, now);
        }
    }

    private long GetMaxGapTicks(long now) => _lastSuccessAt == 0 ? 0 : Math.Max(_maxGapTicks, now - _lastSuccessAt);
}
