using Dcp.Terminal;
using Dcp.Workload.Connections;
using Dcp.Workload.Results;
using Dcp.Workload.Running;
using Dcp.Workload.Running.Workers;
using Dcp.Workload.Statistics;
using Dcp.Workload.Workloads;
using Npgsql;

namespace Dcp.Tests.Workload;

public sealed class TransactionRunnerTests
{
    private static readonly RetryPolicy Policy = new()
    {
        MaxRetries = 3,
        InitialDelay = TimeSpan.FromMilliseconds(100),
        MaxDelay = TimeSpan.FromMilliseconds(300),
    };

    private readonly AutoAdvancingTime _time = new();
    private readonly WorkerStatistics _statistics = new(["pay"], TimeProvider.System);
    private int _attempts;

    [Theory]
    [InlineData("40001")]
    [InlineData("40P01")]
    public async Task A_retryable_transaction_is_retried_until_it_succeeds(string sqlState)
    {
        var outcome = await RunAsync(sqlState, failures: 2);
        var report = _statistics.Drain();

        Assert.Equal(TransactionOutcome.Succeeded, outcome);
        Assert.Equal(3, _attempts);
        Assert.Equal(2, report.Retries);
        Assert.Empty(report.Errors);
        Assert.Equal(1, LatencyHistogram.FromBase64(report.Latencies["pay"]).Count);
    }

    [Fact]
    public async Task A_transaction_s_latency_spans_all_attempts()
    {
        await RunAsync("40001", failures: 2);
        var latencyMs = LatencyHistogram.FromBase64(_statistics.Drain().Latencies["pay"]).MaxMs;

        var waitedMs = _time.Waits.Sum(w => w.TotalMilliseconds);
        Assert.InRange(latencyMs, waitedMs * 0.999, waitedMs * 1.001);
    }

    [Fact]
    public async Task The_backoff_doubles_up_to_a_limit_with_jitter()
    {
        await RunAsync("40001", failures: 3);

        Assert.Collection(
            _time.Waits,
            w => Assert.InRange(w.TotalMilliseconds, 50, 100),
            w => Assert.InRange(w.TotalMilliseconds, 100, 200),
            w => Assert.InRange(w.TotalMilliseconds, 150, 300)
        );
    }

    [Fact]
    public async Task After_the_last_retry_the_error_is_counted()
    {
        var outcome = await RunAsync("40001", failures: 100);
        var report = _statistics.Drain();

        Assert.NotEqual(TransactionOutcome.Succeeded, outcome);
        Assert.Equal(4, _attempts);
        Assert.Equal(3, report.Retries);
        Assert.Equal([new ErrorCount("pay", "40001", 1, "no")], report.Errors);
        Assert.Empty(report.Latencies);
    }

    [Theory]
    [InlineData(0, 1)]
    [InlineData(2, 3)]
    [InlineData(9, 4)]
    public async Task A_transaction_can_lower_the_runner_s_retry_limit(int maxRetries, int expectedAttempts)
    {
        await RunAsync(
            attempt => attempt <= 100 ? throw CreateError("40001") : Task.CompletedTask,
            maxRetries: maxRetries
        );

        Assert.Equal(expectedAttempts, _attempts);
    }

    [Theory]
    [InlineData("40003")]
    [InlineData("57014")]
    [InlineData("23505")]
    public async Task Other_errors_are_not_retried(string sqlState)
    {
        await RunAsync(sqlState, failures: 1);
        var report = _statistics.Drain();

        Assert.Equal(1, _attempts);
        Assert.Equal(0, report.Retries);
        Assert.Equal([new ErrorCount("pay", sqlState, 1, "no")], report.Errors);
    }

    [Fact]
    public async Task A_FATAL_serialization_error_is_not_retried_on_its_connection()
    {
        var outcome = await RunAsync(_ => throw new PostgresException("conflict", "FATAL", "FATAL", "40001"));

        Assert.Equal(TransactionOutcome.ConnectionLost, outcome);
        Assert.Equal(1, _attempts);
    }

    [Fact]
    public async Task A_lost_connection_is_an_outcome_of_its_own()
    {
        var outcome = await RunAsync(_ => throw new NpgsqlException("oh", new IOException("reset by peer")));

        Assert.Equal(TransactionOutcome.ConnectionLost, outcome);
        Assert.Equal([new ErrorCount("pay", "-----", 1, "reset by peer")], _statistics.Drain().Errors);
    }

    [Theory]
    [InlineData("42P01", "dcp workload init flights")]
    [InlineData("42501", "SQLSTATE 42501")]
    [InlineData("42P05", "--no-prepare")]
    [InlineData("26000", "--no-prepare")]
    public async Task A_setup_error_that_affects_all_clients_ends_the_run(string sqlState, string hint)
    {
        var exception = await Assert.ThrowsAsync<ExternalFailureException>(() => RunAsync(sqlState, failures: 1));

        Assert.StartsWith("pay: no ", exception.Message, StringComparison.Ordinal);
        Assert.Contains(hint, exception.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_step_that_is_skipped_is_counted_apart_and_has_no_latency()
    {
        Assert.Equal(TransactionOutcome.Succeeded, await RunAsync((Func<int, Task>?)null));
        var report = _statistics.Drain();

        Assert.Empty(report.Latencies);
        Assert.Equal(1, report.Skipped["pay"]);
        Assert.Empty(_statistics.Drain().Skipped);
    }

    [Fact]
    public async Task A_transaction_s_latency_includes_its_cycle_s_schedule_lag()
    {
        await RunAsync(_ => Task.CompletedTask, lag: TimeSpan.FromSeconds(3));

        Assert.InRange(LatencyHistogram.FromBase64(_statistics.Drain().Latencies["pay"]).MaxMs, 3000, 3010);
    }

    [Fact]
    public async Task A_run_that_ends_does_not_wait_for_the_next_attempt()
    {
        using CancellationTokenSource stop = new();
        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() =>
            RunAsync(_ => throw CreateError("40001"), stop: stop.Token)
        );
    }

    [Fact]
    public async Task Nothing_is_counted_in_the_warm_up()
    {
        Assert.Equal(
            TransactionOutcome.Succeeded,
            await RunAsync(a => a == 1 ? throw CreateError("40001") : Task.CompletedTask, isMeasured: false)
        );
        await RunAsync(_ => throw CreateError("23505"), isMeasured: false);
        var report = _statistics.Drain();

        Assert.Empty(report.Latencies);
        Assert.Empty(report.Errors);
        Assert.Equal(0, report.Retries);
    }

    private Task<TransactionOutcome> RunAsync(string sqlState, int failures) =>
        RunAsync(attempt => attempt <= failures ? throw CreateError(sqlState) : Task.CompletedTask);

    private async Task<TransactionOutcome> RunAsync(
        Func<int, Task>? attempt,
        int? maxRetries = null,
        bool isMeasured = true,
        TimeSpan lag = default,
        CancellationToken stop = default
    )
    {
        TransactionRunner runner = new(Policy, _statistics, autocommit: true, "flights", new Random(1), _time);
        await using WorkloadConnection connection = new(new NpgsqlConnection(), preparesStatements: false);
        return await runner.RunAsync(
            new WorkloadTransaction(
                "pay",
                attempt is null ? null : (_, _) => attempt(++_attempts),
                MaxRetries: maxRetries
            ),
            connection,
            isMeasured,
            lag,
            stop
        );
    }

    private static PostgresException CreateError(string sqlState) => new("no", "ERROR", "ERROR", sqlState);
}
