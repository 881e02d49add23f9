using System.Text.Json.Serialization;

namespace Dcp.Bench.Cores;

/// <summary>One run of a pooler with so many reactors.</summary>
/// <param name="PerSecond">Transactions a second, by the wall clock.</param>
/// <param name="PerCpuSecond">Transactions for each second of CPU that the process had: what other work on the machine
/// takes does not count.</param>
/// <param name="BusyCores">Cores that the process had, of those that it has reactors for.</param>
/// <param name="Moves">Servers that changed their reactor, for each transaction.</param>
/// <param name="Allocated">Bytes for each transaction.</param>
/// <param name="Holds">Times that the pool's lock was taken for each transaction.</param>
/// <param name="Contended">The part of them that found it held.</param>
/// <param name="HoldMean">Nanoseconds, as are the others.</param>
internal sealed record CoresSample(
    double PerSecond,
    double PerCpuSecond,
    double BusyCores,
    double Moves,
    double Allocated,
    double Holds,
    double Contended,
    double HoldMean,
    double HoldP50,
    double HoldP99,
    double HoldMax
)
{
    public override string ToString() =>
        $"reactors, {PerSecond:0}/s, {BusyCores:0.00} cores, {1e6 / PerCpuSecond:0.00} us each";
}

internal sealed record CoresSeries(int Clients, int Reactors, IReadOnlyList<CoresSample> Samples);

/// <summary>The data path on one core and on more, side by side.</summary>
internal sealed record CoresReport(
    DateTimeOffset Started,
    BenchMachine Machine,
    string Mode,
    int Pool,
    int Rounds,
    double Seconds,
    bool Pinned,
    bool Metered,
    IReadOnlyList<CoresSeries> Series
)
{
    /// <summary><see cref="CoresOptions.Transaction"/>.</summary>
    [JsonIgnore]
    public double? Transaction { get; init; }
}

internal sealed record CoresOptions
{
    public IReadOnlyList<int> Clients { get; init; } = [];

    public IReadOnlyList<int> Reactors { get; init; } = [];

    /// <summary>One of <see cref="CoresRequests.Modes"/>.</summary>
    public string Mode { get; init; } = CoresRequests.Modes[0];

    public int Pool { get; init; }

    public int Rounds { get; init; }

    /// <summary>Length of one run.</summary>
    public int Seconds { get; init; }

    /// <summary>Keeps each reactor on one processor.</summary>
    public bool Pinned { get; init; }

    /// <summary>Measures the pool's lock.</summary>
    public bool Metered { get; init; }

    /// <summary>Microseconds of CPU of a whole transaction, for which the model is computed too.</summary>
    public double? Transaction { get; init; }

    /// <summary>So many on one reactor, and no measurement.</summary>
    public int? Transactions { get; init; }
}
