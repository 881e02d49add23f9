using System.Data;
using Dcp.Workload.Connections;

namespace Dcp.Workload.Workloads.Train;

/// <summary>State shared by a process's clients: arguments and statements.</summary>
/// <param name="eventCount">The initial number of events, which stays roughly constant.</param>
internal sealed class TrainRun(
    WorkloadArguments arguments,
    TrainStatements statements,
    Dialect dialect,
    long eventCount
) : IWorkloadRun
{
    /// <summary>If true, clients skip locked rows; otherwise they contend for them.</summary>
    public bool SkipsLocked { get; } = arguments.IsSet(TrainArguments.SkipLocked);

    public long EventCount => eventCount;

    public int MinBatchSize { get; } = arguments.GetInt(TrainArguments.MinBatchSize);

    public int MaxBatchSize { get; } = arguments.GetInt(TrainArguments.MaxBatchSize);

    public int DelayMs { get; } = arguments.GetInt(TrainArguments.Delay);

    /// <summary>
    /// When clients contend for rows, a transaction must fail and retry if another one changed its rows. CockroachDB
    /// does this by default, and PostgreSQL does it under REPEATABLE READ.
    /// </summary>
    public IsolationLevel Isolation =>
        dialect == Dialect.PostgreSql && !SkipsLocked
            ? IsolationLevel.RepeatableRead
            : WorkloadTransaction.DefaultIsolation(dialect);

    public TrainStatements Statements => statements;

    public IWorkloadClient CreateClient(int clientNumber, Random random, TimeProvider time) =>
        new TrainClient(this, random, time);
}
