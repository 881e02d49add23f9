using System.Text.Json;

namespace Dcp.Workload.Running.Workers;

/// <summary>
/// Reads the commands that the runner sends after a worker's settings. EOF acts as a stop command, so that no worker
/// outlives its runner.
/// </summary>
internal sealed class WorkerCommandReader : IDisposable
{
    private readonly TaskCompletionSource _openRequested = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource<DateTimeOffset> _startTime = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly TaskCompletionSource<MeasuredPeriod> _period = new(
        TaskCreationOptions.RunContinuationsAsynchronously
    );
    private readonly CancellationTokenSource _stop = new();
    private readonly TextReader _input;

    private WorkerCommandReader(TextReader input) => _input = input;

    /// <summary>Completes when the clients may connect. Canceled if the run ends first.</summary>
    public Task OpenRequested => _openRequested.Task;

    /// <summary>The start time of the cycles. Canceled if the run ends first.</summary>
    public Task<DateTimeOffset> StartTime => _startTime.Task;

    /// <summary>Completes only if <see cref="WorkerSettings.AwaitsMeasureCommand"/> is set.</summary>
    public Task<MeasuredPeriod> Period => _period.Task;

    /// <summary>Canceled when the run should stop.</summary>
    public CancellationToken StopToken => _stop.Token;

    public static WorkerCommandReader Listen(TextReader input)
    {
        WorkerCommandReader commands = new(input);

        // Reading standard input blocks, so it gets its own thread, which lasts until EOF or process exit.
        _ = Task.Factory.StartNew(
            commands.ReadLoop,
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
        return commands;
    }

    public void Dispose() => _stop.Dispose();

    private void ReadLoop()
    {
        while (_input.ReadLine() is string line && Parse(line) is { Stop: false } command)
        {
            if (command.Open)
                _openRequested.TrySetResult();
            if (command.Start is DateTimeOffset start)
                _startTime.TrySetResult(start);
            if (command.Measure is { } period)
                _period.TrySetResult(period);
        }

        _openRequested.TrySetCanceled();
        _startTime.TrySetCanceled();
        try
        {
            _stop.Cancel();
        }
        catch (ObjectDisposedException)
        {
            // The run has already ended.
        }
    }

    private static WorkerCommand? Parse(string line)
    {
        try
        {
            return JsonSerializer.Deserialize(line, WorkerJson.Default.WorkerCommand);
        }
        catch (JsonException)
        {
            // Treat invalid input as if the runner had gone away.
            return null;
        }
    }
}
