using Dcp.Terminal;
using Dcp.Workload.Results;
using Dcp.Workload.Sampling;
using Npgsql;

namespace Dcp.Workload.Running.Comparing;

/// <summary>
/// Runs the same workload against several targets in rounds, rotating their order and pausing between runs.
/// </summary>
internal sealed class WorkloadComparison(TimeProvider time)
{
    /// <summary>Runs until done or canceled. A target that fails is tried again in the next round.</summary>
    /// <exception cref="BadInputException">The options are invalid.</exception>
    public async Task<ComparisonResult> RunAsync(
        ComparisonOptions options,
        IComparisonObserver observer,
        CancellationToken cancellation
    )
    {
        Validate(options);
        var startTime = time.GetUtcNow();
        List<ComparedRun> runs = [];
        try
        {
            for (var round = 1; round <= options.Rounds; round++)
            {
                foreach (var target in options.GetTargetOrder(round))
                {
                    if (runs.Count > 0)
                        await Task.Delay(options.Pause, time, cancellation);
                    var run = await RunOneAsync(options, target, round, observer, cancellation);
                    runs.Add(run);
                    observer.OnRunFinished(run);
                    cancellation.ThrowIfCancellationRequested();
                }
            }
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested)
        {
            // Keep the results so far.
        }

        return ComparisonSummarizer.Summarize(
            options,
            runs,
            cancellation.IsCancellationRequested,
            startTime,
            time.GetUtcNow()
        );
    }

    private async Task<ComparedRun> RunOneAsync(
        ComparisonOptions options,
        ComparisonTarget target,
        int round,
        IComparisonObserver observer,
        CancellationToken cancellation
    )
    {
        var name = GetRunPrefix(options, RunPlan.Create(options.CreateRunOptions(target, round)));
        var runOptions = options.CreateRunOptions(target, round) with
        {
            RunName = $"{name}.{target.Name}{(target.IsControl ? "-again" : "")}.r{round}",
        };
        try
        {
            await PrepareAsync(options, target, observer, cancellation);
            var result = await SampledRun.RunAsync(runOptions, options.SampleUri, null, time, cancellation);
            return new ComparedRun(
                target.Name,
                round,
                result,
                result.Partial ?? DescribeDamage(result),
                target.IsControl
            );
        }
        catch (ExternalFailureException e)
        {
            return new ComparedRun(target.Name, round, null, e.Message, target.IsControl);
        }
    }

    private static string GetRunPrefix(ComparisonOptions options, RunPlan plan) =>
        options.Name ?? RunResultFile.ToValidName(plan.Workload.Name);

    private static string? DescribeDamage(RunResult result) =>
        RunDamage.Describe(result) is not { } damage ? null
        : result.Errors.Any(error => error.SqlState == PostgresErrorCodes.UniqueViolation)
            ? $"{damage}. The runs of a round share a random seed, so that they do the same work, and therefore draw "
                + "the same keys. Add --init, or let the database generate the keys"
        : damage;

    private async Task PrepareAsync(
        ComparisonOptions options,
        ComparisonTarget target,
        IComparisonObserver observer,
        CancellationToken cancellation
    )
    {
        var (baseline, run) = (options.Targets[0], options.BaseOptions);
        var owner = await DatabaseMaintenance.HasOwnDataAsync(target.Uri, baseline.Uri, cancellation)
            ? target
            : baseline;
        if (options.ReloadsData)
        {
            observer.OnPreparing($"{owner.Name}: reloading the workload's tables");
            await new WorkloadSetup(time).ReloadAsync(run.Workload, owner.Uri, run.Arguments, cancellation);
        }

        await DatabaseMaintenance.VacuumAsync(
            owner.Uri,
            run.Workload,
            tables => observer.OnPreparing($"{owner.Name}: vacuuming and analyzing {tables}"),
            cancellation
        );
        await DatabaseMaintenance.CheckpointAsync(owner.Uri, cancellation);
    }

    /// <exception cref="BadInputException">The options are invalid.</exception>
    public static void Validate(ComparisonOptions options)
    {
        if (options.Targets.Count is < 2 or > ComparisonOptions.MaxTargets)
            throw new BadInputException($"targets: expected 2 to {ComparisonOptions.MaxTargets}");
        if (options.Rounds is < 1 or > ComparisonOptions.MaxRounds)
            throw new BadInputException($"rounds: must be between 1 and {ComparisonOptions.MaxRounds}");
        if (options.BaseOptions is { Iterations: null, Duration: null, Schedule.Count: 0 })
            throw new BadInputException(
                "iterations or duration: a comparison needs one of them, so that each run ends"
            );
        foreach (var target in options.Targets)
        {
            try
            {
                var plan = RunPlan.Create(options.CreateRunOptions(target, 1));
                var name = $"{GetRunPrefix(options, plan)}.{target.Name}.r{options.Rounds}";
                if (!RunResultFile.IsValidName(name))
                    throw new BadInputException(
                        $"name: invalid run name '{name}'; use up to 100 letters, digits, '.', '_' and '-'"
                    );
            }
            catch (BadInputException e)
            {
                throw new BadInputException($"{target.Name}: {e.Message}", e);
            }
        }
    }
}
