using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Dcp.Terminal;
using Dcp.Workload.Results;

namespace Dcp.Workload.Running.Workers;

/// <summary>The workers of a run. Disposing the group kills any that are still running.</summary>
internal sealed class WorkerGroup : IAsyncDisposable
{
    private readonly List<IWorkerChannel> _channels = [];

    /// <summary>Starts the workers and sends them their settings.</summary>
    /// <exception cref="ExternalFailureException">A worker could not be started.</exception>
    public void Start(IWorkerLauncher launcher, RunPlan plan)
    {
        for (var workerIndex = 0; workerIndex < plan.Workers; workerIndex++)
            _channels.Add(launcher.Start(workerIndex));
        for (var workerIndex = 0; workerIndex < plan.Workers; workerIndex++)
            Write(_channels[workerIndex], plan.CreateWorkerSettings(workerIndex), WorkerJson.Default.WorkerSettings);
    }

    /// <summary>Waits until the workers have opened all connections, and aggregates the connect times.</summary>
    /// <exception cref="ExternalFailureException">A worker exited or cannot reach the database.</exception>
    public async Task WaitUntilOpenAsync(RunAggregate aggregate, CancellationToken cancellation)
    {
        // A worker's first report confirms that it has reached the database.
        await WaitForAllAsync(_ => true);
        Broadcast(new WorkerCommand(Open: true));
        await WaitForAllAsync(report => report.Opened);

        async Task WaitForAllAsync(Predicate<WorkerReport> isAwaited)
        {
            var waits = _channels.Select(
                (channel, workerIndex) => WaitForReportAsync(channel, workerIndex, aggregate, isAwaited)
            );
            await foreach (var wait in Task.WhenEach(waits).WithCancellation(cancellation))
                await wait;
        }
    }

    /// <summary>Starts the cycles and aggregates the reports until all workers have exited.</summary>
    /// <returns>The reason why the run ended early; null if it did not.</returns>
    public async Task<string?> RunAsync(DateTimeOffset start, RunAggregate aggregate, CancellationToken cancellation)
    {
        Broadcast(new WorkerCommand(Start: start));
        await using var registration = cancellation.Register(Stop);
        var failures = await Task.WhenAll(_channels.Select((c, i) => CollectReportsAsync(c, i, aggregate)));
        var failure = failures.FirstOrDefault(f => f is not null);
        return failure ?? (cancellation.IsCancellationRequested ? RunResult.Interrupted : null);
    }

    public void Measure(MeasuredPeriod period) => Broadcast(new WorkerCommand(Measure: period));

    private static async Task WaitForReportAsync(
        IWorkerChannel channel,
        int workerIndex,
        RunAggregate aggregate,
        Predicate<WorkerReport> isAwaited
    )
    {
        WorkerReport report;
        do
        {
            report = await ReadReportAsync(channel);
            aggregate.Add(workerIndex, report);
            if (report.Final)
                throw new ExternalFailureException(report.Failure ?? "a worker exited before its first cycle");
        } while (!isAwaited(report));
    }

    private async Task<string?> CollectReportsAsync(IWorkerChannel channel, int workerIndex, RunAggregate aggregate)
    {
        try
        {
            WorkerReport report;
            do
            {
                report = await ReadReportAsync(channel);
                aggregate.Add(workerIndex, report);
                if (report.Failure is not null)
                    Stop();
            } while (!report.Final);

            CloseInput(channel);
            return report.Failure ?? await channel.WaitForExitAsync();
        }
        catch (Exception e) when (e is ExternalFailureException or IOException)
        {
            aggregate.OnWorkerLost(workerIndex);
            Stop();
            return e.Message;
        }
    }

    private void Stop() => Broadcast(new WorkerCommand(Stop: true));

    private void Broadcast(WorkerCommand command)
    {
        foreach (var channel in _channels)
            Write(channel, command, WorkerJson.Default.WorkerCommand);
    }

    private static void CloseInput(IWorkerChannel channel)
    {
        try
        {
            lock (channel)
                channel.Input.Close();
        }
        catch (IOException)
        {
            // The worker exited before reading the last command. Its reports are still valid.
        }
    }

    private static async Task<WorkerReport> ReadReportAsync(IWorkerChannel channel)
    {
        var line = await channel.Output.ReadLineAsync();
        if (line is null)
            throw new ExternalFailureException(await channel.WaitForExitAsync() ?? "a worker exited without a result");
        try
        {
            return JsonSerializer.Deserialize(line, WorkerJson.Default.WorkerReport)
                ?? throw new ExternalFailureException("a worker sent an empty report");
        }
        catch (JsonException e)
        {
            throw new ExternalFailureException($"a worker sent an invalid report: {line}", e);
        }
    }

    private static void Write<T>(IWorkerChannel channel, T value, JsonTypeInfo<T> typeInfo)
    {
        try
        {
            // A failure and an interrupt may try to stop a worker at the same time.
            lock (channel)
            {
                channel.Input.WriteLine(JsonSerializer.Serialize(value, typeInfo));
                channel.Input.Flush();
            }
        }
        catch (Exception e) when (e is IOException or ObjectDisposedException)
        {
            // The worker has exited, and its output gives the reason.
        }
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var channel in _channels)
            await channel.DisposeAsync();
    }
}
