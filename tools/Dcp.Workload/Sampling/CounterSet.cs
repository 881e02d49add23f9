namespace Dcp.Workload.Sampling;

/// <summary>
/// Monotonic counters that are read together. The increase is unknown on the first reading and after a counter reset.
/// </summary>
internal sealed class CounterSet(TimeProvider time)
{
    private IReadOnlyDictionary<string, double> _last = new Dictionary<string, double>();
    private long _lastTime;

    /// <summary>Returns the increase since the last reading.</summary>
    public CounterGrowth Update(IReadOnlyDictionary<string, double> totals)
    {
        var now = time.GetTimestamp();
        Dictionary<string, double> growth = new(StringComparer.Ordinal);
        foreach (var (name, total) in totals)
        {
            if (_last.TryGetValue(name, out var before) && total >= before)
                growth[name] = total - before;
        }

        CounterGrowth result = new(time.GetElapsedTime(_lastTime, now).TotalSeconds, growth);
        _last = totals;
        _lastTime = now;
        return result;
    }
}

/// <summary>The increase of counters between two readings.</summary>
internal sealed class CounterGrowth(double seconds, IReadOnlyDictionary<string, double> growth)
{
    /// <summary>Combined increase per second; null if any of the counters is unknown.</summary>
    public double? Rate(params IEnumerable<string> names) =>
        seconds > 0 && names.All(growth.ContainsKey) ? names.Sum(name => growth[name]) / seconds : null;

    /// <summary>
    /// Increase of one counter divided by that of another (a mean); null if the latter did not change.
    /// </summary>
    public double? Each(string total, string count) =>
        growth.TryGetValue(total, out var grown) && growth.TryGetValue(count, out var steps) && steps > 0
            ? grown / steps
            : null;

    public double? Of(string name) => growth.TryGetValue(name, out var grown) ? grown : null;
}
