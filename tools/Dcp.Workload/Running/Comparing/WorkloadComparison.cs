using Dcp.Terminal;
using Dcp.Workload.Results;
using Dcp.Workload.Sampling;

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
                    var run = await RunOneAsync(
                        options,
                        target,
                        round,
                        observer.OnRunStarting(target.IsControl ? $"{target.Name} again" : target.Name, round),
                        cancellation
                    );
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
        IProgress<RunProgress>? progress,
        CancellationToken cancellation
    )
    {
        var name = options.Name ?? RunPlan.Create(options.CreateRunOptions(target, round)).Workload.Name;
        var runOptions = options.CreateRunOptions(target, round) with
        {
            RunName = $"{name}.{target.Name}{(target.IsControl ? "-again" : "")}.r{round}",
        };
        try
        {
            if (options.ReloadsData)
                await new WorkloadSetup(time).ReloadAsync(
                    runOptions.Workload,
                    options.Targets[0].Uri,
                    runOptions.Arguments,
                    cancellation
                );
            await DatabaseMaintenance.RunAsync(options.Targets[0].Uri, options.Targets[0].Uri, cancellation);
            var result = await SampledRun.RunAsync(runOptions, options.SampleUri, progress, time, cancellation);
            var failureText = RunFailures.From(result) is { ExceedsLimit: true } runFailures
                ? runFailures.ToString()
                : null;
            return new ComparedRun(target.Name, round, result, result.Partial ?? failureText, target.IsControl);
        }
        catch (ExternalFailureException e)
        {
            return new ComparedRun(target.Name, round, null, e.Message, target.IsControl);
        }
    }

    private static void Validate(ComparisonOptions options)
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
                var name = $"{options.Name ?? plan.Workload.Name}.{target.Name}.r{options.Rounds}";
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
