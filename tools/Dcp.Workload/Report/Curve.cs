using Dcp.Workload.Output;
using Dcp.Workload.Results;

namespace Dcp.Workload.Report;

/// <summary>Throughput and latency by number of clients, and the findings about them.</summary>
internal sealed class Curve
{
    // The knee of the curve is the smallest number of clients that reaches this share of the peak throughput.
    private const double AtBend = 0.9;

    private readonly RunGroup _group;

    private Curve(RunGroup group, IReadOnlyList<RunGroup> levels)
    {
        _group = group;
        Levels = levels;
    }

    /// <summary>A group for each number of clients, in ascending order, with all targets and rounds.</summary>
    public IReadOnlyList<RunGroup> Levels { get; }

    /// <summary>Null for runs that have no levels.</summary>
    public static Curve? Of(RunGroup group)
    {
        // The phases of a schedule do not form a curve, because they differ in more than the number of clients.
        if (group.Kind != RunKind.Clients)
            return null;
        RunResult[] runs = [.. group.Runs, .. group.Control?.Rounds ?? []];
        int[] connections =
        [
            .. runs.SelectMany(run => run.Levels).Select(level => level.Connections).Distinct().Order(),
        ];
        if (connections.Length == 0)
            return null;
        List<RunGroup> levels =
        [
            .. connections.Select(count => RunGroup.Of(runs.SelectMany(run => LevelsOf(run, count)))),
        ];
        if (group.SameWork is { } same && !connections.Contains(same.Baseline.Rounds[0].Connections))
            levels.Add(same);
        return new Curve(group, [.. levels.OrderBy(level => level.Baseline.Rounds[0].Connections)]);
    }

    /// <summary>The target's runs at a level; null if it did not reach that level.</summary>
    public static TargetRuns? At(RunGroup level, TargetRuns target) =>
        level.Targets.FirstOrDefault(one => one.Rounds[0].Target == target.Rounds[0].Target);

    public static double? Throughput(RunGroup level, TargetRuns target) =>
        At(level, target)?.Of(run => RunFigures.CyclesPerSecond(run))?.Median;

    /// <summary>Index of the knee, beyond which more clients add little throughput; null for a single point.</summary>
    public int? Bend(TargetRuns target)
    {
        double[] work = [.. Levels.Select(level => Throughput(level, target) ?? 0)];
        return work.Length < 2 ? null : Array.FindIndex(work, one => one >= AtBend * work.Max());
    }

    public IReadOnlyList<string> Sentences()
    {
        List<string?> sentences = [Findings.Failures(_group), .. _group.Targets.Select(Describe)];
        foreach (var other in _group.Others)
        {
            var changes = Changes(other).ToArray();
            string[] known =
            [
                .. from one in changes
                where one.Change.Doubt == Doubt.None
                select $"{one.Change.OfAmount("work")} with {Numbers.Whole(one.Clients)}",
            ];
            if (Levels.Count == 1 && changes is [var only])
                sentences.Add(
                    $"With {Numbers.Count(only.Clients, "client")}, throughput was "
                        + $"{Numbers.Short(Throughput(Levels[0], _group.Baseline) ?? 0)} cycles per second "
                        + $"{_group.Baseline.Way} "
                        + $"and {Numbers.Short(Throughput(Levels[0], other) ?? 0)} {other.Way} "
                        + $"({only.Change.OfAmount()})."
                );
            else if (known.Length > 0)
                sentences.Add($"{Numbers.Capital(other.Way)}, the database did {Join(known)} clients.");
            else if (changes.Length > 0 && changes.All(one => one.Change.Doubt is Doubt.OneRound or Doubt.Few))
                sentences.Add(
                    "A single round shows the shape of the curves, but small differences may be due to chance."
                );
        }

        return [.. sentences.OfType<string>()];
    }

    /// <summary>Summarizes the last point of the curves, where they differ most.</summary>
    public string Gist()
    {
        var last = Levels[^1];
        var work = _group
            .Targets.Select(target => (target.Way, Work: Throughput(last, target)))
            .Where(one => one.Work is not null)
            .Select(one => $"{Numbers.Short(one.Work!.Value)} {one.Way}");
        return $"with {Numbers.Count(last.Baseline.Rounds[0].Connections, "client")}, cycles per second: "
            + $"{string.Join(", ", work)}";
    }

    private IEnumerable<(int Clients, Change Change)> Changes(TargetRuns other) =>
        from level in Levels
        let there = At(level, other)
        where there is not null && level.Baseline != there
        let change = level.Compare(there, run => RunFigures.CyclesPerSecond(run))
        where change is not null
        select (level.Baseline.Rounds[0].Connections, change);

    /// <summary>Describes a target's maximum throughput, and its throughput with the most clients.</summary>
    private string? Describe(TargetRuns target)
    {
        var known = Levels
            .Select(level => (Clients: level.Baseline.Rounds[0].Connections, Work: Throughput(level, target) ?? 0))
            .Where(level => level.Work > 0)
            .ToArray();
        if (known.Length < 2)
            return null;
        var (best, last) = (known.MaxBy(level => level.Work), known[^1]);
        var peak = $"{Numbers.Capital(target.Way)}, throughput ";
        return last.Work >= AtBend * best.Work
            ? $"{peak}is sustained up to {Numbers.Whole(last.Clients)} clients "
                + $"({Numbers.Short(last.Work)} cycles per second)."
            : $"{peak}peaks at {Numbers.Whole(best.Clients)} clients ({Numbers.Short(best.Work)} cycles per "
                + $"second) and falls to {Numbers.Short(last.Work)} with {Numbers.Whole(last.Clients)}.";
    }

    private static string Join(string[] parts) =>
        parts.Length == 1 ? parts[0] : $"{string.Join(", ", parts[..^1])} and {parts[^1]}";

    private static IEnumerable<RunResult> LevelsOf(RunResult run, int connections) =>
        run.Levels.Where(level => level.Connections == connections).Select(level => level.AsRun(run));
}
