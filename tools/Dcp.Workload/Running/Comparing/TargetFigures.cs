namespace Dcp.Workload.Running.Comparing;

/// <summary>A target's statistics over its rounds, excluding runs that ended early.</summary>
internal sealed record TargetFigures
{
    public required string Name { get; init; }

    /// <summary>Connection URI without the password; null if no run produced a result.</summary>
    public string? Uri { get; init; }

    public string? ServerVersion { get; init; }

    /// <summary>The outcome of each round, in order.</summary>
    public required IReadOnlyList<RoundOutcome> Rounds { get; init; }

    /// <summary>By wall-clock time. Like all metrics, null if no round completed.</summary>
    public Measured? CyclesPerSecond { get; init; }

    public Measured? ConnectMeanMs { get; init; }

    /// <summary>95th percentile of the clients' first cycles; null unless all clients start together.</summary>
    public Measured? FirstCycleP95Ms { get; init; }

    /// <summary>Mean wait for a server connection; also null if no console was polled.</summary>
    public Measured? PoolWaitMeanMs { get; init; }

    /// <summary>Errors in all included rounds.</summary>
    public long Errors { get; init; }

    public long Retries { get; init; }

    public IReadOnlyList<OperationFigures> Operations { get; init; } = [];
}

/// <summary>An operation's latencies over the rounds of a target, in ms.</summary>
internal sealed record OperationFigures(
    string Id,
    Measured MeanMs,
    Measured P50Ms,
    Measured P95Ms,
    Measured P99Ms,
    Measured MaxMs
);

/// <summary>Outcome of one round of a target.</summary>
/// <param name="RunName">Name of the result; null if there is none.</param>
/// <param name="Failure">The reason why the round was excluded; null if it was included.</param>
internal sealed record RoundOutcome(int Round, string? RunName, string? Failure);
