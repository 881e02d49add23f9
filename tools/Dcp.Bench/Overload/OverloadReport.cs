namespace Dcp.Bench.Overload;

/// <summary>The options of <c>dcp bench overload</c>.</summary>
internal sealed record OverloadOptions
{
    /// <summary>Seconds of normal load before the overload.</summary>
    internal const int LeadInSeconds = 1;

    /// <summary>Initial seconds of the overload that are excluded, because the queue is still filling.</summary>
    internal const int QueueFillSeconds = 2;

    public IReadOnlyList<string> Targets { get; init; } = [];

    public IReadOnlyList<string> Cases { get; init; } = [];

    /// <summary>Overload levels, as multiples of capacity.</summary>
    public IReadOnlyList<int> Loads { get; init; } = [];

    /// <summary>Duration of the overload.</summary>
    public int Seconds { get; init; }

    /// <summary>Seconds of normal load after the overload.</summary>
    public int After { get; init; }

    public int Attempts { get; init; }

    /// <summary>dcp's queue_timeout in milliseconds; null for none.</summary>
    public int? QueueTimeout { get; init; }

    /// <summary>The query_wait_timeout of a second run of PgBouncer, in milliseconds; null for no such run.</summary>
    public int? TunedWaitTimeout { get; init; }

    public string? PgBouncerPath { get; init; }

    /// <summary>Output file for the chart; null for none.</summary>
    internal string? Chart { get; init; }

    internal int End => LeadInSeconds + Seconds;

    internal int Length => End + After;
}

/// <summary>The result of one overload run against one pooler.</summary>
/// <param name="Useful">Goodput for each second: responses that arrived before the client timed out.</param>
/// <param name="UsefulRate">Average goodput per second during the overload.</param>
/// <param name="Recovery">
/// Seconds from the end of the overload to the last failed attempt; null if attempts were still failing when the run
/// ended.
/// </param>
/// <param name="Opened">Number of server connections that the pooler opened.</param>
/// <param name="Busiest">Peak number of concurrent statements observed.</param>
/// <param name="LatenessMs">
/// The 99th percentile of schedule lag. A high value means that the machine was overloaded.
/// </param>
internal sealed record OverloadResult(
    string Case,
    int Load,
    string Target,
    string Version,
    IReadOnlyList<int> Useful,
    double UsefulRate,
    double? Recovery,
    long Opened,
    int Busiest,
    double LatenessMs
);

/// <summary>Results and test conditions of all overload runs.</summary>
internal sealed record OverloadReport(
    DateTimeOffset Started,
    BenchMachine Machine,
    OverloadOptions Options,
    double Capacity,
    IReadOnlyList<OverloadResult> Results
);
