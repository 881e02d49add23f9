namespace Dcp.Workload.Results;

/// <summary>The results of one level (a step or a phase) of a run. The fields match <see cref="RunResult"/>.</summary>
public sealed record LevelResult
{
    /// <summary>Total client connections of all workers.</summary>
    public required int Connections { get; init; }

    /// <summary>The requested cycles per second; null if unthrottled.</summary>
    public double? Rate { get; init; }

    public required DateTimeOffset StartTime { get; init; }

    public required DateTimeOffset EndTime { get; init; }

    public string? Partial { get; init; }

    public required IReadOnlyList<OperationResult> Operations { get; init; }

    public required OperationResult Connect { get; init; }

    public OperationResult? Lag { get; init; }

    public OperationResult? First { get; init; }

    public OperationResult? Late { get; init; }

    public required IReadOnlyList<ErrorCount> Errors { get; init; }

    public required long Retries { get; init; }

    public required long Reconnects { get; init; }

    public ClientLosses? Losses { get; init; }

    public PoolWait? PoolWait { get; init; }

    /// <summary>
    /// Presents this level as a run without samples. Other fields come from <paramref name="run"/>.
    /// </summary>
    public RunResult AsRun(RunResult run)
    {
        var firstSecond = (int)Math.Round((StartTime - run.StartTime).TotalSeconds);
        var endSecond = firstSecond + (int)Math.Ceiling((EndTime - StartTime).TotalSeconds);
        return run with
        {
            RunName = $"{run.RunName}.c{Connections}",
            Connections = Connections,
            StartTime = StartTime,
            EndTime = EndTime,
            Partial = Partial,
            Operations = Operations,
            Connect = Connect,
            Lag = Lag,
            First = First,
            Late = Late,
            Levels = [],
            Errors = Errors,
            Retries = Retries,
            Reconnects = Reconnects,
            Losses = Losses,
            PoolWait = PoolWait,
            Timeline =
            [
                .. run
                    .Timeline.Where(point => point.Second >= firstSecond && point.Second < endSecond)
                    .Select(point => point with { Second = point.Second - firstSecond }),
            ],
            Samples = [],
        };
    }
}
