namespace Dcp.Demo;

/// <summary>The demo's options. The defaults are in <see cref="DemoPreset"/>.</summary>
internal sealed record DemoOptions
{
    public required int ClientCount { get; init; }

    /// <summary>Server connections in dcp's pool.</summary>
    public required int PoolSize { get; init; }

    /// <summary>Worker processes.</summary>
    public required int Workers { get; init; }

    /// <summary>Runs per target.</summary>
    public required int Rounds { get; init; }

    /// <summary>Duration of a run. Other durations are derived from it.</summary>
    public required TimeSpan Duration { get; init; }

    /// <summary>The user has chosen the duration. Otherwise, a slow machine gets longer runs.</summary>
    public bool IsDurationFixed { get; init; }

    /// <summary>Total cycles in each comparison run, instead of a duration; null to use the duration.</summary>
    public long? Iterations { get; init; }

    /// <summary>The numbers of clients for the throughput and latency curves.</summary>
    public required IReadOnlyList<int> ClientSteps { get; init; }

    public required long FlightCount { get; init; }

    /// <summary>Directory for results and report.</summary>
    public required string OutputPath { get; init; }

    /// <summary>
    /// URI of an existing database, or the kind of database to start; null to choose by what is installed.
    /// </summary>
    public string? Database { get; init; }

    /// <summary>Path of <c>cockroach</c>; null for the one on the PATH.</summary>
    public string? CockroachPath { get; init; }

    /// <summary>The largest number of clients in any run.</summary>
    public int MaxConnections => ClientSteps.Append(ClientCount).Max();

    /// <summary>The command line that repeats this demo, with its sizes spelled out and no passwords.</summary>
    public string CommandLine =>
        $"dcp demo --connections {ClientCount} --pool-size {PoolSize} --workers {Workers} --rounds {Rounds}"
        + (IsDurationFixed ? $" --duration {Duration.TotalSeconds}" : "")
        + $"{(Iterations is { } cycles ? $" --iterations {cycles}" : "")} --steps {string.Join(',', ClientSteps)} --flights {FlightCount}"
        + (
            Database is null
                ? ""
                : $" --database {(Database is DemoDatabase.Cockroach or DemoDatabase.Postgres ? Database : "URI")}"
        );
}

/// <summary>Default number and length of a demo's runs.</summary>
/// <param name="Seconds">Shortest duration of a run.</param>
/// <param name="ClientSteps">The numbers of clients for the throughput and latency curves.</param>
internal sealed record DemoPreset(
    int ClientCount,
    int Workers,
    int Rounds,
    double Seconds,
    IReadOnlyList<int> ClientSteps,
    int FlightCount
)
{
    /// <summary>
    /// Takes three to four minutes on two idle cores. The rounds vary so much there that three are significant only
    /// half of the time. Their number is fixed, because stopping at a good result would invalidate the interval.
    /// </summary>
    public static DemoPreset Full { get; } = new(1024, 4, 5, 5, [4, 64, 1024], 100_000);

    /// <summary>Takes a little over a minute.</summary>
    public static DemoPreset Quick { get; } = new(256, 2, 2, 3, [4, 32, 256], 100_000);
}
