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
/// <param name="Commit">Time spent committing. It is sampled once a second, so it is rough for short runs.</param>
/// <param name="Rest">Everything else: planning, scheduling, network, pooler, client, and unknown parts.</param>
/// <param name="IsCapped">The parts exceeded the cycle and were scaled to fit, so they are estimates.</param>
internal sealed record CycleBreakdown(
    double Connect,
    double Pause,
    double? PoolWait,
    double? Execution,
    double? Commit,
    double Rest,
    bool IsCapped = false
)
{
    /// <summary>The mean cycle time.</summary>
    internal double Total => Pause + (PoolWait ?? 0) + (Execution ?? 0) + (Commit ?? 0) + Rest;

    /// <summary>The measured parts explain less than half of the cycle.</summary>
    internal bool IsMostlyOther => Rest > Total / 2;

    /// <summary>Null for a run without cycles.</summary>
    public static CycleBreakdown? From(RunResult run)
    {
        if (RunMetrics.FindCycleResult(run) is not { Count: > 0 } cycle)
            return null;
        double cycleCount = cycle.Count;
        var operationsMs =
            run.Operations.Where(operation => operation.Id != RunGroup.WholeCycleName)
                .Sum(operation => operation.Count * operation.MeanMs) / cycleCount;

        // The pooler and the database also count cycles that began during the warm-up, whose number is an estimate.
        var completedCycles = RunMetrics.CompletedCycles(run);
        var executionMs =
            run.Statements.Count > 0 ? run.Statements.Sum(item => item.TotalMs) / completedCycles : (double?)null;
        var poolWaitMs = run.PoolWait?.TotalMs / completedCycles;

        // pg_stat_statements stops timing before the commit. The integral of committing sessions is in session-seconds.
        var commitMs = 1000 * RunMetrics.Integral(run, MetricKeys.WaitingForCommit) / completedCycles;

        // All parts shrink alike, because any of them may be too large.
        var measuredMs = (executionMs ?? 0) + (poolWaitMs ?? 0) + (commitMs ?? 0);
        var isCapped = measuredMs > operationsMs;
        var scale = isCapped ? operationsMs / measuredMs : 1;
        return new CycleBreakdown(
            run.Connect.Count * run.Connect.MeanMs / cycleCount,
            Math.Max(0, cycle.MeanMs - operationsMs),
            poolWaitMs * scale,
            executionMs * scale,
            commitMs * scale,
            Math.Max(0, operationsMs - measuredMs),
            isCapped
        );
    }
}
