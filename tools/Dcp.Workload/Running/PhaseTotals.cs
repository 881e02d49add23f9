using Dcp.Workload.Results;
using Dcp.Workload.Running.Workers;
using Dcp.Workload.Statistics;

namespace Dcp.Workload.Running;

/// <summary>Totals for one phase of a schedule. Not thread-safe.</summary>
/// <param name="startOffset">Offset from the start of measurement.</param>
internal sealed class PhaseTotals(LoadPhase phase, TimeSpan startOffset)
{
    private readonly HistogramSet _latencies = new();
    private readonly ErrorTally _errors = new();
    private long _retries;
    private long _reconnects;

    public TimeSpan EndOffset => startOffset + phase.Duration;

    public void Add(WorkerReport report)
    {
        foreach (var (operation, encoded) in report.Latencies)
            _latencies.Add(operation, LatencyHistogram.FromBase64(encoded));
        foreach (var error in report.Errors)
            _errors.Add(error);
        _retries += report.Retries;
        _reconnects += report.Reconnects;
    }

    /// <param name="runStart">The start of measurement.</param>
    /// <param name="runEnd">The end of the run, which may precede the phase's planned end.</param>
    public LevelResult ToResult(IReadOnlyList<string> operations, DateTimeOffset runStart, DateTimeOffset runEnd)
    {
        var end = runStart + EndOffset;
        return new LevelResult
        {
            Connections = phase.Connections,
            Rate = phase.Rate,
            StartTime = runStart + startOffset,
            EndTime = end < runEnd ? end : runEnd,
            Operations = [.. operations.Select(operation => _latencies.ToResult(operation, phase.Connections))],
            Connect = _latencies.ToResult(OperationNames.Connect, phase.Connections),
            Errors = _errors.ToList(),
            Retries = _retries,
            Reconnects = _reconnects,
        };
    }
}
