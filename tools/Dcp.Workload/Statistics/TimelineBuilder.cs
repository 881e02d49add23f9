using Dcp.Workload.Results;

namespace Dcp.Workload.Statistics;

/// <summary>
/// Merges the workers' per-second histograms. A second is complete once every worker has reported it or a later one.
/// Not thread-safe.
/// </summary>
internal sealed class TimelineBuilder
{
    private readonly IReadOnlyList<string> _operations;
    private readonly int[] _reportedUpTo;
    private readonly Dictionary<int, HistogramSet> _pendingSeconds = [];
    private readonly List<TimelinePoint> _points = [];
    private readonly Dictionary<(int Second, string Operation), long> _errors = [];
    private int _nextSecond;

    public TimelineBuilder(IReadOnlyList<string> operations, int workerCount)
    {
        _operations = operations;
        _reportedUpTo = new int[workerCount];
        Array.Fill(_reportedUpTo, -1);
    }

    /// <summary>
    /// One point per operation and complete second, in order. An operation that did not run has count 0.
    /// </summary>
    public IReadOnlyList<TimelinePoint> Points =>
        [
            .. _points.Select(point =>
                point with
                {
                    Errors = _errors.GetValueOrDefault((point.Second, point.Operation)),
                }
            ),
        ];

    public void AddErrors(int second, ErrorCount error) =>
        _errors[(second, error.Operation)] = _errors.GetValueOrDefault((second, error.Operation)) + error.Count;

    public void Add(int second, string operation, LatencyHistogram latencies)
    {
        if (!_pendingSeconds.TryGetValue(second, out var histograms))
            _pendingSeconds.Add(second, histograms = new HistogramSet());
        histograms.Add(operation, latencies);
    }

    /// <summary>
    /// Records that a worker has reported everything up to <paramref name="second"/>. Pass <see cref="int.MaxValue"/>
    /// when it has finished.
    /// </summary>
    public void MarkReported(int workerIndex, int second)
    {
        _reportedUpTo[workerIndex] = second;
        var completeUpTo = _reportedUpTo.Min();
        var lastSecond = _pendingSeconds.Count == 0 ? _nextSecond - 1 : _pendingSeconds.Keys.Max();
        for (var limit = completeUpTo == int.MaxValue ? lastSecond : completeUpTo; _nextSecond <= limit; _nextSecond++)
        {
            var histograms = _pendingSeconds.GetValueOrDefault(_nextSecond);
            foreach (var operation in _operations)
                _points.Add(CreatePoint(_nextSecond, operation, histograms?.Find(operation)));
            _pendingSeconds.Remove(_nextSecond);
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
