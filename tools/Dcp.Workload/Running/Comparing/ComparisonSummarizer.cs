using Dcp.Workload.Output;
using Dcp.Workload.Report;
using Dcp.Workload.Results;

namespace Dcp.Workload.Running.Comparing;

/// <summary>
/// Summarizes a comparison: the average, median and range over the rounds, and the change from the first target.
/// </summary>
internal static class ComparisonSummarizer
{
    public static ComparisonResult Summarize(
        ComparisonOptions options,
        IReadOnlyList<ComparedRun> runs,
        bool isInterrupted,
        DateTimeOffset start,
        DateTimeOffset end
    )
    {
        var plan = RunPlan.Create(options.CreateRunOptions(options.Targets[0], 1));
        RunResult[] included = [.. runs.Where(run => run.IsIncluded).Select(run => run.Result!)];

        // A target that failed in every round is also a finding.
        if (options.Targets.Any(target => included.All(run => run.Target != target.Name)))
            included = [.. runs.Select(run => run.Result).OfType<RunResult>().Where(run => run.Partial is null)];
        return new ComparisonResult
        {
            Workload = plan.Workload.Name,
            StartTime = start,
            EndTime = end,
            Connections = plan.Connections,
            Workers = plan.Workers,
            Rounds = options.Rounds,
            PauseSeconds = options.Pause.TotalSeconds,
            Arguments = plan.Arguments.WithoutPasswords(),
            Options = plan.DescribeOptions(),
            Partial = DescribePartial(runs, isInterrupted),
            Targets = Compare(options, runs),
            Control = options.HasControl
                ? SummarizeTarget(options.Targets[0].Name, [.. runs.Where(run => run.IsControl)], NoRuns, [])
                : null,
            Levels =
            [
                .. options
                    .BaseOptions.Steps.Order()
                    .Distinct()
                    .Select(connections => SummarizeLevel(options, runs, connections)),
            ],
            Findings = included.Any(run => !run.IsControl)
                ? [.. RunGroup.CreateAll(included).SelectMany(Findings.DescribeAll)]
                : [],
        };
    }

    private static IReadOnlyList<ComparedRun> NoRuns { get; } = [];

    private static LevelStats SummarizeLevel(
        ComparisonOptions options,
        IReadOnlyList<ComparedRun> runs,
        int connections
    ) =>
        new(
            connections,
            Compare(
                options,
                [
                    .. from run in runs
                    from level in run.Result?.Levels ?? []
                    where level.Connections == connections
                    select run with
                    {
                        Result = level.AsRun(run.Result!),
                    },
                ]
            )
        );

    private static List<TargetStats> Compare(ComparisonOptions options, IReadOnlyList<ComparedRun> runs)
    {
        var baselineRuns = GetRuns(options.Targets[0]);
        ComparedRun[] controlRuns = [.. runs.Where(run => run.IsControl)];
        return
        [
            .. options.Targets.Select(
                (target, index) =>
                    SummarizeTarget(target.Name, GetRuns(target), index == 0 ? NoRuns : baselineRuns, controlRuns)
            ),
        ];

        IReadOnlyList<ComparedRun> GetRuns(ComparisonTarget target) =>
            [.. runs.Where(run => run.Target == target.Name && !run.IsControl)];
    }

    /// <param name="baselineRuns">The baseline runs of the first target; empty for that target itself.</param>
    private static TargetStats SummarizeTarget(
        string name,
        IReadOnlyList<ComparedRun> runs,
        IReadOnlyList<ComparedRun> baselineRuns,
        IReadOnlyList<ComparedRun> controlRuns
    )
    {
        var included = GetIncluded(runs);
        var baselineResults = GetIncluded(baselineRuns);
        var firstResult = runs.Select(r => r.Result).FirstOrDefault(r => r is not null);
        return new TargetStats
        {
            Name = name,
            Uri = firstResult?.Uri,
            ServerVersion = firstResult?.ServerVersion,
            Rounds = [.. runs.Select(r => new RoundOutcome(r.Round, r.Result?.RunName, r.Failure))],
            CyclesPerSecond = SummarizeMetric(run => RunMetrics.CyclesPerSecond(run), isHigherBetter: true),
            ConnectMeanMs = SummarizeMetric(run => run.Connect.MeanMs),
            FirstCycleP95Ms = SummarizeMetric(run => run.First?.P95Ms),
            PoolWaitMeanMs = MetricSummary.From(GetValues(included, RunMetrics.WaitPerAssignmentMs)),
            Errors = included.Sum(r => r.Errors.Sum(e => e.Count)),
            Retries = included.Sum(r => r.Retries),
            Operations = included.Length == 0 ? [] : [.. included[0].Operations.Select(o => SummarizeOperation(o.Id))],
        };

        OperationStats SummarizeOperation(string operation)
        {
            return new OperationStats(
                operation,
                SummarizeLatency(o => o.MeanMs),
                SummarizeLatency(o => o.P50Ms),
                SummarizeLatency(o => o.P95Ms),
                SummarizeLatency(o => o.P99Ms),
                SummarizeLatency(o => o.MaxMs)
            );

            MetricSummary SummarizeLatency(Func<OperationResult, double> selector) =>
                SummarizeMetric(
                    run => TargetRuns.FindOperation(run, operation) is { } found ? selector(found) : null,
                    operation
                )!;
        }

        MetricSummary? SummarizeMetric(
            Func<RunResult, double?> selector,
            string operation = RunGroup.WholeCycleName,
            bool isHigherBetter = false
        )
        {
            var targetValues = GetValues(included, selector);
            var baselineValues = GetValues(baselineResults, selector);
            var summary = MetricSummary
                .From(targetValues)
                ?.CompareWith(MetricSummary.From(baselineValues), isHigherBetter);
            return summary is null
                ? null
                : summary with
                {
                    Change = Change.CompareRuns(
                        baselineResults,
                        included,
                        GetIncluded(controlRuns),
                        selector,
                        RunGroup.HasTooFewSamples([.. baselineResults, .. included], operation) ? Doubt.Few : Doubt.None
                    ),
                };
        }
    }

    private static RunResult[] GetIncluded(IReadOnlyList<ComparedRun> runs) =>
        [.. runs.Where(run => run.IsIncluded).Select(run => run.Result!)];

    private static double[] GetValues(IEnumerable<RunResult> runs, Func<RunResult, double?> selector) =>
        [.. runs.Select(selector).OfType<double>()];

    private static string? DescribePartial(IReadOnlyList<ComparedRun> runs, bool isInterrupted)
    {
        if (isInterrupted)
            return RunResult.Interrupted;
        ComparedRun[] excludedRuns = [.. runs.Where(r => !r.IsIncluded)];
        return excludedRuns.Length == 0
            ? null
            : $"{excludedRuns.Length} of {Numbers.CountWithNoun(runs.Count, "run")} excluded: "
                + $"{string.Join("; ", excludedRuns.Select(r => $"{r.Label}, round {r.Round}: {r.Failure}"))}";
    }
}
