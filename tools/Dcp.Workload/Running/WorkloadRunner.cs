using Dcp.Client;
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
                var levelOptions = options with { Steps = [], Connections = connections, RunName = name };
                levels.Add(await RunOneAsync(levelOptions, progress, cancellation));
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
        var (serverVersion, loadedData) = await CheckDatabaseAsync(plan, cancellation);
        await using WorkerGroup workers = new();
        workers.Start(options.Launcher ?? new ProcessLauncher(), plan);
        await using var consoleSource = plan.ConsoleUri is null
            ? null
            : new AdminConsoleSource(plan.ConsoleUri, plan.Uri.Settings.Database, time);
        if (consoleSource is not null)
            await consoleSource.VerifyAsync(cancellation);
        Sampler? poolWaitSampler = null;
        try
        {
            RunAggregate aggregate = new(plan, time.GetUtcNow());
            options.MetricsEndpoint?.SetSnapshotSource(aggregate.CreateSnapshot);
            await WaitForConnectionsAsync(workers, aggregate, options, progress, cancellation);
            var start = time.GetUtcNow();
            aggregate.Begin(start);
            if (!options.ExtendsWarmUp)
                aggregate.Measure(new(start + options.WarmUp, plan.Options.Duration));
            poolWaitSampler = consoleSource is null ? null : Sampler.Start([consoleSource], time, options.WarmUp);
            var runTask = workers.RunAsync(start, aggregate, cancellation);
            await Task.WhenAll(
                ReportProgressUntilAsync(runTask, aggregate, progress),
                options.ExtendsWarmUp
                    ? EndWarmUpAsync(new(options, start), workers, aggregate, runTask)
                    : Task.CompletedTask
            );
            var partialReason = await runTask;
            var end = time.GetUtcNow();
            if (partialReason is not null && aggregate.IsEmpty && !cancellation.IsCancellationRequested)
                throw new ExternalFailureException(partialReason);
            if (poolWaitSampler is not null)
                await poolWaitSampler.StopAsync(start);
            var result = aggregate.ToResult(end, serverVersion, partialReason);
            result = result with { PoolWait = consoleSource?.GetPoolWaitSince(result.StartTime) };
            return loadedData is null
                ? result
                : result with
                {
                    Options = new Dictionary<string, string>(result.Options) { ["data"] = $"{loadedData}" },
                };
        }
        finally
        {
            if (poolWaitSampler is not null)
                await poolWaitSampler.DisposeAsync();
        }
    }

    private async Task EndWarmUpAsync(WarmUpMonitor monitor, WorkerGroup workers, RunAggregate aggregate, Task runTask)
    {
        while (!await runTask.CompletesWithinAsync(TimeSpan.FromMilliseconds(100), time))
        {
            var (cycles, warmClients) = aggregate.WarmUpCounts;
            if (monitor.Observe(time.GetUtcNow(), cycles, warmClients) is not { } period)
                continue;
            aggregate.Measure(period);
            workers.Measure(period);
            return;
        }

        // The run has ended during its warm-up.
        aggregate.Measure(new(time.GetUtcNow(), null));
    }

    /// <summary>Waits until every connection is open, so that all clients take part from the first cycle.</summary>
    private async Task WaitForConnectionsAsync(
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
        await ReportProgressUntilAsync(openTask, aggregate, progress);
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
                + (aggregate.LastConnectError is string error ? $"; {error}" : "");
        }

        throw new ExternalFailureException(
            $"{aggregate.OpenConnections} of {aggregate.TargetConnections} connections opened, run not started: {reason}"
        );
    }

    /// <summary>
    /// Checks the database and its data before the workers start, so that a problem produces one clear error.
    /// </summary>
    private static Task<(string Version, LoadedDataSize? Data)> CheckDatabaseAsync(
        RunPlan plan,
        CancellationToken cancellation
    ) =>
        ConnectionFactory.WithConnectionAsync(
            plan.SetupUri,
            plan.ApplicationName,
            plan.Options.Workload,
            async (connection, server) =>
            {
                var autocommit = plan.Options.Autocommit;
                await plan.Workload.PrepareRunAsync(
                    connection,
                    server.Dialect,
                    plan.Arguments,
                    autocommit,
                    cancellation
                );
                var loadedData = plan.Workload.MainTable is string table
                    ? await LoadedDataSize.ReadAsync(connection, table, cancellation)
                    : null;
                return (server.Version, loadedData);
            },
            cancellation
        );

    private async Task ReportProgressUntilAsync(Task task, RunAggregate aggregate, IProgress<RunProgress>? progress)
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
