using Dcp.Workload;
using Dcp.Workload.Results;
using Dcp.Workload.Sampling;

namespace Dcp.Tests.Sampling;

public sealed class AdminConsoleSourceTests
{
    private readonly ManualTime _time = new();
    private readonly AdminConsoleSource _source;

    public AdminConsoleSourceTests() =>
        _source = new(PostgresUri.ParseConsole("postgresql://admin@127.0.0.1:1"), null, _time);

    [Fact]
    public void Pools_are_summed_except_for_the_admin_console_s()
    {
        Dictionary<string, double> values = [];

        _source.ReadPools(
            [PoolRow("app", 3, 7, 1, 250_000), PoolRow("other", 1, 2, 0, 90_000), PoolRow("pgbouncer", 1, 0, 0, 0)],
            values
        );

        Assert.Equal(4, values[MetricKeys.PoolerClientsActive]);
        Assert.Equal(9, values[MetricKeys.PoolerClientsWaiting]);
        Assert.Equal(1250, values[MetricKeys.PoolerMaxWait]);
    }

    [Fact]
    public void The_wait_is_the_increase_of_the_counters_since_a_given_time()
    {
        Assert.Null(_source.GetPoolWaitSince(_time.GetUtcNow()));
        RecordPoll(1, 4, 900);
        var start = _time.GetUtcNow();
        RecordPoll(5_000_000, 10, 800);
        RecordPoll(6_500_000, 40, 300);

        Assert.Equal(new PoolWait(1500, 30, 800), _source.GetPoolWaitSince(start));
        Assert.Equal(new PoolWait(6_499.999, 36, 900), _source.GetPoolWaitSince(start - TimeSpan.FromSeconds(1)));

        void RecordPoll(long waitMicroseconds, long assignments, int longestMs)
        {
            _source.ReadPools([PoolRow("app", 0, 1, 0, 1000 * longestMs)], new Dictionary<string, double>());
            _source.ReadStatistics([StatsRow("app", waitMicroseconds, assignments), StatsRow("pgbouncer", 9, 9)]);
            _time.Advance(1);
        }
    }

    [Fact]
    public void A_counter_reset_by_a_pooler_restart_does_not_reduce_the_wait()
    {
        var start = _time.GetUtcNow();
        foreach (var waitMicroseconds in new[] { 7000, 9000, 500 })
        {
            _source.ReadStatistics([StatsRow("app", waitMicroseconds, waitMicroseconds / 100)]);
            _time.Advance(1);
        }

        Assert.Equal(new PoolWait(2.5, 25, 0), _source.GetPoolWaitSince(start));
    }

    [Fact]
    public void The_rows_of_other_databases_are_skipped()
    {
        AdminConsoleSource source = new(PostgresUri.ParseConsole("postgresql://admin@127.0.0.1:1"), "app", _time);
        var start = _time.GetUtcNow();
        foreach (var waitMicroseconds in new[] { 0, 1000 })
        {
            source.ReadStatistics([
                StatsRow("app", waitMicroseconds, waitMicroseconds),
                StatsRow("other", 5 * waitMicroseconds, waitMicroseconds),
            ]);
            _time.Advance(1);
        }

        Assert.Equal(new PoolWait(1, 1000, 0), source.GetPoolWaitSince(start));
    }

    [Fact]
    public void An_older_console_counts_transactions_instead_of_assignments()
    {
        Dictionary<string, string> before = new()
        {
            ["database"] = "app",
            ["total_wait_time"] = "0",
            ["total_xact_count"] = "5",
        };
        Dictionary<string, string> after = new(before) { ["total_xact_count"] = "12" };

        var start = _time.GetUtcNow();
        _source.ReadStatistics([before]);
        _time.Advance(1);
        _source.ReadStatistics([after]);

        Assert.Equal(7, _source.GetPoolWaitSince(start)!.Assignments);
    }

    private static Dictionary<string, string> PoolRow(
        string database,
        int active,
        int waiting,
        int maxWait,
        int maxWaitMicroseconds
    ) =>
        new()
        {
            ["database"] = database,
            ["cl_active"] = $"{active}",
            ["cl_waiting"] = $"{waiting}",
            ["sv_active"] = $"{active}",
            ["sv_idle"] = "0",
            ["maxwait"] = $"{maxWait}",
            ["maxwait_us"] = $"{maxWaitMicroseconds}",
        };

    private static Dictionary<string, string> StatsRow(string database, long waitMicroseconds, long assignments) =>
        new()
        {
            ["database"] = database,
            ["total_wait_time"] = $"{waitMicroseconds}",
            ["total_server_assignment_count"] = $"{assignments}",
            ["total_xact_count"] = "1",
        };
}
