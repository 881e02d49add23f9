namespace Dcp.Workload.Running.Comparing;

/// <summary>A target's statistics over its rounds, excluding runs that ended early.</summary>
internal sealed record TargetStats
{
    public required string Name { get; init; }

    /// <summary>Connection URI without the password; null if no run produced a result.</summary>
    public string? Uri { get; init; }

    public string? ServerVersion { get; init; }

    /// <summary>The outcome of each round, in order.</summary>
    public required IReadOnlyList<RoundOutcome> Rounds { get; init; }

    /// <summary>By wall-clock time. Like all metrics, null if no round completed.</summary>
    public MetricSummary? CyclesPerSecond { get; init; }

    public MetricSummary? ConnectMeanMs { get; init; }

    /// <summary>95th percentile of the clients' first cycles; null unless all clients start together.</summary>
    public MetricSummary? FirstCycleP95Ms { get; init; }

    /// <summary>Mean wait for a server connection; also null if no console was polled.</summary>
    public MetricSummary? PoolWaitMeanMs { get; init; }

    /// <summary>Errors in all included rounds.</summary>
    public long Errors { get; init; }

    public long Retries { get; init; }

    public IReadOnlyList<OperationStats> Operations { get; init; } = [];
}

/// <summary>An operation's latencies over the rounds of a target, in ms.</summary>
internal sealed record OperationStats(
    string Id,
    MetricSummary MeanMs,
    MetricSummary P50Ms,
    MetricSummary P95Ms,
    MetricSummary P99Ms,
    MetricSummary MaxMs
);

/// <summary>Outcome of one round of a target.</summary>
/// <param name="RunName">Name of the result; null if there is none.</param>
/// <param name="Failure">The reason why the round was excluded; null if it was included.</param>
internal sealed record RoundOutcome(int Round, string? RunName, string? Failure);
