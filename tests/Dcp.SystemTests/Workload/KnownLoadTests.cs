using Dcp.SystemTests.Support;
using Dcp.Tests.Report;
using Dcp.Tests.Sampling;
using Dcp.Workload;
using Dcp.Workload.Database;
using Dcp.Workload.Report;
using Dcp.Workload.Report.Charts;
using Dcp.Workload.Results;
using Dcp.Workload.Running;
using Dcp.Workload.Sampling;
using Npgsql;

namespace Dcp.SystemTests.Workload;

/// <summary>
/// Gives a real PostgreSQL known work, and reads it back from the charts. The sampler's clock advances by 2 s between
/// readings, so the rates are exact on a machine of any speed.
/// </summary>
public sealed class KnownLoadTests : IAsyncLifetime
{
    private readonly ManualTime _time = new();
    private ScratchPostgres _postgres = null!;
    private PostgresSource _source = null!;
    private IReadOnlyList<Chart> _charts = [];

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask InitializeAsync()
    {
        // Only a session that asks for it waits for the absent standby.
        Dictionary<string, string> settings = new()
        {
            ["synchronous_standby_names"] = "absent",
            ["synchronous_commit"] = "local",
            ["autovacuum"] = "off",
            ["bgwriter_lru_maxpages"] = "0",
        };
        _postgres = await ScratchPostgres.StartAsync(new() { SharedBuffersMb = 2, Settings = settings }, Cancellation);
        _source = new(
            new(PostgresUri.Parse(_postgres.AdminUri), "sampler", false),
            _postgres.User,
            2,
            new(since: 0, _postgres.User, isDirectRun: true),
            _time
        );
    }

    public async ValueTask DisposeAsync()
    {
        await _source.DisposeAsync();
        await _postgres.DisposeAsync();
    }

    [Fact]
    public async Task A_held_lock_and_delayed_commits_show_their_sessions()
    {
        await RunSessionAsync(
            """
            create table marks (n int);
            create table gated (n int);
            create function gate() returns trigger language plpgsql as 'begin perform pg_advisory_lock(1); return null; end';
            create constraint trigger gate after insert on gated initially deferred for each row execute function gate()
            """
        );
        await using var holder = await ConnectAsync();
        await holder.ExecuteAsync("begin; select pg_advisory_xact_lock(1)");
        await using var idle = await ConnectAsync();

        var waiters = Task.WhenAll(
            RunSessionAsync("select pg_advisory_lock(1)"),
            RunSessionAsync("select pg_advisory_lock(1)"),
            RunSessionAsync("begin", "insert into gated values (1)", "COMMIT"),
            RunSessionAsync("set synchronous_commit = on", "insert into marks values (1)")
        );
        await Eventually.EqualAsync("4 6", () =>
            idle.ScalarAsync(
                "select count(*) filter (where wait_event in ('advisory', 'SyncRep')) || ' ' || count(*) from pg_stat_activity where usename = user"
            )
        );
        await SampleAsync();
        await holder.ExecuteAsync(
            "rollback; select pg_cancel_backend(pid) from pg_stat_activity where wait_event = 'SyncRep'"
        );
        await waiters;

        Assert.Equal([6, 4, 1], Shown("sessions"));
        Assert.Equal([5], Shown("open-transactions"));
        Assert.Equal([3, 0], Shown("contention"));
        Assert.Equal([0, 0, 0, 3, 1], Shown("waits"));
        Assert.Equal([2], Shown("commit-latency"));
        Assert.Equal([2], Shown("kv-slots"));
    }

    [Fact]
    public async Task Known_statements_and_blocks_show_as_rates()
    {
        await SampleAsync();
        await MeasureAsync("create table pages (filler char(1000)) with (fillfactor = 10)");

        var startedAt = TimeProvider.System.GetTimestamp();
        await MeasureAsync([.. Enumerable.Repeat("select pg_sleep(0.05)", 10)]);
        Assert.Equal(10 / 2, Shown("queries")[0]);
        Assert.InRange(Shown("service")[0], 50, TimeProvider.System.GetElapsedTime(startedAt).TotalMilliseconds / 10);

        // Each row fills a block. The catalogs add some, and before PostgreSQL 16 a new block is written twice.
        await MeasureAsync("insert into pages select '' from generate_series(1, 4000)");
        Assert.InRange(2 * Shown("io-tokens")[0], 3700, 8200);
        Assert.InRange(2 * Shown("write-iops")[0], (2 * Shown("io-tokens")[0]) + 1, 10_000);
        await MeasureAsync("set max_parallel_workers_per_gather = 0", "select count(*) from pages");
        Assert.InRange(2 * Shown("read-iops")[0], 3700, 4800);

        // The function's result spills to disk, with 14 bytes for each row.
        await MeasureAsync("set work_mem = '64kB'", "select count(*) from generate_series(1, 100000)");
        Assert.Equal([1.4 / 2], Shown("sql-memory"));
        Assert.Equal([0.5], Shown("connection-rate"));
    }

    [Fact]
    public async Task The_train_variants_do_equal_work_and_compare_their_payload_statements()
    {
        RunResult[] runs = [await RunTrainAsync("train-jsonb"), await RunTrainAsync("train-text")];

        var page = ReportBuilder.Build(runs);

        var rows = runs.SelectMany(run => run.Statements)
            .Where(statement => statement.IsWrite)
            .Select(statement => (statement.Calls, statement.Rows))
            .ToArray();
        Assert.Equal(Enumerable.Repeat((48L, rows[0].Rows), 2 * 7), rows);
        Assert.Matches("Its statements on the payload took(?s:.*)payload insert.*payload update.*payload copy", page);
        var update = runs[1]
            .Statements.Single(statement =>
                statement.Text.StartsWith("UPDATE events_text SET", StringComparison.Ordinal)
            );
        Assert.Equal(update.MeanMs, VariantComparison.PayloadStatements[1].Value(runs[1]));
    }

    private async Task<RunResult> RunTrainAsync(string workload)
    {
        var uri = _postgres.UserUri;
        await WorkloadDatabase.InitAsync(workload, uri, ("events", "500"));
        RunOptions options = new()
        {
            Workload = workload,
            Uri = uri,
            Arguments = new Dictionary<string, string> { ["min_batch_size"] = "1", ["max_batch_size"] = "10" },
            Connections = 8,
            Iterations = 48,
            Seed = 1,
            Launcher = new InProcessLauncher(),
        };
        return await SampledRun.RunAsync(options, _postgres.AdminUri, null, TimeProvider.System, Cancellation);
    }

    /// <summary>Samples after the session's process has exited, which publishes its counters.</summary>
    private async Task MeasureAsync(params string[] statements)
    {
        var pid = await RunSessionAsync(statements);
        await Eventually.TrueAsync(() => !Directory.Exists($"/proc/{pid}"));
        await SampleAsync();
    }

    private async Task SampleAsync()
    {
        _time.Advance(2);
        Dictionary<string, double> values = [];
        await _source.ReadAsync(values, Cancellation);
        _charts = ChartBuilder.CreateDatabaseCharts(
            RunGroup.From([SampleRuns.Direct() with { Samples = [new(2, values)] }])
        );
    }

    private double[] Shown(string chartId) =>
        [.. _charts.Single(chart => chart.Id == chartId).Panels[0].Series.Select(series => series.Points[0][1]!.Value)];

    private async Task<int> RunSessionAsync(params string[] statements)
    {
        await using var connection = await ConnectAsync();
        foreach (var sql in statements)
            await connection.ExecuteAsync(sql);
        return connection.ProcessID;
    }

    private async Task<NpgsqlConnection> ConnectAsync()
    {
        NpgsqlConnection connection = new(
            $"Host=127.0.0.1;Port={_postgres.Port};Username={_postgres.User};Password={_postgres.UserPassword};"
                + $"Database={_postgres.Database};Pooling=false;Timeout=60;Command Timeout=120;Server Compatibility Mode=NoTypeLoading"
        );
        await connection.OpenAsync(Cancellation);
        return connection;
    }
}
