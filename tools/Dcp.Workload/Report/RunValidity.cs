using Dcp.Workload.Output;
using Dcp.Workload.Results;
using Dcp.Workload.Sampling;

namespace Dcp.Workload.Report;

/// <summary>
/// Checks the validity of the measurement: each run's bottleneck, whether the load generator was short of CPU, and
/// other load on the machine.
/// </summary>
internal static class RunValidity
{
    // At this mean utilization of all cores, the CPU counts as saturated.
    private const double SaturatedPercent = 85;

    // The operating system alone uses less than this.
    private const double OtherLoadPercent = 10;

    // On a saturated machine, this much other load outweighs the differences that a comparison looks for.
    private const double DecisiveLoadPercent = 20;

    // Timers have millisecond resolution and always fire about a millisecond late.
    private const double MaxTimerDelayMs = 5;

    public static IReadOnlyList<string> GetFindings(RunGroup group) =>
        [
            .. new[]
            {
                DescribeBottlenecks(group),
                DescribeGeneratorLag(group),
                DescribeOtherLoad(group),
            }.OfType<string>(),
        ];

    /// <summary>The warning that opens the findings if other load has decided the result; otherwise null.</summary>
    public static string? DescribeBusyMachine(RunGroup group)
    {
        // The CPU of a pooler that was not sampled would look like other load.
        double[][] shares =
        [
            .. from target in @group.Targets
            select target
                .Rounds.Where(run =>
                    target.Name == RunGroup.DirectTarget || RunMetrics.Mean(run, MetricTable.PoolerCpu) is not null
                )
                .Select(run =>
                    RunMetrics.Mean(run, MetricTable.HostCpu) >= SaturatedPercent ? GetOtherCpu(run) ?? 0 : 0
                )
                .ToArray(),
        ];
        return shares.Any(runs => runs.Length > 0 && runs.Average() > DecisiveLoadPercent)
            ? "Inconclusive: the machine was busy. Other programs used up to "
                + $"{Numbers.Whole(shares.SelectMany(runs => runs).Max())} % of the CPU, so repeat this when it is idle."
            : null;
    }

    private static string DescribeBottlenecks(RunGroup group)
    {
        if (group.Targets.All(target => target.MedianRun.Samples.Count == 0))
            return "The bottleneck is unknown, because the database was not sampled (use --sample).";
        var bottlenecks = group
            .Targets.Select(target => (target.Phrase, Text: DescribeBottleneck(target.MedianRun)))
            .GroupBy(entry => entry.Text)
            .Select(grouping => $"{grouping.Key} ({string.Join(" and ", grouping.Select(entry => entry.Phrase))})");
        return $"Throughput was limited by {string.Join(" and by ", bottlenecks)}.";
    }

    private static string DescribeBottleneck(RunResult run)
    {
        if (RunMetrics.Mean(run, MetricTable.HostCpu) is >= SaturatedPercent)
            return "the CPU";
        if (run.Options.GetValueOrDefault("rate", "").Length > 0)
            return "the requested rate";
        var active = RunMetrics.Mean(run, MetricTable.ActiveSessions) ?? 0;
        if (active >= 1 && Share(MetricTable.WaitsLock) > 0.5)
            return "lock contention";
        if (active >= 1 && Share(MetricTable.WaitsIo) > 0.5)
            return "disk I/O";
        if (RunMetrics.Mean(run, MetricTable.PoolerClientsWaiting) >= 1)
            return "the pool size";
        return "think time or network latency, since no resource was saturated";

        double Share(string metric) => (RunMetrics.Mean(run, metric) ?? 0) / active;
    }

    private static string? DescribeGeneratorLag(RunGroup group)
    {
        var timerDelays = group
            .Targets.Where(target => target.GetStats(RunMetrics.TimerDelayMs) is not null)
            .Select(target => (target.Phrase, Ms: target.GetStats(RunMetrics.TimerDelayMs)!.Value.Median))
            .ToArray();
        if (timerDelays.Length == 0)
            return null;
        var times = string.Join(", ", timerDelays.Select(entry => $"{Numbers.Latency(entry.Ms)} {entry.Phrase}"));
        return timerDelays.Any(entry => entry.Ms > MaxTimerDelayMs)
            ? $"The load generator was short of CPU: its timers fired late ({times} at the 95th percentile), "
                + "and the latencies include these delays."
            : $"The load generator had enough CPU (95th percentile timer delay: {times}).";
    }

    private static string? DescribeOtherLoad(RunGroup group)
    {
        var shares = group
            .Targets.Select(target => (target.Phrase, Percent: GetOtherCpu(target.MedianRun)))
            .Where(entry => entry.Percent is not null)
            .ToArray();
        if (shares.Length == 0)
            return null;
        return shares.Any(entry => entry.Percent > OtherLoadPercent)
                ? "Other programs also used the machine: "
                    + string.Join(
                        ", ",
                        shares.Select(entry => $"{Numbers.Whole(entry.Percent!.Value)} % CPU in the run {entry.Phrase}")
                    )
                    + "."
            : shares.Length == group.Targets.Count ? "There was no notable other load on the machine."
            : "There was no notable other load on the machine in the runs "
                + $"{string.Join(" and ", shares.Select(entry => entry.Phrase))}.";
    }

    /// <summary>Host CPU used by other programs. Null if the database's processes were not sampled.</summary>
    private static double? GetOtherCpu(RunResult run)
    {
        if (run.ServerVersion.StartsWith("CockroachDB", StringComparison.Ordinal))
            return null;

        // On a busy machine the sampler misses seconds, and the database's next sample covers them. Only before its
        // first sample and after its last would its time be attributed to other programs.
        MetricSample[] covered = [.. run.Samples.SkipWhile(LacksDatabase).Reverse().SkipWhile(LacksDatabase)];
        var own =
            Median(MetricTable.DatabaseCpu) + Median(MetricTable.GeneratorCpu) + (Median(MetricTable.PoolerCpu) ?? 0);
        return Median(MetricTable.HostCpu) - own is { } other ? Math.Max(0, other) : null;

        // Reading a thousand backends takes seconds. A reading during which they exit is far too low, and would ruin
        // a mean.
        double? Median(string metric) =>
            RoundStats
                .From(
                    covered.Select(sample => sample.Values.TryGetValue(metric, out var value) ? value : (double?)null)
                )
                ?.Median;

        static bool LacksDatabase(MetricSample sample) => !sample.Values.ContainsKey(MetricTable.DatabaseCpu);
    }
}
