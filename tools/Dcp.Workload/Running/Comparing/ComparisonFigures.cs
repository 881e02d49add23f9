using Dcp.Workload.Output;
using Dcp.Workload.Report;
using Dcp.Workload.Results;

namespace Dcp.Workload.Running.Comparing;

/// <summary>
/// Summarizes a comparison: the median and range over the rounds, and the change from the first target.
/// </summary>
internal static class ComparisonFigures
{
    public static ComparisonResult Make(
        ComparisonOptions options,
        IReadOnlyList<ComparedRun> runs,
        bool isInterrupted,
        DateTimeOffset start,
        DateTimeOffset end
    )
    {
        var plan = RunPlan.Check(options.RunOf(options.Targets[0], 1));
        RunResult[] counted = [.. runs.Where(run => run.Counts).Select(run => run.Result!)];

        // A target that failed in every round is also a finding.
        if (options.Targets.Any(target => counted.All(run => run.Target != target.Name)))
            counted = [.. runs.Select(run => run.Result).OfType<RunResult>().Where(run => run.Partial is null)];
        return new ComparisonResult
        {
            Workload = plan.Workload.Name,
            StartTime = start,
            EndTime = end,
            Connections = plan.Connections,
            Workers = plan.Workers,
            Rounds = options.Rounds,
            PauseSeconds = options.Pause.TotalSeconds,
            Arguments = plan.Arguments.ToDictionary(),
            Options = plan.Describe(),
            Partial = Partial(runs, isInterrupted),
            Targets = Compare(options, runs),
            Control = options.HasControl
                ? Figures(options.Targets[0].Name, [.. runs.Where(run => run.IsControl)], None, [])
                : null,
            Levels =
            [
                .. options.Work.Steps.Order().Distinct().Select(connections => Level(options, runs, connections)),
            ],
            Findings = counted.Any(run => !run.IsControl) ? [.. RunGroup.Make(counted).SelectMany(Findings.All)] : [],
        };
    }

    private static IReadOnlyList<ComparedRun> None { get; } = [];

    private static LevelFigures Level(ComparisonOptions options, IReadOnlyList<ComparedRun> runs, int connections) =>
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

    private static List<TargetFigures> Compare(ComparisonOptions options, IReadOnlyList<ComparedRun> runs)
    {
        var first = Of(options.Targets[0]);
        ComparedRun[] control = [.. runs.Where(run => run.IsControl)];
        return
        [
            .. options.Targets.Select(
                (target, index) => Figures(target.Name, Of(target), index == 0 ? None : first, control)
            ),
        ];

        IReadOnlyList<ComparedRun> Of(ComparisonTarget target) =>
            [.. runs.Where(run => run.Target == target.Name && !run.IsControl)];
    }

    /// <param name="first">The baseline runs of the first target; empty for that target itself.</param>
    private static TargetFigures Figures(
        string name,
        IReadOnlyList<ComparedRun> runs,
        IReadOnlyList<ComparedRun> first,
        IReadOnlyList<ComparedRun> control
    )
    {
        var counted = Counted(runs);
        var before = Counted(first);
        RunResult[] equal = [.. before, .. Counted(control)];
        var known = runs.Select(r => r.Result).FirstOrDefault(r => r is not null);
        return new TargetFigures
        {
            Name = name,
            Uri = known?.Uri,
            ServerVersion = known?.ServerVersion,
            Rounds = [.. runs.Select(r => new RoundOutcome(r.Round, r.Result?.RunName, r.Failure))],
            CyclesPerSecond = Over(run => RunFigures.CyclesPerSecond(run), isMoreBetter: true),
            ConnectMeanMs = Over(run => run.Connect.MeanMs),
            FirstCycleP95Ms = Over(run => run.First?.P95Ms),
            PoolWaitMeanMs = Measured.Of(Values(counted, RunFigures.WaitPerAssignmentMs)),
            Errors = counted.Sum(r => r.Errors.Sum(e => e.Count)),
            Retries = counted.Sum(r => r.Retries),
            Operations = counted.Length == 0 ? [] : [.. counted[0].Operations.Select(o => Latencies(o.Id))],
        };

        OperationFigures Latencies(string operation)
        {
            return new OperationFigures(
                operation,
                Of(o => o.MeanMs),
                Of(o => o.P50Ms),
                Of(o => o.P95Ms),
                Of(o => o.P99Ms),
                Of(o => o.MaxMs)
            );

            Measured Of(Func<OperationResult, double> figure) =>
                Over(run => TargetRuns.Find(run, operation) is { } found ? figure(found) : null, operation)!;
        }

        Measured? Over(Func<RunResult, double?> figure, string operation = RunGroup.CycleId, bool isMoreBetter = false)
        {
            var rounds = Values(counted, figure);
            var others = Values(before, figure);
            var measured = Measured.Of(rounds)?.Against(Measured.Of(others), isMoreBetter);
            return measured is null
                ? null
                : measured with
                {
                    Change = Change.Of(
                        others,
                        rounds,
                        Change.Spread(Values(equal, figure)),
                        RunGroup.AreFew([.. before, .. counted], operation) ? Doubt.Few : Doubt.None
                    ),
                };
        }
    }

    private static RunResult[] Counted(IReadOnlyList<ComparedRun> runs) =>
        [.. runs.Where(run => run.Counts).Select(run => run.Result!)];

    private static double[] Values(IEnumerable<RunResult> runs, Func<RunResult, double?> figure) =>
        [.. runs.Select(figure).OfType<double>()];

    private static string? Partial(IReadOnlyList<ComparedRun> runs, bool isInterrupted)
    {
        if (isInterrupted)
            return RunResult.Interrupted;
        ComparedRun[] failed = [.. runs.Where(r => !r.Counts)];
        return failed.Length == 0
            ? null
            : $"{failed.Length} of {Numbers.Count(runs.Count, "run")} excluded: "
                + $"{string.Join("; ", failed.Select(r => $"{r.Label}, round {r.Round}: {r.Failure}"))}";
    }
}
