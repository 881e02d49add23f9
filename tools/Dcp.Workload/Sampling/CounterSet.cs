namespace Dcp.Workload.Sampling;

/// <summary>
/// Monotonic counters that are read together. The increase is unknown on the first reading and after a counter reset.
/// </summary>
internal sealed class CounterSet(TimeProvider time)
{
    private IReadOnlyDictionary<string, double> _lastTotals = new Dictionary<string, double>();
    private long _lastTime;

    /// <summary>Returns the increase since the last reading.</summary>
    public CounterDeltas Update(IReadOnlyDictionary<string, double> totals)
    {
        var now = time.GetTimestamp();
        Dictionary<string, double> deltas = new(StringComparer.Ordinal);
        foreach (var (name, total) in totals)
        {
            if (_lastTotals.TryGetValue(name, out var before) && total >= before)
                deltas[name] = total - before;
        }

        CounterDeltas result = new(time.GetElapsedTime(_lastTime, now).TotalSeconds, deltas);
        _lastTotals = totals;
        _lastTime = now;
        return result;
    }
}

/// <summary>The increase of counters between two readings.</summary>
internal sealed class CounterDeltas(double seconds, IReadOnlyDictionary<string, double> deltas)
{
    /// <summary>Combined increase per second; null if any of the counters is unknown.</summary>
    public double? Rate(params IEnumerable<string> names) =>
        seconds > 0 && names.All(deltas.ContainsKey) ? names.Sum(name => deltas[name]) / seconds : null;

    /// <summary>
    /// Increase of one counter divided by that of another (a mean); null if the latter did not change.
    /// </summary>
    public double? Ratio(string totalName, string countName) =>
        deltas.TryGetValue(totalName, out var delta)
        && deltas.TryGetValue(countName, out var countDelta)
        && countDelta > 0
            ? delta / countDelta
            : null;

    public double? Get(string name) => deltas.TryGetValue(name, out var delta) ? delta : null;
}
