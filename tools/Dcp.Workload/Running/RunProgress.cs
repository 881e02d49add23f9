using Dcp.Workload.Output;

namespace Dcp.Workload.Running;

/// <summary>A run's progress, reported every second.</summary>
/// <param name="Elapsed">Time since measurement began; zero before that.</param>
/// <param name="Cycles">Completed cycles across all workers.</param>
/// <param name="CyclesPerSecond">The mean of this phase; null until its first second has been counted.</param>
/// <param name="Errors">Errors so far, excluding those that were retried.</param>
/// <param name="PeriodRows">Totals for the last ten seconds by operation, in every tenth report; otherwise
/// null.</param>
internal sealed record RunProgress(
    RunPhase Phase,
    string RunName,
    DateTimeOffset StartTime,
    TimeSpan Elapsed,
    int OpenConnections,
    int TargetConnections,
    long Cycles,
    long? Iterations,
    TimeSpan? Duration,
    double? CyclesPerSecond,
    long Errors,
    IReadOnlyList<PeriodRow>? PeriodRows
)
{
    /// <summary>The completed fraction of the run, from 0 to 1; null if the run is unbounded.</summary>
    public double? Fraction
    {
        get
        {
            double? byCycles = Iterations is long total ? (double)Cycles / total : null;
            double? byTime = Duration is TimeSpan limit ? Elapsed / limit : null;
            var furthest = byCycles is null || byTime > byCycles ? byTime : byCycles;
            return furthest is double fraction ? Math.Min(fraction, 1) : null;
        }
    }
}

internal enum RunPhase
{
    /// <summary>Connections are being opened, and no cycle has started.</summary>
    Connecting,

    /// <summary>Cycles run but are not counted.</summary>
    WarmingUp,

    /// <summary>Cycles run and are counted.</summary>
    Running,
}
