using Dcp.Terminal;
using Dcp.Workload.Connections;
using Npgsql;

namespace Dcp.Workload.Workloads.Flights;

/// <summary>
/// Simulates airline flight schedules with many small updates of departure times, status, seats and prices. Each is
/// preceded by a read that finds the rows to change.
/// </summary>
internal sealed class FlightsWorkload : IWorkload
{
    /// <summary>5 airlines x 20 x 20 airports x 500 planes.</summary>
    public const long DefaultFlightCount = 1_000_000;

    public string Name => "flights";

    public string Description =>
        "flight schedules: small read-then-update transactions on times, status, seats and prices";

    public IReadOnlyList<WorkloadArgument> Arguments { get; } =
    [
        WorkloadArgument.Number(
            FlightsArguments.ScheduleFrequency,
            10,
            0,
            100,
            "percent of cycles that reschedule flights"
        ),
        WorkloadArgument.Number(FlightsArguments.StatusFrequency, 90, 0, 100, "percent of cycles that set a status"),
        WorkloadArgument.Number(FlightsArguments.InventoryFrequency, 75, 0, 100, "percent of cycles that change seats"),
        WorkloadArgument.Number(FlightsArguments.PriceFrequency, 25, 0, 100, "percent of cycles that change prices"),
        WorkloadArgument.Number(
            FlightsArguments.GenerateFrequency,
            5,
            0,
            100,
            "percent of cycles that insert a flight"
        ),
        WorkloadArgument.Number(
            FlightsArguments.UpdateFrequency,
            40,
            0,
            100,
            "percent of cycles that read, change and write back one flight"
        ),
        WorkloadArgument.Number(
            FlightsArguments.LookupFrequency,
            100,
            0,
            100,
            "percent of cycles that read one flight by ID"
        ),
        WorkloadArgument.Number(
            FlightsArguments.SearchFrequency,
            50,
            0,
            100,
            "percent of cycles that list a route's flights in a six-hour window"
        ),
        WorkloadArgument.Number(FlightsArguments.BatchSize, 64, 1, 10_000, "rows updated per transaction"),
        WorkloadArgument.Number(
            FlightsArguments.Delay,
            100,
            0,
            3_600_000,
            "think time before each cycle in ms, with 25% jitter"
        ),
        WorkloadArgument.Flag(FlightsArguments.PointLookup, "a lookup reads one table instead of joining four"),
        WorkloadArgument.Flag(
            WorkloadArgument.TransactionPooling,
            "disable prepared statements, for a pooler in transaction mode"
        ),
    ];

    public IReadOnlyList<WorkloadArgument> InitArguments { get; } =
    [
        WorkloadArgument.Number(
            FlightsArguments.Flights,
            DefaultFlightCount,
            1,
            100_000_000,
            "rows in flights and in each of its three related tables"
        ),
        TableInitializer.FreshFlag,
    ];

    public string MainTable => "flights";

    public IReadOnlyList<string> Operations { get; } =
    ["schedule", "status", "inventory", "price", "generate", "update", "lookup", "search"];

    /// <summary>Operations that are omitted if their frequency argument is 0.</summary>
    public static IReadOnlyDictionary<string, string> Interactions { get; } =
        new Dictionary<string, string>
        {
            ["generate"] = FlightsArguments.GenerateFrequency,
            ["update"] = FlightsArguments.UpdateFrequency,
            ["lookup"] = FlightsArguments.LookupFrequency,
            ["search"] = FlightsArguments.SearchFrequency,
        };

    public IReadOnlyList<string> GetEnabledOperations(WorkloadArguments arguments) =>
        [
            .. Operations.Where(o =>
                !Interactions.TryGetValue(o, out var frequencyArgument) || arguments.GetInt(frequencyArgument) > 0
            ),
        ];

    public Task InitializeAsync(
        NpgsqlConnection connection,
        Dialect dialect,
        WorkloadArguments arguments,
        IProgress<string> progress,
        CancellationToken cancellation
    ) =>
        new FlightsInitializer(connection, dialect, arguments.GetLong(FlightsArguments.Flights), progress).RunAsync(
            arguments.IsSet(TableInitializer.FreshFlagName),
            cancellation
        );

    public async Task<IWorkloadRun> PrepareRunAsync(
        NpgsqlConnection connection,
        Dialect dialect,
        WorkloadArguments arguments,
        bool autocommit,
        CancellationToken cancellation
    )
    {
        var flightCount = await FlightCountEstimator.EstimateAsync(connection, dialect, cancellation);
        var needsIdCache = Interactions.Values.Any(f => arguments.GetInt(f) > 0);
        var idCache = needsIdCache ? await FlightsIdCache.ReadAsync(connection, cancellation) : null;
        return flightCount > 0
            ? new FlightsRun(arguments, flightCount, new FlightsStatements(dialect, autocommit), idCache)
            : throw new ExternalFailureException($"table flights is empty; run 'dcp workload init {Name}' to load it");
    }

    public Task<IReadOnlyList<WorkloadCheck>> VerifyAsync(
        NpgsqlConnection connection,
        Dialect dialect,
        CancellationToken cancellation
    ) => new FlightsVerifier(connection).RunAsync(cancellation);
}
