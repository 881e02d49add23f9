using Dcp.Terminal;
using Dcp.Workload.Connections;
using Dcp.Workload.Timing;
using Npgsql;

namespace Dcp.Workload.Workloads.Ledger;

/// <summary>
/// A workload for failovers. Each write names its client's last acknowledged write, so the table alone shows whether a
/// write was lost or applied twice.
/// </summary>
internal sealed class LedgerWorkload : IWorkload
{
    public const string WorkloadName = "ledger";
    public const string Table = "dcp_ledger";

    private const string Operation = "write";

    private static readonly Statement s_insert = new(
        $"""
        INSERT INTO {Table} (client, attempt, last_answered, written_at)
        SELECT $1, $2, $3, clock_timestamp() FROM pg_sleep($4::FLOAT8 / 1000)
        """,
        Statement.Uuid,
        Statement.Long,
        Statement.Long,
        Statement.Long
    );

    public string Name => WorkloadName;

    public string Description => "numbered writes, to find lost or duplicated ones after a failover";

    public IReadOnlyList<WorkloadArgument> Arguments { get; } =
    [
        WorkloadArgument.Number("delay", 100, 0, 3_600_000, "think time before each cycle in ms, with 25% jitter"),
        WorkloadArgument.Number("hold", 50, 0, 60_000, "time in ms that each write sleeps in the database"),
        WorkloadArgument.Flag(
            WorkloadArgument.TransactionPooling,
            "disable prepared statements, for a pooler in transaction mode"
        ),
    ];

    public IReadOnlyList<WorkloadArgument> InitArguments { get; } = [TableInitializer.FreshFlag];

    public string MainTable => Table;

    public IReadOnlyList<string> Operations { get; } = [Operation];

    public Task InitializeAsync(
        NpgsqlConnection connection,
        Dialect dialect,
        WorkloadArguments arguments,
        IProgress<string> progress,
        CancellationToken cancellation
    ) =>
        new Initializer(connection, dialect, progress).RunAsync(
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
        if (!autocommit)
            throw new BadInputException(
                "ledger cannot run with --no-autocommit, because each answer must mean a commit"
            );
        await connection.RunAsync($"SELECT 1 FROM {Table} LIMIT 0", cancellation);
        return new Run(arguments.GetLong("delay"), arguments.GetLong("hold"));
    }

    public Task<IReadOnlyList<WorkloadCheck>> VerifyAsync(
        NpgsqlConnection connection,
        Dialect dialect,
        CancellationToken cancellation
    ) =>
        VerificationQueries.RunAsync(
            connection,
            queries => LedgerAudit.CheckAsync(queries, cancellation),
            cancellation
        );

    private sealed record Run(long DelayMs, long HoldMs) : IWorkloadRun
    {
        public IWorkloadClient CreateClient(int clientNumber, Random random, TimeProvider time) =>
            new LedgerClient(this, random, time);
    }

    private sealed class LedgerClient(Run run, Random random, TimeProvider time) : IWorkloadClient
    {
        private readonly Guid _id = Guid.NewGuid();
        private long _attempt;
        private long _lastAnswered;

        public async ValueTask<IReadOnlyList<WorkloadTransaction>> NextCycleAsync(CancellationToken stop)
        {
            await time.DelayAsync(ThinkTime.Next(run.DelayMs, random), stop);
            return [new(Operation, WriteAsync)];
        }

        private async Task WriteAsync(WorkloadConnection connection, CancellationToken cancellation)
        {
            var insert = await connection.GetCommandAsync(s_insert, cancellation);
            insert.SetParameter(0, _id).SetParameter(1, ++_attempt).SetParameter(2, _lastAnswered);
            await insert.SetParameter(3, run.HoldMs).ExecuteNonQueryAsync(cancellation);
            _lastAnswered = _attempt;
        }
    }

    private sealed class Initializer(NpgsqlConnection connection, Dialect dialect, IProgress<string> progress)
        : TableInitializer(connection, dialect, progress, $"dcp workload {WorkloadName}", 0, "rows")
    {
        protected override IReadOnlyList<string> Tables { get; } = [Table];

        protected override string MainTable => Table;

        // A unique key would hide a write that arrives twice.
        protected override Task CreateAsync(CancellationToken cancellation) =>
            ExecuteAsync(
                $"CREATE TABLE {Table} (client UUID, attempt INT8, last_answered INT8, written_at TIMESTAMPTZ)",
                cancellation
            );

        protected override Task LoadAsync(CancellationToken cancellation) => Task.CompletedTask;

        protected override IEnumerable<(string Step, string Sql)> GetPostLoadSteps() => [];
    }
}
