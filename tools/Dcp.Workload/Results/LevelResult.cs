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

    public PoolWait? PoolWait { get; init; }

    /// <summary>
    /// Presents this level as a run without samples. Other fields come from <paramref name="whole"/>.
    /// </summary>
    public RunResult AsRun(RunResult whole)
    {
        var first = (int)Math.Round((StartTime - whole.StartTime).TotalSeconds);
        var last = first + (int)Math.Ceiling((EndTime - StartTime).TotalSeconds);
        return whole with
        {
            RunName = $"{whole.RunName}.c{Connections}",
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
            PoolWait = PoolWait,
            Timeline =
            [
                .. whole
                    .Timeline.Where(point => point.Second >= first && point.Second < last)
                    .Select(point => point with { Second = point.Second - first }),
            ],
            Samples = [],
        };
    }
}
