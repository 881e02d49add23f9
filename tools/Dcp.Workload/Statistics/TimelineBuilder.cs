using Dcp.Workload.Results;

namespace Dcp.Workload.Statistics;

/// <summary>
/// Merges the workers' per-second histograms. A second is complete once every worker has reported it or a later one.
/// Not thread-safe.
/// </summary>
internal sealed class TimelineBuilder
{
    private readonly IReadOnlyList<string> _operations;
    private readonly int[] _complete;
    private readonly Dictionary<int, HistogramSet> _open = [];
    private readonly List<TimelinePoint> _points = [];
    private int _next;

    public TimelineBuilder(IReadOnlyList<string> operations, int workers)
    {
        _operations = operations;
        _complete = new int[workers];
        Array.Fill(_complete, -1);
    }

    /// <summary>
    /// One point per operation and complete second, in order. An operation that did not run has count 0.
    /// </summary>
    public IReadOnlyList<TimelinePoint> Points => [.. _points];

    public void Add(int second, string operation, LatencyHistogram latencies)
    {
        if (!_open.TryGetValue(second, out var set))
            _open.Add(second, set = new HistogramSet());
        set.Add(operation, latencies);
    }

    /// <summary>
    /// Records that a worker has reported everything up to <paramref name="second"/>. Pass <see cref="int.MaxValue"/>
    /// when it has finished.
    /// </summary>
    public void Complete(int worker, int second)
    {
        _complete[worker] = second;
        var complete = _complete.Min();
        var last = _open.Count == 0 ? _next - 1 : _open.Keys.Max();
        for (var limit = complete == int.MaxValue ? last : complete; _next <= limit; _next++)
        {
            var set = _open.GetValueOrDefault(_next);
            foreach (var operation in _operations)
                _points.Add(CreatePoint(_next, operation, set?.Find(operation)));
            _open.Remove(_next);
        }
    }

    private static TimelinePoint CreatePoint(int second, string operation, LatencyHistogram? histogram) =>
        histogram is null
            ? new TimelinePoint(second, operation, 0, 0, 0, 0, 0)
            : new TimelinePoint(
                second,
                operation,
                histogram.Count,
                histogram.PercentileMs(50),
                histogram.PercentileMs(95),
                histogram.PercentileMs(99),
                histogram.MaxMs
            );
}
