using Dcp.Workload.Results;
using Dcp.Workload.Sampling;

namespace Dcp.Workload.Report;

/// <summary>
/// The breakdown of the mean cycle time, in milliseconds. Unknown parts are null and are included in
/// <see cref="Rest"/>.
/// </summary>
/// <param name="Connect">Connect time, averaged over all cycles. Not part of the cycle latency.</param>
/// <param name="Pause">The workload's think time between operations.</param>
/// <param name="PoolWait">Time spent waiting for a server connection.</param>
/// <param name="Execution">Time in the database's executor, including lock waits.</param>
/// <param name="Commit">
/// Time spent waiting for the WAL flush of implicit commits. It is sampled once a second, so it is rough for short
/// runs.
/// </param>
/// <param name="Rest">Everything else: network, scheduling, pooler, client, and unknown parts.</param>
internal sealed record CycleBreakdown(
    double Connect,
    double Pause,
    double? PoolWait,
    double? Execution,
    double? Commit,
    double Rest
)
{
    /// <summary>Null for a run without cycles.</summary>
    public static CycleBreakdown? From(RunResult run)
    {
        if (RunMetrics.FindCycleResult(run) is not { Count: > 0 } cycle)
            return null;
        double cycleCount = cycle.Count;
        var operationsMs =
            run.Operations.Where(operation => operation.Id != RunGroup.WholeCycleName)
                .Sum(operation => operation.Count * operation.MeanMs) / cycleCount;

        // The pooler and the database also count the cycles that began during the warm-up.
        var completedCycles = RunMetrics.CompletedCycles(run);
        double? executionMs =
            run.Statements.Count > 0
                ? Math.Min(operationsMs, run.Statements.Sum(statement => statement.TotalMs) / completedCycles)
                : null;

        // The integral of waiting sessions is in session-seconds. An explicit COMMIT is already included in the
        // execution time.
        var hasExplicitCommit = RunMetrics.Mean(run, MetricKeys.CommitMean) is not null;
        double? commitMs =
            !hasExplicitCommit
            && executionMs is { } knownExecutionMs
            && RunMetrics.Integral(run, MetricKeys.WaitingForCommit) is { } waitingSeconds
                ? Math.Min(operationsMs - knownExecutionMs, 1000 * waitingSeconds / completedCycles)
                : null;

        // Older result files include the waits of the whole warm-up, which could exceed the cycle time.
        var remainingMs = operationsMs - (executionMs ?? 0) - (commitMs ?? 0);
        double? poolWaitMs = run.PoolWait is { } poolWait
            ? Math.Min(remainingMs, poolWait.TotalMs / completedCycles)
            : null;
        return new CycleBreakdown(
            run.Connect.Count * run.Connect.MeanMs / cycleCount,
            Math.Max(0, cycle.MeanMs - operationsMs),
            poolWaitMs,
            executionMs,
            commitMs,
            remainingMs - (poolWaitMs ?? 0)
        );
    }
}
