using Dcp.Workload.Workloads.Flights;
using Dcp.Workload.Workloads.Train;

namespace Dcp.Lab.Experiment;

/// <summary>The size of an experiment.</summary>
internal sealed record ExperimentOptions
{
    public bool IsQuick { get; init; }

    /// <summary>The URI of the user's database; null for the lab's own.</summary>
    public string? DatabaseUri { get; init; }

    /// <summary>The clients of flights and of the failover. The train workloads have half as many.</summary>
    public int Clients { get; init; } = 1024;

    public int PoolSize { get; init; } = 64;

    /// <summary>Runs of each workload and target. Without any, only the failovers run.</summary>
    public int Rounds { get; init; } = 3;

    public int Failovers { get; init; } = 1;

    /// <summary>Load generator processes.</summary>
    public int Workers => Math.Clamp(Clients / 256, 1, 4);

    /// <summary>Both targets do the same amount of work, however long it takes them.</summary>
    public IReadOnlyList<ExperimentWorkload> Workloads =>
        [CreateFlights(), CreateTrain("train-jsonb"), CreateTrain("train-text")];

    /// <summary>The command that repeats the experiment. The URI is left out, because it may have a password.</summary>
    public string CommandLine =>
        $"dcp lab experiment{(IsQuick ? " --quick" : "")} --clients {Clients} --pool-size {PoolSize} "
        + $"--rounds {Rounds} --failovers {Failovers}{(DatabaseUri is null ? "" : " --database URI")}";

    /// <summary>
    /// The table and the batches are both about a tenth of the defaults, so two batches overlap just as often.
    /// </summary>
    private ExperimentWorkload CreateFlights() =>
        new("flights", Clients, IsQuick ? 6 : 32, FlightsArguments.Flights, 100_000)
        {
            Arguments = new Dictionary<string, string> { [FlightsArguments.BatchSize] = "6" },
        };

    /// <summary>The queue holds four times the events that all clients can lock, so batches are full.</summary>
    private ExperimentWorkload CreateTrain(string name) =>
        new(name, Clients / 2, IsQuick ? 3 : 16, TrainArguments.Events, Math.Max(2_000, 10 * Clients))
        {
            Arguments = new Dictionary<string, string>
            {
                [TrainArguments.MinBatchSize] = "1",
                [TrainArguments.MaxBatchSize] = "5",
            },
        };
}

/// <param name="Cycles">Cycles of each client.</param>
/// <param name="RowNoun">The argument of <c>init</c> that sets the number of rows.</param>
internal sealed record ExperimentWorkload(string Name, int Clients, int Cycles, string RowNoun, int Rows)
{
    public IReadOnlyDictionary<string, string> Arguments { get; init; } = new Dictionary<string, string>();
}
