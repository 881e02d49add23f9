using Dcp.Terminal;
using Dcp.Workload.Connections;
using Dcp.Workload.Results;
using Dcp.Workload.Running.Workers;
using Dcp.Workload.Sampling;
using Dcp.Workload.Workloads;

namespace Dcp.Workload.Running;

/// <summary>
/// Runs a workload: starts the worker processes, has them begin together, and adds up their reports. It has no
/// connection to the database itself during the run.
/// </summary>
internal sealed class WorkloadRunner(TimeProvider time)
{
    /// <summary>
    /// Runs to the end of <paramref name="options"/>, or until <paramref name="cancellation"/> ends the run early.
    /// </summary>
    /// <param name="progress">Receives the progress each second, on a thread of the thread pool; may be null.</param>
    /// <returns>
    /// The result. One that ended early, by cancellation or by an error that came later than the start, says so in
    /// <see cref="RunResult.Partial"/>.
    /// </returns>
    /// <exception cref="WorkloadInputException">The options are wrong.</exception>
    /// <exception cref="WorkloadFailedException">The database cannot be reached or lacks the data, or no worker could
    /// start.</exception>
    /// <exception cref="OperationCanceledException">Cancelled before the run had started.</exception>
    public Task<RunResult> RunAsync(
        RunOptions options,
        IProgress<RunProgress>? progress,
        CancellationToken cancellation
    )
    {
        options = options with { Seed = options.Seed ?? Random.Shared.Next() };
        return options.Steps.Count == 0
            ? RunOneAsync(options, progress, cancellation)
            : RunLevelsAsync(options, progress, cancellation);
    }

    /// <summary>Runs one level after the other, each with workers and connections of its own.</summary>
    private async Task<RunResult> RunLevelsAsync(
        RunOptions options,
        IProgress<RunProgress>? progress,
        CancellationToken cancellation
    )
    {
        var name = RunPlan.Check(options).RunName(time.GetUtcNow());
        List<RunResult> levels = [];
        string? partial = null;
        foreach (var connections in options.Steps)
        {
            try
            {
                var level = options with { Steps = [], Connections = connections, RunName = name };
                levels.Add(await RunOneAsync(level, progress, cancellation));
            }
            catch (WorkloadFailedException e) when (levels.Count > 0)
            {
                partial = $"{connections} connections: {e.Message}";
            }
            catch (OperationCanceledException) when (levels.Count > 0)
            {
                partial = RunResult.Interrupted;
            }

            if (partial is not null || levels[^1].Partial is not null)
                break;
        }

        return LevelMerge.Merge(levels, options.Steps, partial);
    }

    private async Task<RunResult> RunOneAsync(
        RunOptions options,
        IProgress<RunProgress>? progress,
        CancellationToken cancellation
    )
    {
        var plan = RunPlan.Check(options);
        var (version, data) = await ProbeAsync(plan, cancellation);
        await using WorkerGroup workers = new();
        workers.Start(options.Launcher ?? new ProcessLauncher(), plan);
        await using var console = plan.Console is null
            ? null
            : new ConsoleSource(plan.Console, plan.Uri.Settings.Database, time);
        if (console is not null)
            await console.TryAsync(cancellation);
        Sampler? waits = null;
        try
        {
            RunAggregate aggregate = new(plan, time.GetUtcNow());
            options.Metrics?.Show(aggregate.Snapshot);
            await OpenAsync(workers, aggregate, options, progress, cancellation);
            var start = time.GetUtcNow();
            aggregate.Begin(start + options.WarmUp);
            waits = console is null ? null : Sampler.Start([console], time, options.WarmUp);
            var run = workers.RunAsync(start, aggregate, cancellation);
            await ReportAsync(run, aggregate, progress);
            var partial = await run;
            var end = time.GetUtcNow();
            if (partial is not null && aggregate.IsEmpty && !cancellation.IsCancellationRequested)
                throw new WorkloadFailedException(partial);
            if (waits is not null)
                await waits.StopAsync(start);
            var result = aggregate.ToResult(end, version, partial) with { PoolWait = console?.WaitSince(start) };
            return data is null
                ? result
                : result with
                {
                    Options = new Dictionary<string, string>(result.Options) { ["data"] = $"{data}" },
                };
        }
        finally
        {
            if (waits is not null)
                await waits.DisposeAsync();
        }
    }

    /// <summary>Waits until every connection is open, so that all clients are there from the first cycle on.</summary>
    private async Task OpenAsync(
        WorkerGroup workers,
        RunAggregate aggregate,
        RunOptions options,
        IProgress<RunProgress>? progress,
        CancellationToken cancellation
    )
    {
        using CancellationTokenSource limit = new(options.OpenLimit, time);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, limit.Token);
        var opening = workers.WaitUntilOpenAsync(aggregate, stop.Token);
        await ReportAsync(opening, aggregate, progress);
        string reason;
        try
        {
            await opening;
            return;
        }
        catch (WorkloadFailedException e)
        {
            reason = e.Message;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            reason =
                $"the {options.OpenLimit.TotalSeconds:0.#} s for that are over"
                + (aggregate.ConnectError is string error ? $"; {error}" : "");
        }

        throw new WorkloadFailedException(
            $"{aggregate.OpenConnections} of {aggregate.Connections} connections are open, no cycle has begun: {reason}"
        );
    }

    /// <summary>
    /// Looks before the workers start whether the database is there and has the data, so that one clear error comes
    /// out.
    /// </summary>
    private static Task<(string Version, LoadedData? Data)> ProbeAsync(RunPlan plan, CancellationToken cancellation) =>
        ConnectionFactory.VisitAsync(
            plan.Uri,
            plan.ApplicationName,
            plan.Options.Workload,
            async (connection, server) =>
            {
                var autocommit = plan.Options.Autocommit;
                await plan.Workload.OpenAsync(connection, server.Dialect, plan.Arguments, autocommit, cancellation);
                var data = plan.Workload.MainTable is string table
                    ? await LoadedData.ReadAsync(connection, table, cancellation)
                    : null;
                return (server.Version, data);
            },
            cancellation
        );

    private async Task ReportAsync(Task run, RunAggregate aggregate, IProgress<RunProgress>? progress)
    {
        using PeriodicTimer timer = new(TimeSpan.FromSeconds(1), time);
        while (true)
        {
            var tick = timer.WaitForNextTickAsync(CancellationToken.None).AsTask();
            if (await Task.WhenAny(run, tick) == run)
                return;
            await tick;
            progress?.Report(aggregate.Progress(time.GetUtcNow()));
        }
    }
}
