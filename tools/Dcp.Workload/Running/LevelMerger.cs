using Dcp.Workload.Results;
using Dcp.Workload.Statistics;

namespace Dcp.Workload.Running;

/// <summary>Merges the levels of a stepped run into one result by summing histograms and counts.</summary>
internal static class LevelMerger
{
    private static readonly ResultMerger s_merger = new(Enumerable.Max);

    /// <param name="levels">At least one, in run order.</param>
    /// <param name="steps">The requested connection counts.</param>
    /// <param name="partialReason">The reason why levels are missing; null if all of them ran.</param>
    public static RunResult Merge(IReadOnlyList<RunResult> levels, IReadOnlyList<int> steps, string? partialReason)
    {
        var first = levels[0];
        return first with
        {
            Connections = levels.Max(l => l.Connections),
            Workers = levels.Max(l => l.Workers),
            EndTime = levels[^1].EndTime,
            Options = new Dictionary<string, string>(first.Options) { ["steps"] = string.Join(',', steps) },
            Partial = partialReason ?? levels.Select(l => l.Partial).FirstOrDefault(p => p is not null),
            Operations = s_merger.MergeByOperation(levels.SelectMany(l => l.Operations)),
            Connect = s_merger.Merge(levels.Select(l => l.Connect))!,
            Lag = s_merger.Merge(levels.Select(l => l.Lag)),
            First = s_merger.Merge(levels.Select(l => l.First)),
            Late = s_merger.Merge(levels.Select(l => l.Late)),
            Levels = [.. levels.Select(ToLevel)],
            Errors = ResultMerger.Merge(levels.SelectMany(l => l.Errors)),
            Retries = levels.Sum(l => l.Retries),
            Reconnects = levels.Sum(l => l.Reconnects),
            Losses = ClientLosses.Sum(levels.Select(l => l.Losses)),
            PoolWait = SumPoolWaits([.. levels.Select(l => l.PoolWait).OfType<PoolWait>()]),
            Timeline =
            [
                .. levels.SelectMany(l => ShiftTimeline(l.Timeline, (int)Math.Round(GetOffsetSeconds(l, first)))),
            ],
            Samples =
            [
                .. levels.SelectMany(l =>
                    l.Samples.Select(sample => sample with { Second = sample.Second + GetOffsetSeconds(l, first) })
                ),
            ],
        };
    }

    private static PoolWait? SumPoolWaits(IReadOnlyList<PoolWait> waits) =>
        waits.Count == 0
            ? null
            : new PoolWait(waits.Sum(w => w.TotalMs), waits.Sum(w => w.Assignments), waits.Max(w => w.LongestMs));

    private static double GetOffsetSeconds(RunResult level, RunResult first) =>
        (level.StartTime - first.StartTime).TotalSeconds;

    private static IEnumerable<TimelinePoint> ShiftTimeline(IEnumerable<TimelinePoint> points, int seconds) =>
        points.Select(p => p with { Second = p.Second + seconds });

    private static LevelResult ToLevel(RunResult run) =>
        new()
        {
            Connections = run.Connections,
            StartTime = run.StartTime,
            EndTime = run.EndTime,
            Partial = run.Partial,
            Operations = run.Operations,
            Connect = run.Connect,
            Lag = run.Lag,
            First = run.First,
            Late = run.Late,
            Errors = run.Errors,
            Retries = run.Retries,
            Reconnects = run.Reconnects,
            Losses = run.Losses,
            PoolWait = run.PoolWait,
        };
}
