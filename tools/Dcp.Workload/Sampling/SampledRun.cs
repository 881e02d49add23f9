using Dcp.Terminal;
using Dcp.Workload.Results;
using Dcp.Workload.Running;

namespace Dcp.Workload.Sampling;

/// <summary>Runs a workload, and samples the database during the run.</summary>
internal static class SampledRun
{
    /// <summary>As <see cref="WorkloadRunner.RunAsync"/>, with samples and statements added to its result.</summary>
    /// <param name="databaseUri">The sampler's URI, which must bypass the pooler; null to disable sampling.</param>
    /// <exception cref="BadInputException">The options are invalid.</exception>
    /// <exception cref="ExternalFailureException">The database cannot be reached.</exception>
    public static async Task<RunResult> RunAsync(
        RunOptions options,
        string? databaseUri,
        IProgress<RunProgress>? progress,
        TimeProvider time,
        CancellationToken cancellation
    )
    {
        WorkloadRunner runner = new(time);
        if (databaseUri is null)
            return await runner.RunAsync(options, progress, cancellation);
        SamplingOptions samplingOptions = new()
        {
            DatabaseUri = databaseUri,
            Run = options,
            ConsoleUri = options.ConsoleUri,
        };
        await using var sampling = await RunSampling.StartAsync(samplingOptions, time, cancellation);
        var result = await runner.RunAsync(options, progress, cancellation);
        return await sampling.StopAndAddToAsync(result);
    }
}
