namespace Dcp.Workload.Sampling;

/// <summary>Turns a monotonic counter into a rate between two readings.</summary>
internal sealed class CounterRate(TimeProvider time)
{
    private double _lastTotal;
    private long _lastTime;
    private bool _hasReading;

    /// <summary>
    /// Increase per second since the last reading; null on the first reading and after a counter reset.
    /// </summary>
    public double? Update(double total) => Update(total, time.GetTimestamp());

    /// <summary>Overload for a total that was read at the given timestamp.</summary>
    public double? Update(double total, long now)
    {
        var seconds = time.GetElapsedTime(_lastTime, now).TotalSeconds;
        double? rate = _hasReading && seconds > 0 && total >= _lastTotal ? (total - _lastTotal) / seconds : null;
        (_lastTotal, _lastTime, _hasReading) = (total, now, true);
        return rate;
    }
}
