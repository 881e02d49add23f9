using Dcp.Workload.Connections;
using Dcp.Workload.Workloads;
using Npgsql;

namespace Dcp.SystemTests.Workload.Example;

/// <summary>An example workload. Each cycle moves a unit from one counter to another, and may read a third.</summary>
internal sealed class CountersWorkload : IWorkload
{
    private const string CountersArgument = "counters";
    private const string ReadFrequencyArgument = "look_freq";

    private static readonly Statement Add = new(
        "UPDATE counters SET value = value + $2 WHERE id = $1",
        Statement.Long,
        Statement.Long
    );
    private static readonly Statement Read = new("SELECT value FROM counters WHERE id = $1", Statement.Long);

    public string Name => "counters";

    public string Description => "counters: move a unit from one to another";

    public IReadOnlyList<WorkloadArgument> Arguments { get; } =
    [WorkloadArgument.Number(ReadFrequencyArgument, 50, 0, 100, "percent of cycles that also read a counter")];

    public IReadOnlyList<WorkloadArgument> InitArguments { get; } =
    [WorkloadArgument.Number(CountersArgument, 100, 2, 1_000_000, "rows in counters"), TableInitializer.FreshFlag];

    public IReadOnlyList<string> Operations { get; } = ["move", "look"];

    public Task InitializeAsync(
        NpgsqlConnection connection,
        Dialect dialect,
        WorkloadArguments arguments,
        IProgress<string> progress,
        CancellationToken cancellation
    ) =>
        new Initializer(connection, dialect, progress, arguments.GetLong(CountersArgument)).RunAsync(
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
        await using NpgsqlCommand count = new("SELECT count(*) FROM counters", connection);
        return new Run((long)(await count.ExecuteScalarAsync(cancellation))!, arguments.GetInt(ReadFrequencyArgument));
    }

    public Task<IReadOnlyList<WorkloadCheck>> VerifyAsync(
        NpgsqlConnection connection,
        Dialect dialect,
        CancellationToken cancellation
    ) =>
        VerificationQueries.RunAsync(
            connection,
            queries =>
                queries.CheckAsync(
                    "the counters add up to nothing",
                    1,
                    "SELECT sum(value)::TEXT FROM counters HAVING sum(value) <> 0",
                    cancellation
                ),
            cancellation
        );

    private sealed class Initializer(
        NpgsqlConnection connection,
        Dialect dialect,
        IProgress<string> progress,
        long rows
    ) : TableInitializer(connection, dialect, progress, "dcp workload counters", rows, "counters")
    {
        private readonly long _rows = rows;

        protected override IReadOnlyList<string> Tables => ["counters"];

        protected override string MainTable => "counters";

        protected override Task CreateAsync(CancellationToken cancellation) =>
            ExecuteAsync("CREATE TABLE counters (id INT8 PRIMARY KEY, value INT8 NOT NULL DEFAULT 0)", cancellation);

        protected override Task LoadAsync(CancellationToken cancellation) =>
            ExecuteAsync(
                "INSERT INTO counters (id) SELECT generate_series(1, $1::INT8)",
                cancellation,
                new NpgsqlParameter<long> { TypedValue = _rows }
            );

        protected override IEnumerable<(string Step, string Sql)> GetPostLoadSteps() => [];
    }

    private sealed class Run(long counters, int readFrequency) : IWorkloadRun
    {
        public IWorkloadClient CreateClient(int clientNumber, Random random, TimeProvider time) =>
            new Client(counters, readFrequency, random);
    }

    private sealed class Client(long counters, int readFrequency, Random random) : IWorkloadClient
    {
        public ValueTask<IReadOnlyList<WorkloadTransaction>> NextCycleAsync(CancellationToken stop)
        {
            stop.ThrowIfCancellationRequested();
            var shouldRead = random.Next(100) < readFrequency;
            return new([new("move", MoveAsync, IsExplicit: true), new("look", shouldRead ? ReadCounterAsync : null)]);
        }

        private async Task MoveAsync(WorkloadConnection connection, CancellationToken cancellation)
        {
            var add = await connection.GetCommandAsync(Add, cancellation);
            await add.SetParameter(0, PickCounterId()).SetParameter(1, 1L).ExecuteNonQueryAsync(cancellation);
            await add.SetParameter(0, PickCounterId()).SetParameter(1, -1L).ExecuteNonQueryAsync(cancellation);
        }

        private async Task ReadCounterAsync(WorkloadConnection connection, CancellationToken cancellation)
        {
            var read = await connection.GetCommandAsync(Read, cancellation);
            await read.SetParameter(0, PickCounterId()).ExecuteNonQueryAsync(cancellation);
        }

        private long PickCounterId() => random.NextInt64(1, counters + 1);
    }
}
