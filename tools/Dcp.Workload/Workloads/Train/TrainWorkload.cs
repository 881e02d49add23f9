using Dcp.Terminal;
using Dcp.Workload.Connections;
using Npgsql;

namespace Dcp.Workload.Workloads.Train;

/// <summary>
/// Simulates the life cycle of train events in one of three storage formats. Batches are added, processed under locks
/// and archived, each in an explicit multi-statement transaction.
/// </summary>
internal sealed class TrainWorkload(TrainVariant variant) : IWorkload
{
    public const long DefaultEventCount = 20_000;

    public string Name => variant.Name;

    public string Description => variant.Description;

    public IReadOnlyList<WorkloadArgument> Arguments { get; } =
    [
        WorkloadArgument.Number(TrainArguments.MinBatchSize, 10, 1, 10_000, "minimum events per transaction"),
        WorkloadArgument.Number(TrainArguments.MaxBatchSize, 100, 1, 10_000, "maximum events per transaction"),
        WorkloadArgument.Number(
            TrainArguments.Delay,
            100,
            0,
            3_600_000,
            "think time before each cycle in ms, with 25% jitter"
        ),
        WorkloadArgument.Flag(
            TrainArguments.SkipLocked,
            "skip events that another client has locked; if false, clients wait for the locks",
            defaultValue: true
        ),
        WorkloadArgument.Flag(
            WorkloadArgument.TransactionPooling,
            "disable prepared statements, for a pooler in transaction mode"
        ),
    ];

    public IReadOnlyList<WorkloadArgument> InitArguments { get; } =
    [
        WorkloadArgument.Number(
            TrainArguments.Events,
            DefaultEventCount,
            0,
            100_000_000,
            "initial number of events, half PENDING and half PROCESSING"
        ),
        TableInitializer.FreshFlag,
    ];

    public string MainTable => variant.EventsTable;

    public IReadOnlyList<string> Operations { get; } = ["add", "process", "archive"];

    public async Task InitializeAsync(
        NpgsqlConnection connection,
        Dialect dialect,
        WorkloadArguments arguments,
        IProgress<string> progress,
        CancellationToken cancellation
    )
    {
        TrainInitializer initializer = new(
            connection,
            dialect,
            variant,
            arguments.GetLong(TrainArguments.Events),
            progress
        );
        await initializer.RunAsync(arguments.IsSet(TableInitializer.FreshFlagName), cancellation);
    }

    public async Task<IWorkloadRun> PrepareRunAsync(
        NpgsqlConnection connection,
        Dialect dialect,
        WorkloadArguments arguments,
        bool autocommit,
        CancellationToken cancellation
    )
    {
        var min = arguments.GetInt(TrainArguments.MinBatchSize);
        var max = arguments.GetInt(TrainArguments.MaxBatchSize);
        if (min > max)
            throw new BadInputException(
                $"argument {TrainArguments.MinBatchSize}: {min} exceeds {TrainArguments.MaxBatchSize} ({max})"
            );

        // Report a missing table once here, instead of from a thousand clients.
        await connection.RunAsync(
            $"SELECT count(*) FROM (SELECT 1 FROM {variant.EventsTable}, {variant.ArchiveTable}, {variant.LedgerTable} LIMIT 0) AS found",
            cancellation
        );
        var eventCount = await connection.QueryScalarAsync<long>(
            $"SELECT count(*) FROM {variant.StatusTable}",
            cancellation
        );
        return new TrainRun(
            arguments,
            new TrainStatements(variant, arguments.IsSet(TrainArguments.SkipLocked)),
            dialect,
            eventCount
        );
    }

    public Task<IReadOnlyList<WorkloadCheck>> VerifyAsync(
        NpgsqlConnection connection,
        Dialect dialect,
        CancellationToken cancellation
    ) => new TrainVerifier(variant, connection).RunAsync(cancellation);
}
