using Dcp.Workload.Output;
using Dcp.Workload.Results;
using Dcp.Workload.Statistics;

namespace Dcp.Workload.Running.Metrics;

/// <summary>A snapshot of a run's metrics.</summary>
/// <param name="Latencies">A copy of each operation's histogram since measurement began.</param>
/// <param name="LastPeriod">The last complete period, by operation; empty until there is one.</param>
internal sealed record RunSnapshot(
    string Workload,
    string Target,
    int TargetConnections,
    int OpenConnections,
    IReadOnlyList<(string Operation, LatencyHistogram Histogram)> Latencies,
    LatencyHistogram ConnectLatencies,
    IReadOnlyList<PeriodRow> LastPeriod,
    IReadOnlyList<ErrorCount> Errors,
    long Retries,
    long Reconnects
);
