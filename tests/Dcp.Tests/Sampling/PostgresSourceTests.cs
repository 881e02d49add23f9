using Dcp.Workload.Results;
using Dcp.Workload.Sampling;

namespace Dcp.Tests.Sampling;

public sealed class PostgresSourceTests
{
    private readonly ManualTime _time = new();

    [Fact]
    public void Counters_become_rates_and_means()
    {
        PostgresCounters counters = new(_time);
        Dictionary<string, double> values = [];
        counters.Translate(CreateTotals(1), isIoTimed: true, isWalTimed: true, values);
        Assert.Empty(values);

        _time.Advance(2);
        counters.Translate(CreateTotals(2), isIoTimed: true, isWalTimed: true, values);

        Assert.Equal(500, values[MetricKeys.Transactions]);
        Assert.Equal(5, values[MetricKeys.NewSessions]);
        Assert.Equal(0.25, values[MetricKeys.BlockReadTime]);
        Assert.Equal(25, values[MetricKeys.BlockWrites]);
        Assert.Equal(10, values[MetricKeys.WalSyncs]);
        Assert.Equal(4, values[MetricKeys.WalSyncTime]);
    }

    [Theory]
    [InlineData(80, 50.0)]
    [InlineData(0, null)]
    public void Commit_time_follows_from_the_committing_sessions(double transactionRate, double? milliseconds)
    {
        Dictionary<string, double> values = new()
        {
            [MetricKeys.WaitingForCommit] = 4,
            [MetricKeys.Transactions] = transactionRate,
        };

        Assert.Equal(milliseconds, PostgresSource.EstimateCommitMs(values));
    }

    [Fact]
    public void An_unmeasured_time_is_missing_rather_than_zero()
    {
        PostgresCounters counters = new(_time);
        Dictionary<string, double> values = [];
        counters.Translate(CreateTotals(1), isIoTimed: false, isWalTimed: false, values);
        _time.Advance(1);
        counters.Translate(CreateTotals(2), isIoTimed: false, isWalTimed: false, values);

        Assert.False(values.ContainsKey(MetricKeys.BlockReadTime));
        Assert.False(values.ContainsKey(MetricKeys.WalSyncTime));
        Assert.Equal(20, values[MetricKeys.WalSyncs]);
    }

    [Fact]
    public void Statement_activity_is_the_increase_since_the_run_started()
    {
        PostgresStatements statements = new("app", _time);
        statements.AddText(1, "UPDATE  a\n SET b = $1");
        statements.AddText(2, "COMMIT");
        statements.AddText(3, "select queryid from pg_stat_statements(false)");
        Poll(0, (1, 100, 1000, 100), (2, 50, 10, 0));
        Poll(1, (1, 110, 1100, 110), (2, 50, 10, 0));
        var start = _time.GetUtcNow().AddMilliseconds(500);
        _time.Advance(1);
        statements.AddLockWaits(1, 3);
        var values = Poll(0, (1, 130, 1160, 150), (2, 60, 40, 0), (3, 5, 1, 5));

        Assert.Equal(30, values[MetricKeys.Queries]);
        Assert.Equal(3, values[MetricKeys.StatementMean], 6);
        Assert.Equal(
            [
                new StatementActivity("UPDATE a SET b = $1", 20, 60, 40, 3000),
                new StatementActivity("COMMIT", 10, 30, 0, 0),
            ],
            statements.GetActivitySince(start)
        );

        Dictionary<string, double> Poll(double seconds, params (long Id, long Calls, double Ms, long Rows)[] totals)
        {
            _time.Advance(seconds);
            Dictionary<string, double> metrics = [];
            statements.AddReading(
                totals.ToDictionary(row => row.Id, row => new PostgresStatements.Totals(row.Calls, row.Ms, row.Rows)),
                metrics
            );
            return metrics;
        }
    }

    private static Dictionary<string, double> CreateTotals(int step) =>
        new()
        {
            ["transactions"] = 1000 * step,
            ["sessions"] = 10 * step,
            ["deadlocks"] = 0,
            ["blks_read"] = 40 * step,
            ["blk_read_time"] = 10 * step,
            ["reads"] = 40 * step,
            ["writes"] = 50 * step,
            ["session_writes"] = step,
            ["syncs"] = 20 * step,
            ["sync_time"] = 80 * step,
        };
}
