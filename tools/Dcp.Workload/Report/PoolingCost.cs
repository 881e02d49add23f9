using Dcp.Workload.Output;

namespace Dcp.Workload.Report;

/// <summary>Names the losses in the runs by number of clients, which the main comparison would hide.</summary>
internal static class PoolingCost
{
    /// <summary>Null if none of those runs was slower through the pooler.</summary>
    public static string? Describe(IReadOnlyList<RunGroup> groups)
    {
        var namesWorkload = groups.DistinctBy(group => group.Workload).Count() > 1;
        string[] losses =
        [
            .. from part in groups
            from level in ThroughputCurve.From(part)?.Levels ?? []
            where level != part.FixedClientGroup
            where level.Targets is [{ Name: RunGroup.DirectTarget }, { IsPooler: true }] && Answer.IsComparable(level)
            let change = level.Compare(level.Targets[1], Figure.Throughput.Value)!
            where change.IsObservedDecrease
            select $"by {Numbers.Percent(1 - change.AverageRatio)} % {DescribeWork(part, namesWorkload)}"
                + $"with {Numbers.CountWithNoun(level.Baseline.Rounds[0].Connections, "client")}"
                + (change.Doubt == Doubt.Noise ? " (not significant)" : ""),
        ];
        return losses is [] ? null : $"Throughput fell {Numbers.JoinWithAnd(losses)}.";
    }

    private static string DescribeWork(RunGroup part, bool namesWorkload)
    {
        var workload = namesWorkload ? $"in {part.Workload} " : "";
        if (part.FixedClientGroup is not null)
            return workload;
        var isPointRead = part.Baseline.Rounds[0].Arguments.GetValueOrDefault("point_lookup") == "true";
        return workload + (isPointRead ? "for point reads " : "for other work ");
    }
}
