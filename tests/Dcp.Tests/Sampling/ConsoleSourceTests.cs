using Dcp.Terminal;
using Dcp.Workload.Results;
using Dcp.Workload.Sampling;

namespace Dcp.Tests.Sampling;

public sealed class ConsoleSourceTests
{
    private readonly ManualTime _time = new();
    private readonly ConsoleSource _source;

    public ConsoleSourceTests() =>
        _source = new(PostgresUri.ParseConsole("postgresql://admin@127.0.0.1:1"), null, _time);

    [Fact]
    public void Pools_are_added_up_without_the_consoles_own()
    {
        Dictionary<string, double> values = [];

        _source.ReadPools(
            [PoolRow("app", 3, 7, 1, 250_000), PoolRow("other", 1, 2, 0, 90_000), PoolRow("pgbouncer", 1, 0, 0, 0)],
            values
        );

        Assert.Equal(4, values[MetricTable.PoolerClientsActive]);
        Assert.Equal(9, values[MetricTable.PoolerClientsWaiting]);
        Assert.Equal(1250, values[MetricTable.PoolerMaxWait]);
    }

    [Fact]
    public void The_wait_is_the_increase_of_the_counters_since_a_given_time()
    {
        Assert.Null(_source.GetWaitSince(_time.GetUtcNow()));
        Read(1, 4, 900);
        var start = _time.GetUtcNow();
        Read(5_000_000, 10, 800);
        Read(6_500_000, 40, 300);

        Assert.Equal(new PoolWait(1500, 30, 800), _source.GetWaitSince(start));
        Assert.Equal(new PoolWait(6_499.999, 36, 900), _source.GetWaitSince(start - TimeSpan.FromSeconds(1)));

        void Read(long wait, long assignments, int longestMs)
        {
            _source.ReadPools([PoolRow("app", 0, 1, 0, 1000 * longestMs)], new Dictionary<string, double>());
            _source.ReadStatistics([StatsRow("app", wait, assignments), StatsRow("pgbouncer", 9, 9)]);
            _time.Advance(1);
        }
    }

    [Fact]
    public void A_counter_reset_by_a_pooler_restart_does_not_reduce_the_wait()
    {
        var start = _time.GetUtcNow();
        foreach (var wait in new[] { 7000, 9000, 500 })
        {
            _source.ReadStatistics([StatsRow("app", wait, wait / 100)]);
            _time.Advance(1);
        }

        Assert.Equal(new PoolWait(2.5, 25, 0), _source.GetWaitSince(start));
    }

    [Fact]
    public void The_rows_of_other_databases_are_skipped()
    {
        ConsoleSource source = new(PostgresUri.ParseConsole("postgresql://admin@127.0.0.1:1"), "app", _time);
        var start = _time.GetUtcNow();
        foreach (var wait in new[] { 0, 1000 })
        {
            source.ReadStatistics([StatsRow("app", wait, wait), StatsRow("other", 5 * wait, wait)]);
            _time.Advance(1);
        }

        Assert.Equal(new PoolWait(1, 1000, 0), source.GetWaitSince(start));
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

        Assert.Equal(7, _source.GetWaitSince(start)!.Assignments);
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

    private static Dictionary<string, string> StatsRow(string database, long wait, long assignments) =>
        new()
        {
            ["database"] = database,
            ["total_wait_time"] = $"{wait}",
            ["total_server_assignment_count"] = $"{assignments}",
            ["total_xact_count"] = "1",
        };
}
