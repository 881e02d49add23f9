using Dcp.Terminal;
using Dcp.Workload.Connections;
using Npgsql;

namespace Dcp.Workload.Workloads.Train;

/// <summary>
/// The life of train events, in one of three shapes: batches are added, processed under locks, and moved to an archive,
/// each in an explicit transaction of several statements.
/// </summary>
internal sealed class TrainWorkload(TrainVariant variant) : IWorkload
{
    public const long DefaultEvents = 20_000;

    public string Name => variant.Name;

    public string Description => variant.Description;

    public IReadOnlyList<WorkloadArgument> Arguments { get; } =
    [
        WorkloadArgument.Number(TrainArguments.MinBatchSize, 10, 1, 10_000, "least events that a transaction takes"),
        WorkloadArgument.Number(TrainArguments.MaxBatchSize, 100, 1, 10_000, "most events that a transaction takes"),
        WorkloadArgument.Number(
            TrainArguments.Delay,
            100,
            0,
            3_600_000,
            "pause at the start of a cycle, ms, 25 % more or less"
        ),
        WorkloadArgument.Flag(
            TrainArguments.SkipLocked,
            "process events that no other client has locked; if false, clients wait for each other's events",
            whenMissing: true
        ),
        WorkloadArgument.Flag(
            WorkloadArgument.TransactionPooling,
            "through a pooler that gives a server to each transaction: no prepared statements"
        ),
    ];

    public IReadOnlyList<WorkloadArgument> InitArguments { get; } =
    [
        WorkloadArgument.Number(
            TrainArguments.Events,
            DefaultEvents,
            0,
            100_000_000,
            "events to begin with, half of them PENDING and half PROCESSING"
        ),
        TableInitializer.Fresh,
    ];

    public string MainTable => variant.Table;

    public IReadOnlyList<string> Operations { get; } = ["add", "process", "archive"];

    public Task InitializeAsync(
        NpgsqlConnection connection,
        Dialect dialect,
        WorkloadArguments arguments,
        IProgress<string> progress,
        CancellationToken cancellation
    ) =>
        new TrainInitializer(connection, dialect, variant, arguments.Long(TrainArguments.Events), progress).RunAsync(
            arguments.Has(TableInitializer.FreshName),
            cancellation
        );

    public async Task<IWorkloadRun> OpenAsync(
        NpgsqlConnection connection,
        Dialect dialect,
        WorkloadArguments arguments,
        bool autocommit,
        CancellationToken cancellation
    )
    {
        var least = arguments.Int(TrainArguments.MinBatchSize);
        var most = arguments.Int(TrainArguments.MaxBatchSize);
        if (least > most)
            throw new WorkloadInputException(
                $"argument {TrainArguments.MinBatchSize}: {least} is more than {TrainArguments.MaxBatchSize}, {most}"
            );

        // Whatever is missing is found here, and not by a thousand clients.
        await connection.RunAsync(
            $"SELECT count(*) FROM (SELECT 1 FROM {variant.Table}, {variant.Archive}, {variant.Ledger} LIMIT 0) AS found",
            cancellation
        );
        var events = await connection.AskAsync<long>($"SELECT count(*) FROM {variant.Status}", cancellation);
        return new TrainRun(
            arguments,
            new TrainStatements(variant, arguments.Has(TrainArguments.SkipLocked)),
            dialect,
            events
        );
    }

    public Task<IReadOnlyList<WorkloadCheck>> VerifyAsync(
        NpgsqlConnection connection,
        Dialect dialect,
        CancellationToken cancellation
    ) => new TrainVerifier(variant, connection).RunAsync(cancellation);
}
