using Dcp.Workload.Output;
using Dcp.Workload.Report.Charts;
using Dcp.Workload.Sampling;

namespace Dcp.Workload.Report;

/// <summary>Computes the sentences of an <see cref="Answer"/>. A loss is stated in the same words as a gain.</summary>
/// <param name="workloads">Each compares direct connections with a pooler.</param>
internal sealed class AnswerBuilder(IReadOnlyList<RunGroup> workloads)
{
    /// <summary>A smaller share of the clients' time explains nothing.</summary>
    private const double NotableShare = 0.05;

    private readonly RunGroup[] _comparable = [.. workloads.Where(Answer.IsComparable)];

    public Answer Build(FailoverRun? failover)
    {
        var busyWarning = workloads.Select(RunValidity.DescribeBusyMachine).FirstOrDefault(text => text is not null);
        var example = Answer.FindExample(workloads);
        (string Topic, string?[] Sentences)[] points =
        [
            ("In the database", [Describe("The time per statement", Figure.StatementTime), DescribeResources(example)]),
            (
                "For the clients",
                [
                    Describe("Throughput", Figure.Throughput),
                    Describe("Mean latency", Figure.MeanLatency),
                    Describe("Latency at the 99th percentile", Figure.TailLatency),
                ]
            ),
            ("Why", [DescribeCompetition(example), DescribeLoss()]),
            ("Where the time went", [DescribeWaiting(example), DescribeOtherTime(example)]),
            ("Failover", [failover?.Describe()]),
        ];
        return new(
            busyWarning is null ? GetHeadline() : "The machine was too busy to show what pooling does",
            "Without a pooler, every client has its own database session. "
                + "A pooler lets the clients take turns on a few. "
                + $"The {(workloads.Count == 1 ? "workload" : "workloads")} {GetNames(workloads)} ran both ways.",
            [
                .. workloads.Select(FindProblem).Prepend(busyWarning).OfType<string>(),
                .. workloads.SelectMany(group => group.SamplingErrors).Distinct(),
            ],
            [
                .. from point in points
                let text = string.Join(' ', point.Sentences.OfType<string>())
                where text.Length > 0
                select new Answer.Point(point.Topic, text),
            ],
            _comparable.Any(group => group.HasOneRoundComparison) ? Change.OneRoundCaveat : null
        );
    }

    private static string? FindProblem(RunGroup group) =>
        !Answer.IsComparable(group) ? $"{group.Workload} is left out. {Findings.Headline(group)}"
        : group.GetSetupDifferences() is [_, ..] differences
            ? $"The runs of {group.Workload} did not do the same work: {string.Join("; ", differences)}."
        : null;

    private string GetHeadline()
    {
        if (_comparable.Length == 0)
            return "These runs cannot show what pooling does";
        var throughput = GetChanges(Figure.Throughput);
        var (hasLost, hasWon) = (throughput.Contains(-1), throughput.Contains(1));
        var result = (hasLost, hasWon) switch
        {
            (true, _) => $"lowered throughput{DescribeSize(throughput[-1])}",
            (_, true) => $"raised throughput{DescribeSize(throughput[1])}",
            _ => $"made no clear difference to throughput{DescribeRounds(throughput[0])}",
        };
        WorkloadChange[] faster = [.. GetChanges(Figure.StatementTime)[-1]];
        return faster.Length < _comparable.Length
            ? $"Pooling {result}"
            : $"Pooling cut statement time by {FormatRange(faster)}{GetScope(faster)}, "
                + $"{(hasWon && !hasLost ? "and" : "but")} {result}";
    }

    /// <summary>A headline about several workloads has room only for their names.</summary>
    private string DescribeSize(IEnumerable<WorkloadChange> changes) =>
        workloads.Count == 1 ? $" by {FormatRange(changes)}" : GetScope(changes);

    /// <summary>A difference that is not significant was still observed, and may be large.</summary>
    private static string DescribeRounds(IEnumerable<WorkloadChange> changes) =>
        changes.SelectMany(item => item.Change.RoundRatios).ToArray() is [_, _, ..] ratios
            ? $" (the rounds ranged {Change.CompareRounds(ratios).DescribeRange()})"
            : "";

    /// <summary>Example: <c>Throughput rose by 12–40 % in a and b, and fell by 8 % in c.</c></summary>
    private string? Describe(string subject, Figure figure)
    {
        string[] clauses =
        [
            .. from changes in GetChanges(figure)
            orderby changes.Key == 0
            let verb = changes.Key switch
            {
                0 => "showed no clear change",
                > 0 => $"rose by {FormatRange(changes)}",
                _ => $"fell by {FormatRange(changes)}",
            }
            select verb + GetScope(changes),
        ];
        return clauses.Length == 0 ? null : $"{subject} {string.Join(", and ", clauses)}.";
    }

    private string? DescribeResources(RunGroup? group)
    {
        if (group?.Targets is not [var direct, var pooled] || Compare(Figure.Sessions) is not { } sessions)
            return null;
        var poolerMemory = pooled.GetStats(run => RunMetrics.Peak(run, MetricKeys.PoolerMemory)) is { } peak
            ? $", plus {Figure.Memory.Format(peak.Average)} for the pooler"
            : "";
        return $"{Introduce(group, "sessions")} went {sessions}"
            + (Compare(Figure.Memory) is { } memory ? $", and memory {memory}{poolerMemory}." : ".");

        string? Compare(Figure figure) =>
            direct.GetStats(figure.Value) is { } before && pooled.GetStats(figure.Value) is { } after
                ? $"from {figure.Format(before.Average)} to {figure.Format(after.Average)}"
                : null;
    }

    private string? DescribeCompetition(RunGroup? group)
    {
        if (
            group?.Targets is not [var direct, var pooled]
            || RunMetrics.Mean(direct.MedianRun, MetricKeys.ActiveSessions) is not { } before
            || RunMetrics.Mean(pooled.MedianRun, MetricKeys.ActiveSessions) is not { } after
        )
            return null;
        var counts =
            $"{Introduce(group, "the database")} averaged {Numbers.Compact(before)} statements at once "
            + $"{direct.Phrase}, and {Numbers.Compact(after)} {pooled.Phrase}.";
        if (before - after < 1)
            return $"{counts} The pooler did not reduce the competition between them.";
        if (group.Compare(pooled, Figure.StatementTime.Value) is not { Direction: < 0 })
            return counts;
        string[] resources =
        [
            .. from line in ChartBuilder.Waits.Lines
            let sessions = RunMetrics.Mean(direct.MedianRun, line.Metric)
            where line.Metric != MetricKeys.WaitsOther && sessions >= NotableShare * before
            orderby sessions descending
            select line.Name,
        ];
        return $"{counts} Fewer of them competed{(resources is [] ? "" : $" for {Numbers.JoinWithAnd(resources)}")}, "
            + "so each finished sooner.";
    }

    private string? DescribeLoss()
    {
        if (GetChanges(Figure.Throughput)[-1].MinBy(item => item.Change.AverageRatio)?.Workload is not { } group)
            return null;
        var run = group.Targets[1].MedianRun;
        return $"Pooling lost in {group.Workload}, which was limited by {RunValidity.DescribeBottleneck(run)}."
            + (
                RunMetrics.Mean(run, MetricKeys.PoolerCpu) is { } cpu
                    ? $" The pooler itself used {Numbers.Whole(cpu)} % of the machine's CPU."
                    : ""
            );
    }

    private string? DescribeWaiting(RunGroup? group)
    {
        if (
            group?.Targets is not [var direct, var pooled]
            || CycleBreakdown.From(pooled.MedianRun) is not { PoolWait: { } wait, Total: > 0 } after
        )
            return null;
        var queueShare = wait / after.Total;
        var queue =
            $"Clients{(workloads.Count == 1 ? "" : $" of {group.Workload}")} spent {Numbers.Percent(queueShare)} % of "
            + "their time in the pooler's queue, which their latency includes.";
        if (
            GetDatabaseShare(CycleBreakdown.From(direct.MedianRun)) is not { } directShare
            || GetDatabaseShare(after) is not { } pooledShare
        )
            return queue;
        var hasMoved = Math.Min(queueShare, directShare - pooledShare) >= NotableShare;
        return $"{(hasMoved ? "Waiting moved out of the database. " : "")}{queue} Statements and commits took "
            + $"{Format(pooledShare)} %, compared with {Format(directShare)} % {direct.Phrase}.";

        static string Format(double share) => share < 0.005 ? "less than 1" : Numbers.Percent(share);

        static double? GetDatabaseShare(CycleBreakdown? parts) =>
            (parts?.Execution + (parts?.Commit ?? 0)) / parts?.Total;
    }

    /// <summary>Explains the breakdown's "other" if it is most of a direct client's time.</summary>
    private static string? DescribeOtherTime(RunGroup? group)
    {
        if (
            group?.Baseline.MedianRun is not { } run
            || CycleBreakdown.From(run) is not { Execution: not null, Total: > 0 } parts
            || parts.Rest < parts.Total / 2
        )
            return null;
        var text =
            $"A direct client spent {Numbers.Percent(parts.Rest / parts.Total)} % of its time outside execution and "
            + "commits, which the chart calls \"other\".";
        if (RunMetrics.Mean(run, MetricKeys.ActiveSessions) / run.Connections is < 0.5 and double activeShare)
            text +=
                $" The sessions were idle {Numbers.Percent(1 - activeShare)} % of the time, waiting for the client's "
                + "next request or for a CPU to read it.";
        if (
            RunMetrics.Mean(run, MetricKeys.HostCpu) is { } hostCpu
            && RunMetrics.Mean(run, MetricKeys.GeneratorCpu) is { } clientCpu
        )
            text +=
                $" The clients' machine was {Numbers.Whole(hostCpu)} % busy, "
                + $"and they got {Numbers.Whole(clientCpu)} % of its CPU.";
        return text;
    }

    /// <summary>Begins a sentence with the workload's name, unless there is no other.</summary>
    private string Introduce(RunGroup group, string subject) =>
        workloads.Count == 1 ? Numbers.Capitalize(subject) : $"In {group.Workload}, {subject}";

    /// <summary>Each workload's change, by <see cref="Change.Direction"/>.</summary>
    private ILookup<int, WorkloadChange> GetChanges(Figure figure) =>
        (
            from workload in _comparable
            let change = workload.Compare(workload.Targets[1], figure.Value)
            where change is not null
            select new WorkloadChange(workload, change)
        ).ToLookup(item => item.Change.Direction);

    /// <summary>Names the workloads, unless the statement holds for all.</summary>
    private string GetScope(IEnumerable<WorkloadChange> changes) =>
        changes.Select(item => item.Workload).ToArray() is var some && some.Length < workloads.Count
            ? $" in {GetNames(some)}"
            : "";

    private static string GetNames(IEnumerable<RunGroup> groups) =>
        Numbers.JoinWithAnd([.. groups.Select(group => group.Workload)]);

    private static string FormatRange(IEnumerable<WorkloadChange> changes)
    {
        string[] sizes =
        [
            .. changes.Select(item => Math.Abs(item.Change.AverageRatio - 1)).Order().Select(Numbers.Percent),
        ];
        return sizes[0] == sizes[^1] ? $"{sizes[0]} %" : $"{sizes[0]}–{sizes[^1]} %";
    }

    private sealed record WorkloadChange(RunGroup Workload, Change Change);
}
