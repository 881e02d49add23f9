namespace Dcp.Bench.Overload;

/// <summary>The options of <c>dcp bench overload</c>.</summary>
internal sealed record OverloadOptions
{
    /// <summary>Seconds of normal load before the overload.</summary>
    internal const int Before = 1;

    /// <summary>
    /// Seconds at the beginning of the overload that do not count, because the queue is still filling.
    /// </summary>
    internal const int Filling = 2;

    public IReadOnlyList<string> Targets { get; init; } = [];

    public IReadOnlyList<string> Cases { get; init; } = [];

    /// <summary>The overloads, in multiples of the capacity.</summary>
    public IReadOnlyList<int> Loads { get; init; } = [];

    /// <summary>Length of the overload.</summary>
    public int Seconds { get; init; }

    /// <summary>Seconds of normal load after it.</summary>
    public int After { get; init; }

    public int Attempts { get; init; }

    /// <summary>dcp's queue_timeout in milliseconds; null for none.</summary>
    public int? QueueTimeout { get; init; }

    public string? PgBouncerPath { get; init; }

    /// <summary>The file for the chart; null for none.</summary>
    internal string? Chart { get; init; }

    internal int End => Before + Seconds;

    internal int Length => End + After;
}

/// <summary>One overload of one pooler.</summary>
/// <param name="Useful">The answers in each second that arrived before their client gave up.</param>
/// <param name="UsefulRate">Their number a second during the overload.</param>
/// <param name="Recovery">Seconds from the end of the overload to the last failed attempt; null if attempts still
/// failed at the end.</param>
/// <param name="Opened">The connections that the pooler opened to the database.</param>
/// <param name="Busiest">The most statements that were seen running at once.</param>
/// <param name="LatenessMs">The delay with which 99 % of the jobs began. A high one means an overloaded
/// machine.</param>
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

/// <summary>All overloads, with the conditions under which they were measured.</summary>
internal sealed record OverloadReport(
    DateTimeOffset Started,
    BenchMachine Machine,
    OverloadOptions Options,
    double Capacity,
    IReadOnlyList<OverloadResult> Results
);
