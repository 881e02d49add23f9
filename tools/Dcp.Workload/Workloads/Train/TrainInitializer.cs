using Dcp.Terminal;
using Dcp.Workload.Connections;
using Npgsql;

namespace Dcp.Workload.Workloads.Train;

/// <summary>Creates a variant's tables and the type that all variants share.</summary>
internal sealed class TrainInitializer(
    NpgsqlConnection connection,
    Dialect dialect,
    TrainVariant variant,
    long eventCount,
    IProgress<string> progress
) : TableInitializer(connection, dialect, progress, $"dcp workload {variant.Name}", eventCount, "events")
{
    private const int BatchSize = 1_000;

    private readonly TrainVariant _variant = variant;
    private readonly long _eventCount = eventCount;

    protected override IReadOnlyList<string> Tables { get; } =
    [variant.EventsTable, variant.StatusTable, variant.ArchiveTable, variant.LedgerTable];

    protected override string MainTable => _variant.EventsTable;

    protected override async Task CreateAsync(CancellationToken cancellation)
    {
        await CreateTypeAsync(cancellation);
        foreach (var sql in TrainSchema.GetCreateStatements(_variant, Dialect))
            await ExecuteAsync(sql, cancellation);
    }

    protected override async Task LoadAsync(CancellationToken cancellation)
    {
        TrainEventGenerator generator = new(new Random(), TimeProvider.System);
        TrainStatements statements = new(_variant);
        await using var insertEvents = statements.InsertEvents.CreateCommand(Connection);
        await using var insertStatuses = statements.InsertStatuses.CreateCommand(Connection);
        await using var beginProcessing = statements.BeginProcessing.CreateCommand(Connection);
        for (long loadedCount = 0; loadedCount < _eventCount; )
        {
            var size = (int)Math.Min(BatchSize, _eventCount - loadedCount);
            new TrainBatch(generator, size).SetParameters(insertEvents);
            var ids = await insertEvents.ReadIdsAsync(cancellation);
            await insertStatuses.SetParameter(0, ids).ExecuteNonQueryAsync(cancellation);

            // Half of the events start in PROCESSING, as if they had been interrupted.
            await beginProcessing.SetParameter(0, ids[..(ids.Length / 2)]).ExecuteNonQueryAsync(cancellation);
            loadedCount += size;
            Progress.Report($"loaded {loadedCount:N0} of {_eventCount:N0} events");
        }
    }

    protected override IEnumerable<(string Step, string Sql)> GetPostLoadSteps() =>
        TrainSchema.GetPostLoadSteps(_variant, Dialect);

    private async Task CreateTypeAsync(CancellationToken cancellation)
    {
        var labels = await Connection.QueryRowsAsync(TrainSchema.FindTypeSql, row => row.GetString(0), cancellation);
        if (labels.Count == 0)
            await ExecuteAsync(TrainSchema.CreateTypeSql, cancellation);
        else if (!labels.SequenceEqual(TrainEvent.Types))
            throw new BadInputException(
                "type event_type already exists with different values: drop it, or use another database"
            );
    }
}
