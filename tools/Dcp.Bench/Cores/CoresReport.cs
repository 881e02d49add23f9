namespace Dcp.Bench.Cores;

/// <summary>One run of a pooler with a given number of reactors.</summary>
/// <param name="PerSecond">Transactions per second of wall-clock time.</param>
/// <param name="PerCpuSecond">
/// Transactions per second of the process's CPU time, which excludes background load.
/// </param>
/// <param name="BusyCores">Average number of cores that the process used.</param>
/// <param name="Moves">Migrations of server connections between reactors, per transaction.</param>
/// <param name="Allocated">Bytes per transaction.</param>
internal sealed record CoresSample(
    double PerSecond,
    double PerCpuSecond,
    double BusyCores,
    double Moves,
    double Allocated
)
{
    public override string ToString() =>
        $"event loops, {PerSecond:0}/s, {BusyCores:0.00} cores, {1e6 / PerCpuSecond:0.00} us each";
}

internal sealed record CoresSeries(int Clients, int Reactors, IReadOnlyList<CoresSample> Samples);

/// <summary>Results of the benchmark of the data path on one or more cores.</summary>
internal sealed record CoresReport(
    DateTimeOffset Started,
    BenchMachine Machine,
    string Mode,
    int Pool,
    int Rounds,
    double Seconds,
    bool Pinned,
    IReadOnlyList<CoresSeries> Series
);

internal sealed record CoresOptions
{
    public IReadOnlyList<int> Clients { get; init; } = [];

    public IReadOnlyList<int> Reactors { get; init; } = [];

    /// <summary>One of <see cref="CoresRequests.Modes"/>.</summary>
    public string Mode { get; init; } = CoresRequests.Modes[0];

    public int PoolSize { get; init; }

    /// <summary>Further lines for [pgbouncer], separated by commas.</summary>
    public string Settings { get; init; } = "";

    public int Rounds { get; init; }

    /// <summary>Duration of each run.</summary>
    public int Seconds { get; init; }

    /// <summary>Pins each reactor to one processor.</summary>
    public bool PinsReactors { get; init; }

    /// <summary>Runs this many transactions on one reactor instead of measuring.</summary>
    public int? FixedTransactionCount { get; init; }
}
