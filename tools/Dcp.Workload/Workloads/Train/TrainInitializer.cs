using Dcp.Terminal;
using Dcp.Workload.Connections;
using Npgsql;

namespace Dcp.Workload.Workloads.Train;

/// <summary>Creates a variant's tables and the type that all variants share.</summary>
internal sealed class TrainInitializer(
    NpgsqlConnection connection,
    Dialect dialect,
    TrainVariant variant,
    long events,
    IProgress<string> progress
) : TableInitializer(connection, dialect, progress, $"dcp workload {variant.Name}", events, "events")
{
    private const int BatchSize = 1_000;

    private readonly TrainVariant _variant = variant;
    private readonly long _events = events;

    protected override IReadOnlyList<string> Tables { get; } =
    [variant.Table, variant.StatusTable, variant.ArchiveTable, variant.LedgerTable];

    protected override string MainTable => _variant.Table;

    protected override async Task CreateAsync(CancellationToken cancellation)
    {
        await CreateTypeAsync(cancellation);
        foreach (var sql in TrainSchema.Create(_variant, Dialect))
            await ExecuteAsync(sql, cancellation);
    }

    protected override async Task LoadAsync(CancellationToken cancellation)
    {
        TrainEventGenerator generator = new(new Random(), TimeProvider.System);
        TrainStatements statements = new(_variant);
        await using var insertEvents = statements.InsertEvents.CreateCommand(Connection);
        await using var insertStatuses = statements.InsertStatuses.CreateCommand(Connection);
        await using var begin = statements.BeginProcessing.CreateCommand(Connection);
        for (long done = 0; done < _events; )
        {
            var size = (int)Math.Min(BatchSize, _events - done);
            new TrainBatch(generator, size).SetParameters(insertEvents);
            var ids = await insertEvents.ReadIdsAsync(cancellation);
            await insertStatuses.SetParameter(0, ids).ExecuteNonQueryAsync(cancellation);

            // Half of the events start in PROCESSING, as if they had been interrupted.
            await begin.SetParameter(0, ids[..(ids.Length / 2)]).ExecuteNonQueryAsync(cancellation);
            done += size;
            Progress.Report($"loaded {done:N0} of {_events:N0} events");
        }
    }

    protected override IEnumerable<(string Step, string Sql)> GetPostLoadSteps() =>
        TrainSchema.GetPostLoadSteps(_variant, Dialect);

    private async Task CreateTypeAsync(CancellationToken cancellation)
    {
        var labels = await Connection.ReadAsync(TrainSchema.FindTypeSql, row => row.GetString(0), cancellation);
        if (labels.Count == 0)
            await ExecuteAsync(TrainSchema.CreateTypeSql, cancellation);
        else if (!labels.SequenceEqual(TrainEvent.Types))
            throw new BadInputException(
                "type event_type already exists with different values: drop it, or use another database"
            );
    }
}
