using System.Globalization;
using Dcp.Workload.Results;
using Dcp.Workload.Sampling;

namespace Dcp.Workload.Report;

/// <summary>Metrics derived from a run's result.</summary>
public static class RunMetrics
{
    // A run that lasts at most this multiple of its planned duration is measured as a whole.
    private const double MaxOverrunFactor = 1.05;

    /// <summary>Metrics that are a mean time per event, with the rate of those events.</summary>
    private static readonly Dictionary<string, string> s_eventRates = new()
    {
        [MetricKeys.StatementMean] = MetricKeys.Queries,
        [MetricKeys.WalSyncTime] = MetricKeys.WalSyncs,
        [MetricKeys.BlockReadTime] = MetricKeys.BlockReads,
    };

    public static double DurationSeconds(RunResult run) => (run.EndTime - run.StartTime).TotalSeconds;

    public static OperationResult? FindCycleResult(RunResult run) =>
        run.Operations.FirstOrDefault(operation => operation.Id == RunGroup.WholeCycleName);

    public static double CyclesPerSecond(RunResult run) => PerSecond(run, FindCycleResult(run)?.Count ?? 0);

    /// <summary>
    /// The rate of something that happened this often in the run. If the last cycles took long to finish, the period
    /// after the planned end is excluded, because fewer and fewer clients were active in it.
    /// </summary>
    public static double PerSecond(RunResult run, long count)
    {
        var seconds = DurationSeconds(run);
        if (seconds <= 0)
            return 0;
        if (run.Levels.Count > 0 || GetNumericOption(run, "duration") is not (> 0 and { } plannedSeconds))
            return count / seconds;

        // After a warm-up, each cycle that begins in the planned time follows one that has just ended. So the measured
        // cycles are as many as the database has completed in that time.
        if (GetNumericOption(run, "warmup") > 0 && GetNumericOption(run, "rate") is null)
            return count / Math.Min(seconds, plannedSeconds);
        if (plannedSeconds < 1 || seconds <= MaxOverrunFactor * plannedSeconds)
            return count / seconds;
        if (run.Timeline.Count == 0 || FindCycleResult(run) is not { Count: > 0 } cycles)
            return count / plannedSeconds;

        // Without a warm-up, all clients start at once. Only cycles that completed before the planned end count.
        double cyclesInTime = run
            .Timeline.Where(point => point.Operation == RunGroup.WholeCycleName && point.Second < (int)plannedSeconds)
            .Sum(point => point.Count);
        return count * cyclesInTime / cycles.Count / Math.Floor(plannedSeconds);
    }

    /// <summary>
    /// Work done in the measured period, in cycles. Includes the remainder of cycles that began during the warm-up:
    /// when it ends, each client is on average halfway through one.
    /// </summary>
    public static double CompletedCycles(RunResult run) =>
        (FindCycleResult(run)?.Count ?? 0) + (GetNumericOption(run, "warmup") > 0 ? run.Connections / 2.0 : 0);

    /// <summary>The mean time of a cycle under the run's full load; null without cycles.</summary>
    public static double? MeanCycleMs(RunResult run) => SteadyCycleMs(run) ?? FindCycleResult(run)?.MeanMs;

    /// <summary>
    /// The mean time of a cycle by Little's law: the clients divided by their throughput. The measured mean of a short
    /// run is too low, because its slowest cycles end after the other clients have stopped. Null unless all clients
    /// were always in a cycle, and had started apart. Clients in step make the throughput the rougher figure.
    /// </summary>
    public static double? SteadyCycleMs(RunResult run) =>
        run is { Partial: null, Losses: null, Errors: [], Levels: [] }
        && run.Connect.Count == run.Connections
        && GetNumericOption(run, "ramp") is > 0 and { } ramp
        && ramp <= GetNumericOption(run, "warmup")
        && (GetNumericOption(run, "rate") ?? GetNumericOption(run, "iterations")) is null
        && CyclesPerSecond(run) is > 0 and var rate
            ? 1000 * run.Connections / rate
            : null;

    /// <summary>Transactions per second, not counting the cycles that contain them.</summary>
    public static double OperationsPerSecond(RunResult run) =>
        PerSecond(run, run.Operations.Where(item => item.Id != RunGroup.WholeCycleName).Sum(item => item.Count));

    /// <summary>A program's CPU time for a cycle, as a percentage of a second on all cores; null if unknown.</summary>
    public static double? CpuPerCycle(RunResult run, string metric) =>
        CyclesPerSecond(run) is > 0 and var rate ? Mean(run, metric) / rate : null;

    /// <summary>The database's and the pooler's <see cref="CpuPerCycle"/>.</summary>
    public static double? TotalCpuPerCycle(RunResult run) =>
        CpuPerCycle(run, MetricKeys.DatabaseCpu) + (CpuPerCycle(run, MetricKeys.PoolerCpu) ?? 0);

    /// <summary>True if the database's statistics cover a fixed number of cycles.</summary>
    public static bool HasFixedWork(RunResult run) =>
        GetNumericOption(run, "iterations") > 0 && GetNumericOption(run, "warmup") is not > 0;

    /// <summary>The mean time of a statement, as the database measured it; null if it was not sampled.</summary>
    public static double? StatementMs(RunResult run) =>
        run.Statements.Sum(statement => statement.Calls) is > 0 and var calls
            ? run.Statements.Sum(statement => statement.TotalMs) / calls
            : null;

    /// <summary>The samples that have a metric, without those that were taken after the clients had left.</summary>
    public static IEnumerable<MetricSample> GetSamples(RunResult run, string metric) =>
        run.Samples.Where(sample => sample.Second <= DurationSeconds(run) && sample.Values.ContainsKey(metric));

    /// <summary>Highest sample of a metric; null when it was not sampled.</summary>
    public static double? Peak(RunResult run, string metric) =>
        GetSamples(run, metric).Max(sample => (double?)sample.Values[metric]);

    /// <summary>The mean of a metric, from the database's totals if it has them; null if it was not sampled.</summary>
    public static double? Mean(RunResult run, string metric) =>
        (metric == MetricKeys.StatementMean ? StatementMs(run) : null) ?? SampleMean(run, metric);

    /// <summary>
    /// The mean of a metric's samples; null without any. A sample stands for the time since the previous one, because
    /// samples are far apart on a busy host. A latency stands for the events in that time.
    /// </summary>
    public static double? SampleMean(RunResult run, string metric)
    {
        var rate = s_eventRates.GetValueOrDefault(metric) is { } key && Peak(run, key) > 0 ? key : null;
        var (lastSecond, sum, totalWeight) = (0.0, 0.0, 0.0);
        foreach (var sample in GetSamples(run, rate ?? metric))
        {
            var weight = Math.Max(sample.Second - lastSecond, 0.001) * (rate is null ? 1 : sample.Values[rate]);
            lastSecond = sample.Second;
            if (!sample.Values.TryGetValue(metric, out var value))
                continue;
            sum += value * weight;
            totalWeight += weight;
        }

        return totalWeight > 0 ? sum / totalWeight : null;
    }

    /// <summary>The integral of a metric over the run, in its unit times seconds.</summary>
    public static double? Integral(RunResult run, string metric) =>
        Mean(run, metric) is { } mean ? mean * DurationSeconds(run) : null;

    /// <summary>Delay of the clients' timers, 95th percentile; null if it was not measured.</summary>
    public static double? TimerDelayMs(RunResult run) => run.Late?.P95Ms;

    public static double? WaitPerAssignmentMs(RunResult run) =>
        run.PoolWait is { Assignments: > 0 } wait ? wait.TotalMs / wait.Assignments : null;

    internal static double? GetNumericOption(RunResult run, string name) =>
        double.TryParse(
            run.Options.GetValueOrDefault(name, ""),
            NumberStyles.Float,
            CultureInfo.InvariantCulture,
            out var value
        )
            ? value
            : null;
}
