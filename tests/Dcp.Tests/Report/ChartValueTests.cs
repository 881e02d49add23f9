using Dcp.Tests.Sampling;
using Dcp.Workload.Connections;
using Dcp.Workload.Report;
using Dcp.Workload.Report.Charts;
using Dcp.Workload.Results;
using Dcp.Workload.Running;
using Dcp.Workload.Running.Workers;
using Dcp.Workload.Sampling;

namespace Dcp.Tests.Report;

/// <summary>Charts of runs whose true values are known. The system tests do the same with a real database.</summary>
public sealed class ChartValueTests
{
    private readonly ManualTime _time = new();

    [Theory]
    [InlineData(1, false)]
    [InlineData(30, false)]
    [InlineData(30, true)]
    public void Every_sampled_chart_weighs_time_and_connects_its_points(int step, bool isCockroach)
    {
        var run = isCockroach ? SampleRuns.Cockroach(SampleRuns.Direct()) : SampleRuns.Direct();
        int[] seconds = [.. Enumerable.Range(1, 101).Where(second => second % step == 0 || second > 90)];
        HashSet<string> chartIds = [];
        foreach (var metric in MetricKeys.Units.Keys)
        {
            // 1,000 for 90 s and 100 for 10 s. The last sample comes after the run.
            MetricSample[] samples = [.. seconds.Select(second => Sample(second, (metric, second <= 90 ? 1000 : 100)))];
            foreach (var chart in Draw(run with { Samples = samples, Statements = [], Timeline = [] }))
            {
                if (chart.Panels is not [{ Series: [var series] } panel])
                    continue;
                chartIds.Add(chart.Id);
                Assert.Equal("mean 910, max 1,000", panel.Summary);
                Assert.Equal(samples[..^1].Select(sample => (double?)sample.Values[metric]), Values(series));
            }
        }

        Assert.Equal(20, chartIds.Count);
    }

    [Fact]
    public void A_mean_latency_weighs_its_events()
    {
        // In 10 s each: 900 events of 1 ms, none, and 100 of 11 ms.
        PostgresCounters counters = new(_time);
        List<MetricSample> samples = [];
        foreach (var (count, ms) in new[] { (0, 0), (900, 900), (900, 900), (1000, 2000) })
        {
            Dictionary<string, double> values = [];
            Dictionary<string, double> totals = new()
            {
                ["syncs"] = count,
                ["sync_time"] = ms,
                ["reads"] = count,
                ["blks_read"] = count,
                ["blk_read_time"] = 2 * ms,
            };
            counters.Translate(totals, isIoTimed: true, isWalTimed: true, values);
            samples.Add(new(10 * samples.Count, values));
            _time.Advance(10);
        }

        var run = SampleRuns.Direct() with { Samples = samples };

        Assert.Equal("mean 2.0, max 11.0", Draw(run, "wal-sync").Summary);
        Assert.Equal("mean 4.0, max 22.0", Draw(run, "kv-latency").Summary);
    }

    [Fact]
    public void Late_reports_change_neither_the_client_charts_nor_the_end()
    {
        var run = RunAtFixedRate();

        Assert.Equal(8, RunMetrics.DurationSeconds(run));
        Assert.Equal([10, 10, 10, 0, 0, 10, 10, 10], Values(Draw(run, "cycles").Series[0]));
        Assert.Equal("mean 7.5, max 10", Draw(run, "cycles").Summary);
        Assert.Equal([1, 1, 1, 1, 1, 2], Values(Draw(run, "latency-cycle").Series[0]));
        Assert.Equal("whole run: p50 1.0, p95 2.0, p99 2.0", Draw(run, "latency-cycle").Summary);
        Assert.All(Values(Draw(run, "latency-operation").Series[2]), ms => Assert.Equal(0.5, ms));
        var group = RunGroup.From([run]);
        Assert.Equal([1, 2, 2, 2, 2], Values(ChartBuilder.CreatePercentileChart(group).Panels[0].Series[0]));
        Assert.Equal([1, 2, 2, 2, 2], Values(CurveCharts.CreateRateChart(group).Panels[0].Series[0]));
    }

    [Fact]
    public void A_caption_describes_the_points_of_its_chart()
    {
        // Most cycles of the last second end after the run, and the statements' totals include those between samples.
        var run = SampleRuns.Direct();
        run = run with
        {
            EndTime = run.StartTime.AddSeconds(3.5),
            Timeline =
            [
                .. ((int[])[100, 400, 1000, 1024]).Select(
                    (count, second) => new TimelinePoint(second, "__cycle__", count, 1, 1, 1, 1)
                ),
            ],
            Samples = [Sample(1, (MetricKeys.StatementMean, 2)), Sample(2, (MetricKeys.StatementMean, 4))],
        };

        Assert.Equal([100, 400, 1000], Values(Draw(run, "cycles").Series[0]));
        Assert.Equal("mean 500, max 1,000", Draw(run, "cycles").Summary);
        Assert.Equal("mean 3.0, max 4.0", Draw(run, "service").Summary);
    }

    [Fact]
    public void A_page_has_one_timer_delay_and_no_range_with_equal_ends()
    {
        var runs = SampleRuns
            .Rounds("direct", 1, 1.00001, 1.00002)
            .Zip([10, 20, 160], (run, ms) => run with { Late = run.Connect with { P95Ms = ms } });

        var page = ReportBuilder.Build([.. runs]).Split("<footer>")[0];

        Assert.Contains("(31.7 ms without a pooler at the 95th", page, StringComparison.Ordinal);
        Assert.Contains("p95</th><td>31.7 ms<", page, StringComparison.Ordinal);
        Assert.DoesNotMatch(@">([0-9][^<>–]*)–\1<", page);
    }

    [Fact]
    public void The_failover_s_timeline_shows_the_outage_where_it_was()
    {
        var page = ReportBuilder.Build([
            RunAtFixedRate() with
            {
                Failover = new("ha1", 3, new(60, 0, 0, 0, 2000, 2000), 5),
            },
        ]);

        Assert.Contains("[2.5,10],[3.5,0],[4.5,0],[5.5,10]", page, StringComparison.Ordinal);
        Assert.Contains("[2.5,0],[3.5,10],[4.5,10],[5.5,0]", page, StringComparison.Ordinal);
    }

    [Fact]
    public void The_curve_shows_each_step_s_throughput_and_tail()
    {
        var step = RunAtFixedRate();
        var slower = step with { Connections = 2, StartTime = step.EndTime, EndTime = step.EndTime.AddSeconds(20) };
        var group = RunGroup.CreateAll([LevelMerger.Merge([step, slower], [1, 2], null)])[0];

        var panels = CurveCharts.CreateClientsChart(group, ThroughputCurve.From(group)!).Panels;

        Assert.Equal([7.5, 3, 2, 2], panels.SelectMany(panel => Values(panel.Series[0])));
    }

    [Fact]
    public void The_answer_s_charts_add_up_and_ignore_an_older_file_s_commit_time()
    {
        // 8,192 commits of 50 ms in 100 s keep 4.096 sessions waiting.
        var run = SampleRuns.Direct() with
        {
            Operations = [SampleRuns.CreateOperation("__cycle__", 200), SampleRuns.CreateOperation("status", 100)],
            Statements = [new("UPDATE t", 8192, 8192 * 10, 8192)],
            PoolWait = new(8192 * 35, 8192, 0),
            Samples =
            [
                Sample(
                    100,
                    (MetricKeys.WaitingForCommit, 4.096),
                    (MetricKeys.CommitMean, 0.002),
                    (MetricKeys.StatementMean, 10),
                    (MetricKeys.WaitsIo, 4),
                    (MetricKeys.WaitsLock, 1)
                ),
            ],
        };

        var group = RunGroup.From([run]);
        var series = AnswerCharts
            .CreateDatabaseCharts(group)
            .Append(ChartBuilder.CreateCycleBreakdownChart(group)!)
            .SelectMany(chart => chart.Panels[0].Series);

        Assert.Equal(
            "direct 10, disk 4, data locks 1, think time 100, pool wait 35, execution 10, commit 50, other 5",
            string.Join(", ", series.Select(item => $"{item.Name} {item.Points[0][1]}"))
        );
        Assert.Equal("mean 4.1, max 4.1", Draw(run, "commit-latency").Summary);
    }

    /// <summary>Ten cycles a second for 8 s, which fail from 3 to 5 s. The first report is a minute late.</summary>
    private RunResult RunAtFixedRate()
    {
        var start = _time.GetUtcNow();
        WorkerStatistics statistics = new(["write"], _time);
        statistics.Begin(start);
        for (var cycle = 0; cycle < 80; cycle++, _time.Advance(0.1))
        {
            if (cycle is >= 30 and < 50)
            {
                statistics.RecordError("write", new(DatabaseError.NoSqlState, "reset"));
                continue;
            }

            statistics.Record("write", TimeSpan.FromMilliseconds(0.5));
            statistics.Record("__cycle__", TimeSpan.FromMilliseconds(cycle < 70 ? 1 : 2));
        }

        _time.Advance(60);
        var reports = statistics.DrainAll();
        reports[^1] = reports[^1] with { Final = true, End = start.AddSeconds(8) };
        RunAggregate aggregate = new(
            RunPlan.Create(new() { Workload = "ledger", Uri = "postgresql://app:secret@db.test/app" }),
            start
        );
        foreach (var report in reports)
            aggregate.Add(0, report);
        return aggregate.ToResult(_time.GetUtcNow(), "PostgreSQL 15", null);
    }

    private static MetricSample Sample(double second, params (string Metric, double Value)[] values) =>
        new(second, values.ToDictionary());

    private static IEnumerable<double?> Values(Series series) => series.Points.Select(point => point[1]);

    private static Panel Draw(RunResult run, string id) => Draw(run).Single(chart => chart.Id == id).Panels[0];

    private static Chart[] Draw(RunResult run) =>
        [
            .. ChartBuilder.CreateClientCharts(RunGroup.From([run])),
            .. ChartBuilder.CreateDatabaseCharts(RunGroup.From([run])),
        ];
}
