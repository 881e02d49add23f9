using Dcp.Workload.Output;
using Dcp.Workload.Results;
using Dcp.Workload.Sampling;

namespace Dcp.Workload.Report;

/// <summary>
/// Summarizes the runs in a few sentences, including unfavorable results. Failures come first, and a difference is
/// reported only if it is significant.
/// </summary>
public static class Findings
{
    private static readonly (string Name, Func<OperationResult, double> Value)[] Judged =
    [
        ("mean", one => one.MeanMs),
        ("p95", one => one.P95Ms),
        ("p99", one => one.P99Ms),
    ];

    /// <summary>Compares the last target's throughput, mean latency and tail latency with the baseline.</summary>
    public static string Headline(RunGroup group) => Headline(group, group.Targets[^1]);

    /// <summary>The remaining findings, one sentence each: resource usage and regressions.</summary>
    public static IReadOnlyList<string> Sentences(RunGroup group) => Sentences(group, group.Targets[^1]);

    /// <summary>All findings about a group, most important first.</summary>
    public static IReadOnlyList<string> All(RunGroup group)
    {
        if (Curve.Of(group) is { } curve)
            return curve.Sentences();
        if (group.Kind == RunKind.Rate)
            return FixedRate.Sentences(group);
        List<string?> all = [Failures(group)];
        foreach (var other in group.Others)
        {
            all.Add(Result(group, other) ?? Headline(group, other));
            if (Figures(group, other) is { Work.Doubt: Doubt.None })
                all.Add(Resources(group, other));
        }

        all.AddRange(Limits.Sentences(group));
        if (group.IsComparison)
            all.Add(Control(group));
        foreach (var other in group.Others)
            all.AddRange([Details(group, other), .. Sentences(group, other)]);
        return [.. all.OfType<string>().Where(sentence => sentence.Length > 0).Distinct()];
    }

    /// <summary>Failures of each target; null if there were none.</summary>
    public static string? Failures(RunGroup group)
    {
        string[] failed = [.. group.Targets.Select(Describe).OfType<string>()];
        return failed.Length == 0 ? null : $"Errors: {string.Join("; ", failed)}.";

        static string? Describe(TargetRuns target)
        {
            var errors = target.Rounds.Sum(run => run.Errors.Sum(error => error.Count));
            var lost = target.Rounds.Sum(run => run.Reconnects);
            if (errors == 0 && lost == 0)
                return null;
            var worst = target.Failures is { } failures ? $"; {failures}" : "";
            return $"{Numbers.Count(errors, "failed operation")} and "
                + $"{Numbers.Count(lost, "lost connection")} {target.Way}{worst}";
        }
    }

    /// <summary>Describes the run-to-run variation of the baseline; null if it ran only once.</summary>
    public static string? Control(RunGroup group)
    {
        if (group.Baseline.Rounds.Count + (group.Control?.Rounds.Count ?? 0) < 2)
            return null;
        var throughput = group.Noise(run => RunFigures.CyclesPerSecond(run));
        var mean = group.Noise(run => RunFigures.Cycle(run)?.MeanMs);
        var tail = group.Noise(run => RunFigures.Cycle(run)?.P99Ms);
        return $"Identical runs varied by up to {Percent(throughput)} in throughput, "
            + $"{Percent(mean)} in mean latency and {Percent(tail)} in 99th percentile latency. Smaller "
            + "differences are not significant.";

        static string Percent(double part) => $"{Numbers.Whole(Math.Ceiling(100 * part))} %";
    }

    internal static string Headline(RunGroup group, TargetRuns other) =>
        Result(group, other) is { } result ? $"{result} {Details(group, other)}".TrimEnd()
        : Figures(group, other) is null ? "The runs have no cycles to compare."
        : $"Too few cycles completed to compare the runs {group.Baseline.Way} and {other.Way}. " + "Use longer runs.";

    /// <summary>
    /// The main result: throughput and tail latency. If throughput does not differ significantly, resource usage comes
    /// first. Null if there are too few cycles.
    /// </summary>
    internal static string? Result(RunGroup group, TargetRuns other)
    {
        if (Figures(group, other) is not { Work.Doubt: not Doubt.Few } figures)
            return null;
        var first = group.Baseline;
        var connections = $"With {Numbers.Count(first.Rounds[0].Connections, "connection")}";
        if (figures.Work.Doubt == Doubt.Failed)
            return Conflicts(first, other)
                ?? Conflicts(other, first)
                ?? $"The runs {first.Way} and {other.Way} are not compared, because too many operations " + "failed.";
        if (figures.Work.Doubt == Doubt.OneRound)
            return "One round cannot show a statistically significant difference. 'dcp workload compare' runs several.";
        var (before, after) = (first.Cycle!.P99Ms, other.Cycle!.P99Ms);
        var tail = $"the 99th percentile latency was {Numbers.Wait(after)} instead of {Numbers.Wait(before)}";
        var isTailClear = figures.Tail.Doubt == Doubt.None;
        if (figures.Work.Doubt == Doubt.None)
            return $"{connections}, the database did {figures.Work.OfAmount("work")} "
                + $"{Against(first, other, figures.Work)}"
                + (isTailClear ? $", and {tail}." : ". The 99th percentile latency did not differ significantly.");
        if (Cost(group, other) is { } cost)
            return cost
                + (isTailClear ? $" {Numbers.Capital(tail)}." : "")
                + " Throughput did not differ significantly.";
        return isTailClear
            ? $"{connections}, throughput did not differ significantly, but {other.Way} {tail}."
            : $"{connections}, there was no significant difference between the runs {first.Way} and {other.Way}.";
    }

    /// <summary>The findings that add something to the tiles at the top of the page.</summary>
    internal static IEnumerable<string> Notes(RunGroup group, TargetRuns other) =>
        new[] { Resources(group, other), Worse(group, other) }.OfType<string>();

    internal static IReadOnlyList<string> Sentences(RunGroup group, TargetRuns other) =>
        [.. new[] { Resources(group, other), Start(group, other), Worse(group, other) }.OfType<string>()];

    /// <summary>The numbers behind <see cref="Result"/>.</summary>
    private static string Details(RunGroup group, TargetRuns other)
    {
        if (Figures(group, other) is not { Work.Doubt: not (Doubt.Failed or Doubt.Few) } figures)
            return "";
        var first = group.Baseline;
        var (before, after) = (first.Cycle!, other.Cycle!);
        var range = figures.Work.Range() is { } ci ? $" (95 % confidence interval of the difference: {ci})" : "";
        var mean = figures.Mean.Doubt == Doubt.OneRound ? "" : $" ({figures.Mean.OfTime()})";
        return $"Throughput was {Numbers.Short(Throughput(first))} cycles per second {first.Way} and "
            + $"{Numbers.Short(Throughput(other))} {other.Way}{range}. "
            + $"A cycle took {Numbers.Latency(before.MeanMs)} on average {first.Way} and "
            + $"{Numbers.Latency(after.MeanMs)} {other.Way}{mean}. "
            + $"The 99th percentiles were {Numbers.Latency(before.P99Ms)} and {Numbers.Latency(after.P99Ms)}.";
    }

    private static (Change Work, Change Mean, Change Tail)? Figures(RunGroup group, TargetRuns other) =>
        group.Baseline.Cycle is not null
        && other.Cycle is not null
        && group.Compare(other, run => RunFigures.CyclesPerSecond(run)) is { } work
        && group.Compare(other, RunGroup.CycleId, one => one.MeanMs) is { } mean
        && group.Compare(other, RunGroup.CycleId, one => one.P99Ms) is { } tail
            ? (work, mean, tail)
            : null;

    /// <summary>Names the baseline too, unless it is the direct connection.</summary>
    private static string Against(TargetRuns first, TargetRuns other, Change work) =>
        first.Name == RunGroup.DirectTarget
            ? other.Way
            : $"{other.Way} {(work.Ratio >= 2 ? "as" : "than")} {first.Way}";

    /// <summary>
    /// Explains serialization failures and deadlocks that occur mainly at high concurrency. They are a result of the
    /// comparison, not a fault in it.
    /// </summary>
    private static string? Conflicts(TargetRuns many, TargetRuns few)
    {
        if (
            many.Failures is not { AreTooMany: true, Example.SqlState: "40001" or "40P01" } worst
            || few.Failures?.Share > worst.Share / 5
        )
            return null;
        var others = few.Failures is { } some ? $"{Numbers.Short(100 * some.Share)} % did" : "none did";
        return $"{Numbers.Capital(many.Way)}, {Numbers.Short(100 * worst.Share)} % of "
            + $"{RunGroup.Display(worst.Operation)} operations failed because other clients had "
            + $"changed the same rows (SQLSTATE {worst.Example.SqlState}). {Numbers.Capital(few.Way)}, {others}, "
            + "because fewer transactions run concurrently. "
            + "Latencies are not compared, because failed transactions are not timed.";
    }

    /// <summary>Significant differences in the combined CPU and memory of database and pooler; null if none.</summary>
    private static string? Cost(RunGroup group, TargetRuns other)
    {
        List<string> parts = [];
        if (group.Compare(other, CpuPerCycle) is { Doubt: Doubt.None } cpu)
            parts.Add($"{cpu.OfAmount("CPU")} for the same work");
        if (
            // The pooler always needs some memory, so a small difference is not worth reporting.
            group.Compare(other, Memory)
                is { Doubt: Doubt.None, Ratio: < 0.8 or > 1.25 }
            && group.Baseline.Of(Memory) is { } before
            && other.Of(Memory) is { } after
        )
            parts.Add($"{Numbers.Whole(after.Median)} MB of memory instead of {Numbers.Whole(before.Median)} MB");
        if (parts.Count == 0)
            return null;
        var first = group.Baseline;
        var compared = first.Name == RunGroup.DirectTarget ? "" : $", compared with {first.Label}";
        return $"With {Numbers.Count(first.Rounds[0].Connections, "connection")} {other.Way}, the database and the "
            + $"pooler together used {Join(parts)}{compared}.";

        static double? Memory(RunResult run) =>
            RunFigures.Highest(run, MetricTable.DatabaseMemory)
            + (RunFigures.Highest(run, MetricTable.PoolerMemory) ?? 0);
    }

    private static string? Resources(RunGroup group, TargetRuns other)
    {
        var first = group.Baseline;
        List<string> parts = [];
        if (Peaks(MetricTable.OpenSessions) is { } sessions && sessions.Before != sessions.After)
            parts.Add(
                $"had at most {Numbers.Count(sessions.After, "session")} instead of {Numbers.Whole(sessions.Before)}"
            );
        if (Peaks(MetricTable.DatabaseMemory) is { } memory)
        {
            var pooler = Highest(other, MetricTable.PoolerMemory) is { } own
                ? $" (plus {Numbers.Whole(own)} MB for the pooler)"
                : "";
            parts.Add(
                $"used {Numbers.Whole(memory.After)} MB of memory instead of {Numbers.Whole(memory.Before)} MB{pooler}"
            );
        }

        if (Cpu(group, other) is { } cpu)
            parts.Add(cpu);
        return parts.Count == 0 ? null : $"The database {Join(parts)}.";

        (double Before, double After)? Peaks(string metric) =>
            Highest(first, metric) is { } before && Highest(other, metric) is { } after ? (before, after) : null;
    }

    /// <summary>CPU of database and pooler per cycle, so that runs of different lengths are comparable.</summary>
    private static string? Cpu(RunGroup group, TargetRuns other)
    {
        if (group.Compare(other, CpuPerCycle) is not { Doubt: Doubt.None } change)
            return null;
        var pooler = Highest(other, MetricTable.PoolerCpu) is null ? "" : ", including the pooler";
        return $"needed {change.OfAmount()} CPU per cycle{pooler}";
    }

    private static double? CpuPerCycle(RunResult run) =>
        RunFigures.Integral(run, MetricTable.DatabaseCpu) is { } database && RunFigures.Cycle(run) is { Count: > 0 }
            ? (database + (RunFigures.Integral(run, MetricTable.PoolerCpu) ?? 0)) / RunFigures.CyclesDone(run)
            : null;

    /// <summary>Reports the cold start separately, because steady-state latency hides it.</summary>
    private static string? Start(RunGroup group, TargetRuns other)
    {
        if (
            group.Compare(other, First) is not { Doubt: Doubt.None or Doubt.Noise } change
            || group.Baseline.Of(First) is not { } before
            || other.Of(First) is not { } after
        )
            return null;
        return "On a cold start, when all clients begin at once on new sessions, the first cycle took "
            + $"up to {Numbers.Latency(after.Median)} "
            + $"instead of {Numbers.Latency(before.Median)} (95th percentile; {change.OfTime()}).";

        static double? First(RunResult run) => run.First?.P95Ms;
    }

    private static string? Worse(RunGroup group, TargetRuns other)
    {
        var all = (
            from operation in @group.Baseline.Operations
            from figure in Judged
            let change = @group.Compare(other, operation.Id, figure.Value)
            where change is { Doubt: Doubt.None or Doubt.Noise }
            select (Operation: operation.Id, figure.Name, figure.Value, Change: change)
        ).ToArray();
        if (all.Length == 0)
            return null;
        var wait = other.Of(RunFigures.WaitPerAssignmentMs) is { } known
            ? $" Clients waited {Numbers.Latency(known.Median)} on average for a server connection, "
                + "which is included in the latencies."
            : "";
        var worse = all.Where(one => one.Change.Verdict(isLessBetter: true) == Verdict.Worse)
            .OrderByDescending(one => one.Change.Ratio)
            .ToArray();
        if (worse.Length == 0)
            return $"No operation's mean, p95 or p99 latency was significantly worse {other.Way}.{wait}";
        var most = worse[0];
        var (before, after) = (Median(group.Baseline), Median(other));
        return $"{Numbers.Capital(other.Way)}, {worse.Length} of {all.Length} latency measurements were worse. "
            + $"The largest increase was in the {most.Name} of "
            + $"{RunGroup.Display(most.Operation)}: {Numbers.Latency(after)} instead of "
            + $"{Numbers.Latency(before)} ({most.Change.OfTime()}).{wait}";

        double Median(TargetRuns target) => target.Of(most.Operation, most.Value)?.Median ?? 0;
    }

    private static double Throughput(TargetRuns target) =>
        target.Of(run => RunFigures.CyclesPerSecond(run))?.Median ?? 0;

    private static double? Highest(TargetRuns target, string metric) =>
        target.Of(run => RunFigures.Highest(run, metric))?.Median;

    private static string Join(List<string> parts) =>
        parts.Count == 1 ? parts[0] : $"{string.Join(", ", parts[..^1])} and {parts[^1]}";
}
