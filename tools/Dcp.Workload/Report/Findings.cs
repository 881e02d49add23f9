using Dcp.Workload.Output;
using Dcp.Workload.Results;
using Dcp.Workload.Sampling;

namespace Dcp.Workload.Report;

/// <summary>
/// Summarizes the runs in a few sentences, including unfavorable results. Failures come first, and a difference is
/// reported only if it is significant and other load has not decided it.
/// </summary>
public static class Findings
{
    private static readonly (string Name, Func<OperationResult, double> Value)[] ComparedLatencies =
    [
        ("mean", item => item.MeanMs),
        ("p95", item => item.P95Ms),
        ("p99", item => item.P99Ms),
    ];

    /// <summary>Compares the last target's throughput, mean latency and tail latency with the baseline.</summary>
    public static string Headline(RunGroup group) => Headline(group, group.Targets[^1]);

    /// <summary>The remaining findings, one sentence each: resource usage and regressions.</summary>
    public static IReadOnlyList<string> DescribeDetails(RunGroup group) => DescribeDetails(group, group.Targets[^1]);

    /// <summary>All findings about a group, most important first.</summary>
    public static IReadOnlyList<string> DescribeAll(RunGroup group)
    {
        if (ThroughputCurve.From(group) is { } curve)
            return curve.GetFindings();
        if (group.Kind == RunKind.Rate)
            return FixedRate.GetFindings(group);
        var busy = RunValidity.DescribeBusyMachine(group);
        List<string?> all = [busy, DescribeFailures(group)];
        foreach (var other in busy is null ? group.ComparedTargets : [])
        {
            all.Add(DescribeResult(group, other) ?? Headline(group, other));
            if (GetChanges(group, other) is { Throughput.Doubt: Doubt.None })
                all.Add(DescribeResources(group, other));
        }

        all.AddRange(RunValidity.GetFindings(group));
        if (group.IsComparison)
            all.Add(DescribeNoise(group));
        foreach (var other in group.ComparedTargets)
            all.AddRange([FormatNumbers(group, other), .. busy is null ? DescribeDetails(group, other) : []]);
        return [.. all.OfType<string>().Where(sentence => sentence.Length > 0).Distinct()];
    }

    /// <summary>Failures of each target; null if there were none.</summary>
    public static string? DescribeFailures(RunGroup group)
    {
        string[] failed = [.. group.Targets.Select(Describe).OfType<string>()];
        return failed.Length == 0 ? null : $"Errors: {string.Join("; ", failed)}.";

        static string? Describe(TargetRuns target)
        {
            var errors = target.Rounds.Sum(run => run.Errors.Sum(error => error.Count));
            var lostConnections = target.Rounds.Sum(run => run.Reconnects);
            if (errors == 0 && lostConnections == 0)
                return null;
            var worst = target.Failures is { } failures ? $"; {failures}" : "";
            return $"{Numbers.Count(errors, "failed operation")} and "
                + $"{Numbers.Count(lostConnections, "lost connection")} {target.Phrase}{worst}";
        }
    }

    /// <summary>Describes the run-to-run variation of the baseline; null if it ran only once.</summary>
    public static string? DescribeNoise(RunGroup group)
    {
        if (group.Baseline.Rounds.Count + (group.Control?.Rounds.Count ?? 0) < 2)
            return null;
        var throughput = group.GetNoise(run => RunMetrics.CyclesPerSecond(run));
        var mean = group.GetNoise(run => RunMetrics.Cycle(run)?.MeanMs);
        var tail = group.GetNoise(run => RunMetrics.Cycle(run)?.P99Ms);
        return $"Identical runs varied by up to {Percent(throughput)} in throughput, "
            + $"{Percent(mean)} in mean latency and {Percent(tail)} in 99th percentile latency. Smaller "
            + "differences are not significant.";

        static string Percent(double part) => $"{Numbers.Whole(Math.Ceiling(100 * part))} %";
    }

    internal static string Headline(RunGroup group, TargetRuns other) =>
        DescribeResult(group, other) is { } result ? $"{result} {FormatNumbers(group, other)}".TrimEnd()
        : GetChanges(group, other) is null ? "The runs have no cycles to compare."
        : $"Too few cycles completed to compare the runs {group.Baseline.Phrase} and {other.Phrase}. "
            + "Use longer runs.";

    /// <summary>
    /// The main result: throughput and tail latency. If throughput does not differ significantly, resource usage comes
    /// first. Null if there are too few cycles.
    /// </summary>
    internal static string? DescribeResult(RunGroup group, TargetRuns other)
    {
        if (GetChanges(group, other) is not { Throughput.Doubt: not Doubt.Few } changes)
            return null;
        var baseline = group.Baseline;
        var connections = $"With {Numbers.Count(baseline.Rounds[0].Connections, "connection")}";
        if (changes.Throughput.Doubt == Doubt.Failed)
            return DescribeConflicts(baseline, other)
                ?? DescribeConflicts(other, baseline)
                ?? $"The runs {baseline.Phrase} and {other.Phrase} are not compared, because too many operations "
                    + "failed.";
        if (changes.Throughput.Doubt == Doubt.OneRound)
            return "One round cannot show a statistically significant difference. 'dcp workload compare' runs several.";
        var (before, after) = (baseline.Cycle!.P99Ms, other.Cycle!.P99Ms);
        var tail =
            $"the 99th percentile latency was {Numbers.RoundedLatency(after)} instead of {Numbers.RoundedLatency(before)}";
        var isTailSignificant = changes.Tail.Doubt == Doubt.None;
        if (changes.Throughput.Doubt == Doubt.None)
            return $"{connections}, the database did {changes.Throughput.DescribeAmount("work")} "
                + $"{DescribeAgainstBaseline(baseline, other, changes.Throughput)}"
                + (
                    isTailSignificant ? $", and {tail}." : ". The 99th percentile latency did not differ significantly."
                );
        if (DescribeCost(group, other) is { } cost)
            return cost
                + (isTailSignificant ? $" {Numbers.Capitalize(tail)}." : "")
                + " Throughput did not differ significantly.";
        return isTailSignificant
            ? $"{connections}, throughput did not differ significantly, but {other.Phrase} {tail}."
            : $"{connections}, there was no significant difference between the runs {baseline.Phrase} and {other.Phrase}.";
    }

    /// <summary>The findings that the tiles at the top of the page do not already show.</summary>
    internal static IEnumerable<string> GetNotes(RunGroup group, TargetRuns other) =>
        new[] { DescribeResources(group, other), DescribeRegressions(group, other) }.OfType<string>();

    internal static IReadOnlyList<string> DescribeDetails(RunGroup group, TargetRuns other) =>
        [
            .. new[]
            {
                DescribeResources(group, other),
                DescribeColdStart(group, other),
                DescribeRegressions(group, other),
            }.OfType<string>(),
        ];

    /// <summary>The numbers behind <see cref="DescribeResult"/>.</summary>
    private static string FormatNumbers(RunGroup group, TargetRuns other)
    {
        if (GetChanges(group, other) is not { Throughput.Doubt: not (Doubt.Failed or Doubt.Few) } changes)
            return "";
        var baseline = group.Baseline;
        var (before, after) = (baseline.Cycle!, other.Cycle!);
        var range = changes.Throughput.FormatInterval() is { } interval
            ? $" (95 % confidence interval of the difference: {interval})"
            : "";
        var mean = changes.Mean.Doubt == Doubt.OneRound ? "" : $" ({changes.Mean.DescribeTime()})";
        return $"Throughput was {Numbers.Short(Throughput(baseline))} cycles per second {baseline.Phrase} and "
            + $"{Numbers.Short(Throughput(other))} {other.Phrase}{range}. "
            + $"A cycle took {Numbers.Latency(before.MeanMs)} on average {baseline.Phrase} and "
            + $"{Numbers.Latency(after.MeanMs)} {other.Phrase}{mean}. "
            + $"The 99th percentiles were {Numbers.Latency(before.P99Ms)} and {Numbers.Latency(after.P99Ms)}.";
    }

    private static (Change Throughput, Change Mean, Change Tail)? GetChanges(RunGroup group, TargetRuns other) =>
        group.Baseline.Cycle is not null
        && other.Cycle is not null
        && group.Compare(other, run => RunMetrics.CyclesPerSecond(run)) is { } throughput
        && group.Compare(other, RunGroup.WholeCycleName, item => item.MeanMs) is { } mean
        && group.Compare(other, RunGroup.WholeCycleName, item => item.P99Ms) is { } tail
            ? (throughput, mean, tail)
            : null;

    /// <summary>Names the baseline too, unless it is the direct connection.</summary>
    private static string DescribeAgainstBaseline(TargetRuns baseline, TargetRuns other, Change throughput) =>
        baseline.Name == RunGroup.DirectTarget
            ? other.Phrase
            : $"{other.Phrase} {(throughput.Ratio >= 2 ? "as" : "than")} {baseline.Phrase}";

    /// <summary>
    /// Explains serialization failures and deadlocks that occur mainly at high concurrency. They are a result of the
    /// comparison, not a fault in it.
    /// </summary>
    private static string? DescribeConflicts(TargetRuns failing, TargetRuns healthy)
    {
        if (
            failing.Failures is not { AreTooMany: true, Example.SqlState: "40001" or "40P01" } worst
            || healthy.Failures?.ErrorRate > worst.ErrorRate / 5
        )
            return null;
        var others = healthy.Failures is { } healthyFailures
            ? $"{Numbers.Short(100 * healthyFailures.ErrorRate)} % did"
            : "none did";
        return $"{Numbers.Capitalize(failing.Phrase)}, {Numbers.Short(100 * worst.ErrorRate)} % of "
            + $"{RunGroup.GetDisplayName(worst.Operation)} operations failed because other clients had "
            + $"changed the same rows (SQLSTATE {worst.Example.SqlState}). {Numbers.Capitalize(healthy.Phrase)}, {others}, "
            + "because fewer transactions run concurrently. "
            + "Latencies are not compared, because failed transactions are not timed.";
    }

    /// <summary>Significant differences in the combined CPU and memory of database and pooler; null if none.</summary>
    private static string? DescribeCost(RunGroup group, TargetRuns other)
    {
        List<string> parts = [];
        if (group.Compare(other, CpuPerCycle) is { Doubt: Doubt.None } cpu)
            parts.Add($"{cpu.DescribeAmount("CPU")} for the same work");
        if (
            // The pooler always needs some memory, so a small difference is not worth reporting.
            group.Compare(other, TotalMemory)
                is { Doubt: Doubt.None, Ratio: < 0.8 or > 1.25 }
            && group.Baseline.GetStats(TotalMemory) is { } before
            && other.GetStats(TotalMemory) is { } after
        )
            parts.Add($"{Numbers.Whole(after.Median)} MB of memory instead of {Numbers.Whole(before.Median)} MB");
        if (parts.Count == 0)
            return null;
        var baseline = group.Baseline;
        var compared = baseline.Name == RunGroup.DirectTarget ? "" : $", compared with {baseline.Label}";
        return $"With {Numbers.Count(baseline.Rounds[0].Connections, "connection")} {other.Phrase}, the database and the "
            + $"pooler together used {Join(parts)}{compared}.";

        static double? TotalMemory(RunResult run) =>
            RunMetrics.Peak(run, MetricTable.DatabaseMemory) + (RunMetrics.Peak(run, MetricTable.PoolerMemory) ?? 0);
    }

    private static string? DescribeResources(RunGroup group, TargetRuns other)
    {
        var baseline = group.Baseline;
        List<string> parts = [];
        if (Peaks(MetricTable.OpenSessions) is { } sessions && sessions.Before != sessions.After)
            parts.Add(
                $"had at most {Numbers.Count(sessions.After, "session")} instead of {Numbers.Whole(sessions.Before)}"
            );
        if (Peaks(MetricTable.DatabaseMemory) is { } memory)
        {
            var pooler = GetPeak(other, MetricTable.PoolerMemory) is { } poolerMemory
                ? $" (plus {Numbers.Whole(poolerMemory)} MB for the pooler)"
                : "";
            parts.Add(
                $"used {Numbers.Whole(memory.After)} MB of memory instead of {Numbers.Whole(memory.Before)} MB{pooler}"
            );
        }

        if (DescribeCpu(group, other) is { } cpu)
            parts.Add(cpu);
        return parts.Count == 0 ? null : $"The database {Join(parts)}.";

        (double Before, double After)? Peaks(string metric) =>
            GetPeak(baseline, metric) is { } before && GetPeak(other, metric) is { } after ? (before, after) : null;
    }

    /// <summary>CPU of database and pooler per cycle, so that runs of different lengths are comparable.</summary>
    private static string? DescribeCpu(RunGroup group, TargetRuns other)
    {
        if (group.Compare(other, CpuPerCycle) is not { Doubt: Doubt.None } change)
            return null;
        var pooler = GetPeak(other, MetricTable.PoolerCpu) is null ? "" : ", including the pooler";
        return $"needed {change.DescribeAmount()} CPU per cycle{pooler}";
    }

    private static double? CpuPerCycle(RunResult run) =>
        RunMetrics.Integral(run, MetricTable.DatabaseCpu) is { } database && RunMetrics.Cycle(run) is { Count: > 0 }
            ? (database + (RunMetrics.Integral(run, MetricTable.PoolerCpu) ?? 0)) / RunMetrics.CompletedCycles(run)
            : null;

    /// <summary>Reports the cold start separately, because steady-state latency hides it.</summary>
    private static string? DescribeColdStart(RunGroup group, TargetRuns other)
    {
        if (
            group.Compare(other, FirstCycleP95) is not { Doubt: Doubt.None or Doubt.Noise } change
            || group.Baseline.GetStats(FirstCycleP95) is not { } before
            || other.GetStats(FirstCycleP95) is not { } after
        )
            return null;
        return "On a cold start, when all clients begin at once on new sessions, the first cycle took "
            + $"up to {Numbers.Latency(after.Median)} "
            + $"instead of {Numbers.Latency(before.Median)} (95th percentile; {change.DescribeTime()}).";

        static double? FirstCycleP95(RunResult run) => run.First?.P95Ms;
    }

    private static string? DescribeRegressions(RunGroup group, TargetRuns other)
    {
        var all = (
            from operation in @group.Baseline.Operations
            from statistic in ComparedLatencies
            let change = @group.Compare(other, operation.Id, statistic.Value)
            where change is { Doubt: Doubt.None or Doubt.Noise }
            select (Operation: operation.Id, statistic.Name, statistic.Value, Change: change)
        ).ToArray();
        if (all.Length == 0)
            return null;
        var wait = other.GetStats(RunMetrics.WaitPerAssignmentMs) is { } poolWait
            ? $" Clients waited {Numbers.Latency(poolWait.Median)} on average for a server connection, "
                + "which is included in the latencies."
            : "";
        var worse = all.Where(item => item.Change.GetVerdict(isLessBetter: true) == Verdict.Worse)
            .OrderByDescending(item => item.Change.Ratio)
            .ToArray();
        if (worse.Length == 0)
            return $"No operation's mean, p95 or p99 latency was significantly worse {other.Phrase}.{wait}";
        var worst = worse[0];
        var (before, after) = (Median(group.Baseline), Median(other));
        return $"{Numbers.Capitalize(other.Phrase)}, {worse.Length} of {all.Length} latency measurements were worse. "
            + $"The largest increase was in the {worst.Name} of "
            + $"{RunGroup.GetDisplayName(worst.Operation)}: {Numbers.Latency(after)} instead of "
            + $"{Numbers.Latency(before)} ({worst.Change.DescribeTime()}).{wait}";

        double Median(TargetRuns target) => target.GetStats(worst.Operation, worst.Value)?.Median ?? 0;
    }

    private static double Throughput(TargetRuns target) =>
        target.GetStats(run => RunMetrics.CyclesPerSecond(run))?.Median ?? 0;

    private static double? GetPeak(TargetRuns target, string metric) =>
        target.GetStats(run => RunMetrics.Peak(run, metric))?.Median;

    private static string Join(List<string> parts) =>
        parts.Count == 1 ? parts[0] : $"{string.Join(", ", parts[..^1])} and {parts[^1]}";
}
