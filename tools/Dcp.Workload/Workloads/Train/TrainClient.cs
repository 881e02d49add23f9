using Dcp.Workload.Connections;
using Dcp.Workload.Timing;

namespace Dcp.Workload.Workloads.Train;

/// <summary>
/// A client that pauses, then adds a batch of events, processes as many from the queue, and archives those. Its work
/// therefore depends on its seed, not on the other clients' progress. Each transaction holds its locks during a think
/// time.
/// </summary>
internal sealed class TrainClient : IWorkloadClient
{
    private readonly TrainRun _run;
    private readonly Random _random;
    private readonly Random _sizeRandom;
    private readonly TimeProvider _time;
    private readonly TrainEventGenerator _generator;
    private readonly WorkloadTransaction[] _cycle;
    private int _batchSize;
    private Guid[] _processedIds = [];

    public TrainClient(TrainRun run, Random random, TimeProvider time)
    {
        _run = run;
        _random = random;

        // A retry draws more random numbers, which must not change the later batches.
        _sizeRandom = new Random(random.Next());
        _time = time;
        _generator = new TrainEventGenerator(random, time);
        _cycle =
        [
            new("add", AddAsync, IsExplicit: true, Isolation: run.Isolation),
            new("process", ProcessAsync, IsExplicit: true, Isolation: run.Isolation),
            new("archive", ArchiveAsync, IsExplicit: true, Isolation: run.Isolation),
        ];
    }

    public async ValueTask<IReadOnlyList<WorkloadTransaction>> NextCycleAsync(CancellationToken stop)
    {
        if (_run.DelayMs > 0)
            await _time.DelayAsync(ThinkTime.Next(_run.DelayMs, _random), stop);
        _batchSize = _sizeRandom.Next(_run.MinBatchSize, _run.MaxBatchSize + 1);
        _processedIds = [];
        return _cycle;
    }

    private async Task AddAsync(WorkloadConnection connection, CancellationToken cancellation)
    {
        var insert = await connection.GetCommandAsync(_run.Statements.InsertEvents, cancellation);
        new TrainBatch(_generator, _batchSize).SetParameters(insert);
        var ids = await insert.ReadIdsAsync(cancellation);
        await ThinkAsync(cancellation);
        await ExecuteForIdsAsync(connection, _run.Statements.InsertStatuses, ids, cancellation);
    }

    private async Task ProcessAsync(WorkloadConnection connection, CancellationToken cancellation)
    {
        // Every selected event is completed, so events finish as fast as they are added and the tables stay the same
        // size.
        var offset = _run.SkipsLocked ? 0 : _random.NextInt64(Math.Max(1, _run.EventCount - _batchSize));
        var select = await connection.GetCommandAsync(_run.Statements.SelectUnfinished, cancellation);
        var ids = await select.SetParameter<long>(0, _batchSize).SetParameter(1, offset).ReadIdsAsync(cancellation);
        await ExecuteForIdsAsync(connection, _run.Statements.BeginProcessing, ids, cancellation);
        await ThinkAsync(cancellation);
        await ExecuteForIdsAsync(connection, _run.Statements.ChangePayloads, ids, cancellation);
        await ExecuteForIdsAsync(connection, _run.Statements.EndProcessing, ids, cancellation);
        _processedIds = ids;
    }

    private async Task ArchiveAsync(WorkloadConnection connection, CancellationToken cancellation)
    {
        var select = await connection.GetCommandAsync(_run.Statements.SelectFinished, cancellation);
        var ids = await select.SetParameter(0, _processedIds).ReadIdsAsync(cancellation);
        await ExecuteForIdsAsync(connection, _run.Statements.CopyToArchive, ids, cancellation);
        await ThinkAsync(cancellation);
        await ExecuteForIdsAsync(connection, _run.Statements.DeleteStatuses, ids, cancellation);
        await ExecuteForIdsAsync(connection, _run.Statements.DeleteEvents, ids, cancellation);
    }

    private static async Task ExecuteForIdsAsync(
        WorkloadConnection connection,
        Statement statement,
        Guid[] ids,
        CancellationToken cancellation
    )
    {
        if (ids.Length == 0)
            return;
        var command = await connection.GetCommandAsync(statement, cancellation);
        await command.SetParameter(0, ids).ExecuteNonQueryAsync(cancellation);
    }

    /// <summary>Simulates an application that is idle in a transaction.</summary>
    private Task ThinkAsync(CancellationToken cancellation) =>
        Task.Delay(TimeSpan.FromMilliseconds(_random.Next(10, 51)), _time, cancellation);
}
