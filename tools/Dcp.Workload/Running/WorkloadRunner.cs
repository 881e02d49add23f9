using Dcp.Terminal;
using Dcp.Workload.Connections;
using Dcp.Workload.Results;
using Dcp.Workload.Running.Workers;
using Dcp.Workload.Sampling;
using Dcp.Workload.Workloads;

namespace Dcp.Workload.Running;

/// <summary>
/// Runs a workload: launches the worker processes, starts them together, and aggregates their reports. The runner
/// itself holds no database connection during the run.
/// </summary>
internal sealed class WorkloadRunner(TimeProvider time)
{
    /// <summary>Runs until done or canceled.</summary>
    /// <param name="progress">Called every second on a thread pool thread; may be null.</param>
    /// <returns>
    /// The result. If the run was canceled or failed after it started, <see cref="RunResult.Partial"/> gives the
    /// reason.
    /// </returns>
    /// <exception cref="BadInputException">The options are invalid.</exception>
    /// <exception cref="ExternalFailureException">
    /// The database is unreachable or lacks the data, or a worker could not start.
    /// </exception>
    /// <exception cref="OperationCanceledException">Canceled before the run started.</exception>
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

    /// <summary>Runs the levels in turn, each with new workers and connections.</summary>
    private async Task<RunResult> RunLevelsAsync(
        RunOptions options,
        IProgress<RunProgress>? progress,
        CancellationToken cancellation
    )
    {
        var name = RunPlan.Create(options).GetRunName(time.GetUtcNow());
        List<RunResult> levels = [];
        string? partialReason = null;
        foreach (var connections in options.Steps)
        {
            try
            {
                var level = options with { Steps = [], Connections = connections, RunName = name };
                levels.Add(await RunOneAsync(level, progress, cancellation));
            }
            catch (ExternalFailureException e) when (levels.Count > 0)
            {
                partialReason = $"{connections} connections: {e.Message}";
            }
            catch (OperationCanceledException) when (levels.Count > 0)
            {
                partialReason = RunResult.Interrupted;
            }

            if (partialReason is not null || levels[^1].Partial is not null)
                break;
        }

        return LevelMerger.Merge(levels, options.Steps, partialReason);
    }

    private async Task<RunResult> RunOneAsync(
        RunOptions options,
        IProgress<RunProgress>? progress,
        CancellationToken cancellation
    )
    {
        var plan = RunPlan.Create(options);
        var (version, data) = await ProbeAsync(plan, cancellation);
        await using WorkerGroup workers = new();
        workers.Start(options.Launcher ?? new ProcessLauncher(), plan);
        await using var console = plan.ConsoleUri is null
            ? null
            : new ConsoleSource(plan.ConsoleUri, plan.Uri.Settings.Database, time);
        if (console is not null)
            await console.VerifyAsync(cancellation);
        Sampler? waitSampler = null;
        try
        {
            RunAggregate aggregate = new(plan, time.GetUtcNow());
            options.MetricsEndpoint?.SetRun(aggregate.Snapshot);
            await OpenAsync(workers, aggregate, options, progress, cancellation);
            var start = time.GetUtcNow();
            aggregate.Begin(start + options.WarmUp);
            waitSampler = console is null ? null : Sampler.Start([console], time, options.WarmUp);
            var task = workers.RunAsync(start, aggregate, cancellation);
            await ReportAsync(task, aggregate, progress);
            var partialReason = await task;
            var end = time.GetUtcNow();
            if (partialReason is not null && aggregate.IsEmpty && !cancellation.IsCancellationRequested)
                throw new ExternalFailureException(partialReason);
            if (waitSampler is not null)
                await waitSampler.StopAsync(start);
            var result = aggregate.ToResult(end, version, partialReason) with
            {
                PoolWait = console?.GetWaitSince(start),
            };
            return data is null
                ? result
                : result with
                {
                    Options = new Dictionary<string, string>(result.Options) { ["data"] = $"{data}" },
                };
        }
        finally
        {
            if (waitSampler is not null)
                await waitSampler.DisposeAsync();
        }
    }

    /// <summary>Waits until every connection is open, so that all clients take part from the first cycle.</summary>
    private async Task OpenAsync(
        WorkerGroup workers,
        RunAggregate aggregate,
        RunOptions options,
        IProgress<RunProgress>? progress,
        CancellationToken cancellation
    )
    {
        using CancellationTokenSource timeout = new(options.OpenTimeout, time);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellation, timeout.Token);
        var openTask = workers.WaitUntilOpenAsync(aggregate, stop.Token);
        await ReportAsync(openTask, aggregate, progress);
        string reason;
        try
        {
            await openTask;
            return;
        }
        catch (ExternalFailureException e)
        {
            reason = e.Message;
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            reason =
                $"timed out after {options.OpenTimeout.TotalSeconds:0.#} s"
                + (aggregate.ConnectError is string error ? $"; {error}" : "");
        }

        throw new ExternalFailureException(
            $"{aggregate.OpenConnections} of {aggregate.Connections} connections opened, run not started: {reason}"
        );
    }

    /// <summary>
    /// Checks the database and its data before the workers start, so that a problem produces one clear error.
    /// </summary>
    private static Task<(string Version, LoadedData? Data)> ProbeAsync(RunPlan plan, CancellationToken cancellation) =>
        ConnectionFactory.WithConnectionAsync(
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

    private async Task ReportAsync(Task task, RunAggregate aggregate, IProgress<RunProgress>? progress)
    {
        using PeriodicTimer timer = new(TimeSpan.FromSeconds(1), time);
        while (true)
        {
            var tick = timer.WaitForNextTickAsync(CancellationToken.None).AsTask();
            if (await Task.WhenAny(task, tick) == task)
                return;
            await tick;
            progress?.Report(aggregate.GetProgress(time.GetUtcNow()));
        }
    }
}
