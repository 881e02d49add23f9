using Dcp.Workload.Output;
using Dcp.Workload.Results;
using Dcp.Workload.Sampling;

namespace Dcp.Workload.Report;

/// <summary>
/// Checks the validity of the measurement: each run's bottleneck, whether the load generator was short of CPU, and
/// other load on the machine.
/// </summary>
internal static class Limits
{
    // At this mean utilization of all cores, the CPU counts as saturated.
    private const double FullPercent = 85;

    // The operating system alone uses less than this.
    private const double OthersPercent = 10;

    // Timers have millisecond resolution and always fire about a millisecond late.
    private const double LateMs = 5;

    public static IReadOnlyList<string> Sentences(RunGroup group) =>
        [.. new[] { Limit(group), Generator(group), Others(group) }.OfType<string>()];

    private static string Limit(RunGroup group)
    {
        if (group.Targets.All(target => target.Typical.Samples.Count == 0))
            return "The bottleneck is unknown, because the database was not sampled (use --sample).";
        var limits = group
            .Targets.Select(target => (target.Way, Text: Describe(target.Typical)))
            .GroupBy(one => one.Text)
            .Select(same => $"{same.Key} ({string.Join(" and ", same.Select(one => one.Way))})");
        return $"Throughput was limited by {string.Join(" and by ", limits)}.";
    }

    private static string Describe(RunResult run)
    {
        if (RunFigures.Mean(run, MetricTable.HostCpu) is >= FullPercent)
            return "the CPU";
        if (run.Options.GetValueOrDefault("rate", "").Length > 0)
            return "the requested rate";
        var active = RunFigures.Mean(run, MetricTable.ActiveSessions) ?? 0;
        if (active >= 1 && Share(MetricTable.WaitsLock) > 0.5)
            return "lock contention";
        if (active >= 1 && Share(MetricTable.WaitsIo) > 0.5)
            return "disk I/O";
        if (RunFigures.Mean(run, MetricTable.PoolerClientsWaiting) >= 1)
            return "the pool size";
        return "think time or network latency, since no resource was saturated";

        double Share(string metric) => (RunFigures.Mean(run, metric) ?? 0) / active;
    }

    private static string? Generator(RunGroup group)
    {
        var late = group
            .Targets.Where(target => target.Of(RunFigures.TimersLateMs) is not null)
            .Select(target => (target.Way, Ms: target.Of(RunFigures.TimersLateMs)!.Value.Median))
            .ToArray();
        if (late.Length == 0)
            return null;
        var times = string.Join(", ", late.Select(one => $"{Numbers.Latency(one.Ms)} {one.Way}"));
        return late.Any(one => one.Ms > LateMs)
            ? $"The load generator was short of CPU: its timers fired late ({times} at the 95th percentile), "
                + "and the latencies include these delays."
            : $"The load generator had enough CPU (95th percentile timer delay: {times}).";
    }

    private static string? Others(RunGroup group)
    {
        var shares = group
            .Targets.Select(target => (target.Way, Percent: OthersCpu(target.Typical)))
            .Where(one => one.Percent is not null)
            .ToArray();
        if (shares.Length == 0)
            return null;
        return shares.Any(one => one.Percent > OthersPercent)
                ? "Other programs also used the machine: "
                    + string.Join(
                        ", ",
                        shares.Select(one => $"{Numbers.Whole(one.Percent!.Value)} % CPU in the run {one.Way}")
                    )
                    + "."
            : shares.Length == group.Targets.Count ? "There was no notable other load on the machine."
            : "There was no notable other load on the machine in the runs "
                + $"{string.Join(" and ", shares.Select(one => one.Way))}.";
    }

    /// <summary>
    /// Host CPU used by other programs. Null if the database is on another host, or if its processes could not be
    /// sampled every second, because their time would be attributed to other programs.
    /// </summary>
    private static double? OthersCpu(RunResult run) =>
        RunFigures.Mean(run, MetricTable.HostCpu) is { } host
        && RunFigures.Mean(run, MetricTable.DatabaseCpu) is { } database
        && RunFigures.Mean(run, MetricTable.LoadCpu) is { } load
        && !run.ServerVersion.StartsWith("CockroachDB", StringComparison.Ordinal)
        && IsReadEachSecond(run)
            ? Math.Max(0, host - database - load - (RunFigures.Mean(run, MetricTable.PoolerCpu) ?? 0))
            : null;

    /// <summary>True if at least 90 % of the host's CPU samples also have a value for the database.</summary>
    private static bool IsReadEachSecond(RunResult run)
    {
        var host = run.Samples.Where(sample => sample.Values.ContainsKey(MetricTable.HostCpu)).ToArray();
        return host.Count(sample => sample.Values.ContainsKey(MetricTable.DatabaseCpu)) >= 0.9 * host.Length;
    }
}
