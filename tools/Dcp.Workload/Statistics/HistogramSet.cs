using Dcp.Workload.Results;

namespace Dcp.Workload.Statistics;

/// <summary>A histogram for each operation. Not thread-safe.</summary>
internal sealed class HistogramSet
{
    private readonly Dictionary<string, LatencyHistogram> _histograms = [];

    public long Count(string operation) => _histograms.TryGetValue(operation, out var existing) ? existing.Count : 0;

    public void Add(string operation, LatencyHistogram latencies)
    {
        if (!_histograms.TryGetValue(operation, out var existing))
            _histograms.Add(operation, existing = new LatencyHistogram());
        existing.Add(latencies);
    }

    public void Reset()
    {
        foreach (var histogram in _histograms.Values)
            histogram.Reset();
    }

    public LatencyHistogram? Find(string operation) => _histograms.GetValueOrDefault(operation);

    /// <summary>A copy of an operation's histogram, empty when it has none.</summary>
    public LatencyHistogram Copy(string operation)
    {
        LatencyHistogram copy = new();
        if (Find(operation) is LatencyHistogram existing)
            copy.Add(existing);
        return copy;
    }

    public OperationResult ToResult(string operation, int clientCount)
    {
        var histogram = Find(operation) ?? new LatencyHistogram();
        return new OperationResult(
            operation,
            clientCount,
            histogram.Count,
            histogram.MeanMs,
            histogram.PercentileMs(50),
            histogram.PercentileMs(90),
            histogram.PercentileMs(95),
            histogram.PercentileMs(99),
            histogram.MaxMs,
            histogram.ToBase64()
        );
    }
}
