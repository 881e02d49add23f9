using Dcp.Workload.Connections;

namespace Dcp.Workload.Workloads.Train;

/// <summary>
/// A client that pauses, then runs three explicit transactions. Each has its own batch size and holds its locks during
/// a think time.
/// </summary>
internal sealed class TrainClient : IWorkloadClient
{
    private readonly TrainRun _run;
    private readonly Random _random;
    private readonly TimeProvider _time;
    private readonly TrainEventGenerator _generator;
    private readonly WorkloadTransaction[] _cycle;

    public TrainClient(TrainRun run, Random random, TimeProvider time)
    {
        _run = run;
        _random = random;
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
            await Task.Delay(
                TimeSpan.FromMilliseconds(_run.DelayMs * (0.75 + (_random.NextDouble() / 2))),
                _time,
                stop
            );
        return _cycle;
    }

    private async Task AddAsync(WorkloadConnection connection, CancellationToken cancellation)
    {
        var insert = await connection.GetCommandAsync(_run.Statements.InsertEvents, cancellation);
        new TrainBatch(_generator, NextBatchSize()).SetParameters(insert);
        var ids = await insert.ReadIdsAsync(cancellation);
        await ThinkAsync(cancellation);
        await ExecuteForIdsAsync(connection, _run.Statements.InsertStatuses, ids, cancellation);
    }

    private async Task ProcessAsync(WorkloadConnection connection, CancellationToken cancellation)
    {
        // Every selected event is completed, so events finish as fast as they are added and the tables stay the same
        // size.
        var batchSize = NextBatchSize();
        var offset = _run.SkipsLocked ? 0 : _random.NextInt64(Math.Max(1, _run.EventCount - batchSize));
        var select = await connection.GetCommandAsync(_run.Statements.SelectUnfinished, cancellation);
        var ids = await select.SetParameter<long>(0, batchSize).SetParameter(1, offset).ReadIdsAsync(cancellation);
        await ExecuteForIdsAsync(connection, _run.Statements.BeginProcessing, ids, cancellation);
        await ThinkAsync(cancellation);
        await ExecuteForIdsAsync(connection, _run.Statements.ChangePayloads, ids, cancellation);
        await ExecuteForIdsAsync(connection, _run.Statements.EndProcessing, ids, cancellation);
    }

    private async Task ArchiveAsync(WorkloadConnection connection, CancellationToken cancellation)
    {
        var select = await connection.GetCommandAsync(_run.Statements.SelectFinished, cancellation);
        var ids = await select.SetParameter<long>(0, NextBatchSize()).ReadIdsAsync(cancellation);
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

    private int NextBatchSize() => _random.Next(_run.MinBatchSize, _run.MaxBatchSize + 1);

    /// <summary>Simulates an application that is idle in a transaction.</summary>
    private Task ThinkAsync(CancellationToken cancellation) =>
        Task.Delay(TimeSpan.FromMilliseconds(_random.Next(10, 51)), _time, cancellation);
}
