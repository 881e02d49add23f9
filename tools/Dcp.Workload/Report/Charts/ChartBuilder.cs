using Dcp.Workload.Output;
using Dcp.Workload.Results;
using Dcp.Workload.Sampling;

namespace Dcp.Workload.Report.Charts;

/// <summary>Selects a group's charts and fills them with data.</summary>
internal static class ChartBuilder
{
    // Older result files record a skipped transaction as taking a few microseconds. No database responds that fast, and
    // such values would stretch the axis by orders of magnitude.
    private const double SkippedThresholdMs = 0.01;

    /// <summary>These lines alone do not make a chart of the database.</summary>
    private static readonly string[] NonDatabaseMetrics =
    [
        MetricKeys.GeneratorCpu,
        MetricKeys.PoolerCpu,
        MetricKeys.PoolerMemory,
    ];

    private static readonly (string Name, Func<OperationResult, double> Value)[] Percentiles =
    [
        ("p50", item => item.P50Ms),
        ("p90", item => item.P90Ms),
        ("p95", item => item.P95Ms),
        ("p99", item => item.P99Ms),
        ("max", item => item.MaxMs),
    ];

    public static ChartVariant Waits { get; } =
        new(
            "pg_stat_activity by wait_event_type: none (running or waiting for a CPU), IO, LWLock, Lock, other",
            "",
            new ChartLine(MetricKeys.WaitsNone, "CPU", "w4"),
            new ChartLine(MetricKeys.WaitsIo, "disk", "w1"),
            new ChartLine(MetricKeys.WaitsLwLock, "internal locks", "w2"),
            new ChartLine(MetricKeys.WaitsLock, "data locks", "w3"),
            new ChartLine(MetricKeys.WaitsOther, "other", "rest")
        )
        {
            Stacked = true,
        };

    /// <summary>Charts of the clients' throughput and latencies in each second.</summary>
    public static IReadOnlyList<Chart> CreateClientCharts(RunGroup group)
    {
        List<Chart> charts =
        [
            CreateThroughputChart(group),
            CreateLatencyChart(group, RunGroup.WholeCycleName, "Cycle latency"),
        ];
        if (FindBusiestOperation(group) is { } operation)
            charts.Add(CreateLatencyChart(group, operation, $"Latency of {operation}"));
        ChartVariant poolVariant = new(
            "from SHOW POOLS on the pooler's admin console",
            "",
            new ChartLine(MetricKeys.PoolerClientsActive, "active or idle", "strong"),
            new ChartLine(MetricKeys.PoolerClientsWaiting, "waiting for a connection", "middle")
        );
        charts.Add(CreateSampledChart(group, "pool", "Pooler clients", poolVariant));
        return [.. charts.Where(HasData)];
    }

    /// <summary>
    /// The eighteen database charts, each with data or with the reason why it has none, and a chart of PostgreSQL's
    /// wait events.
    /// </summary>
    public static IReadOnlyList<Chart> CreateDatabaseCharts(RunGroup group)
    {
        List<Chart> charts = [.. DatabaseCharts.All.Select(chart => CreateDatabaseCharts(group, chart))];
        var chart = CreateSampledChart(group, "waits", "Wait events of active sessions", Waits);
        if (HasData(chart))
            charts.Add(chart);
        return charts;
    }

    /// <summary>A panel for each operation, with a line for each target.</summary>
    public static Chart CreatePercentileChart(RunGroup group)
    {
        Panel[] panels =
        [
            .. from operation in @group.Baseline.Operations
            where operation.Count > 0 && operation.MaxMs > 0
            orderby operation.Id == RunGroup.WholeCycleName ? 0 : 1
            let series = @group.Targets.Select(target => CreateSeries(target, operation.Id)).OfType<Series>().ToArray()
            select new Panel(
                RunGroup.GetDisplayName(operation.Id),
                "",
                $"latency of {operation.Id} by percentile",
                series
            ),
        ];
        return new Chart(
            "percentiles",
            "Latency by percentile",
            ChartKind.Percentiles,
            group.HasRounds ? "logarithmic axis; geometric mean across rounds" : "logarithmic axis",
            "ms",
            false,
            panels,
            [.. Percentiles.Select(item => item.Name)]
        );

        static Series? CreateSeries(TargetRuns target, string id) =>
            target.Operations.FirstOrDefault(item => item.Id == id) is not { } operation
                ? null
                : new Series(
                    target.Label,
                    target.CssClass,
                    [
                        .. Percentiles.Select(
                            (item, index) =>
                                new double?[]
                                {
                                    index,
                                    item.Value(operation) >= SkippedThresholdMs
                                        ? PanelBuilder.Round(item.Value(operation))
                                        : null,
                                }
                        ),
                    ]
                );
    }

    /// <summary>The breakdown of the mean cycle time; null without cycles, or if a bar is mostly "other".</summary>
    public static Chart? CreateCycleBreakdownChart(RunGroup group)
    {
        (TargetRuns Target, CycleBreakdown Parts)[] breakdowns =
        [
            .. from target in @group.Targets
            let timeParts = CycleBreakdown.From(target.MedianRun)
            where timeParts is not null
            select (target, timeParts),
        ];
        if (breakdowns.Length == 0 || breakdowns.Any(item => item.Parts.IsMostlyOther))
            return null;
        (string Name, string Tone, Func<CycleBreakdown, double?> Value)[] parts =
        [
            ("think time", "rest", item => item.Pause),
            ("pool wait", "t1", item => item.PoolWait),
            ("execution", "t0", item => item.Execution),
            ("commit", "t0-3", item => item.Commit),
            ("other", "quiet", item => item.Rest),
        ];
        Series[] series =
        [
            .. from part in parts
            let points = breakdowns
                .Select(
                    (item, index) =>
                        new double?[] { index, part.Value(item.Parts) is { } ms ? PanelBuilder.Round(ms) : null }
                )
                .ToArray()
            where points.Any(point => point[1] > 0)
            select new Series(part.Name, part.Tone, points),
        ];
        return new Chart(
            "time",
            "Mean cycle time",
            ChartKind.StackedBars,
            breakdowns.Any(item => item.Parts.IsCapped)
                ? "an estimate, because the measured parts exceeded a cycle"
                : "the parts of an average cycle",
            "ms",
            true,
            [new Panel("", "", "breakdown of the mean cycle time; the values are in the table", series)],
            [.. breakdowns.Select(item => item.Target.Label)]
        );
    }

    private static Chart CreateDatabaseCharts(RunGroup group, DatabaseChart chart)
    {
        ChartVariant[] variants = group.IsCockroach ? [chart.CockroachVariant] : [.. chart.PostgresVariants];
        var variant = variants.FirstOrDefault(item =>
            item.Lines.Where(line => !NonDatabaseMetrics.Contains(line.Metric))
                .Any(line => group.Targets.Any(target => PanelBuilder.HasMetric(target.MedianRun, line.Metric)))
        );
        if (variant is null && HadNoActivity(group, chart))
            return CreateSampledChart(group, chart.Id, chart.Title, variants[0], hadNoActivity: true);
        if (variant is not null)
            return CreateSampledChart(group, chart.Id, chart.Title, variant);
        var reason =
            variants.Length == 0 ? $"not available on PostgreSQL: {chart.Prerequisite}"
            : group.IsCockroach ? $"not in the node's metrics: {chart.CockroachVariant.SourceNote}"
            : $"no data: {chart.Prerequisite}";
        return new Chart(chart.Id, chart.Title, ChartKind.TimeSeries, "", "", false, [], Missing: reason);
    }

    /// <summary>
    /// True if the required setting was enabled, so that missing data means that there was no activity.
    /// </summary>
    private static bool HadNoActivity(RunGroup group, DatabaseChart chart) =>
        !group.IsCockroach
        && chart.Prerequisite.StartsWith("needs track_", StringComparison.Ordinal)
        && group.Targets.All(target =>
            target
                .MedianRun.Options.GetValueOrDefault("server", "")
                .Split(", ")
                .Contains(chart.Prerequisite["needs ".Length..])
        );

    /// <summary>
    /// Shows zeros for a run that lacks a metric that another run has, because that means no activity.
    /// </summary>
    private static Chart CreateSampledChart(
        RunGroup group,
        string id,
        string title,
        ChartVariant variant,
        bool hadNoActivity = false
    )
    {
        var isMeasured =
            hadNoActivity
            || variant.Lines.Any(line =>
                group.Targets.Any(target => PanelBuilder.HasMetric(target.MedianRun, line.Metric))
            );
        return new(
            id,
            variant.Title ?? title,
            ChartKind.TimeSeries,
            variant.SourceNote,
            variant.Unit,
            variant.Stacked,
            [.. group.Targets.Select(target => PanelBuilder.FromSamples(target, variant.Lines, isMeasured))]
        );
    }

    private static bool HasData(Chart chart) => chart.Panels.Any(panel => panel.Series.Count > 0);

    private static Chart CreateThroughputChart(RunGroup group)
    {
        return new Chart(
            "cycles",
            "Cycles per second",
            ChartKind.TimeSeries,
            "counted on completion, without the cycles that began in a warm-up",
            "/s",
            false,
            [.. group.Targets.Select(CreatePanel)]
        );

        static Panel CreatePanel(TargetRuns target)
        {
            var counts = target
                .MedianRun.Timeline.Where(point => point.Operation == RunGroup.WholeCycleName)
                .ToDictionary(point => point.Second, point => point.Count);
            if (counts.Count == 0)
                return PanelBuilder.Create(target, "", []);

            // A second without a completed cycle is a zero, not a gap. The last second is usually incomplete and would
            // look like a drop.
            var end = Math.Max(1, Math.Min(counts.Keys.Max() + 1, (int)RunMetrics.DurationSeconds(target.MedianRun)));
            List<double?[]> points =
            [
                .. from second in Enumerable.Range(0, end)
                select new double?[] { second, counts.GetValueOrDefault(second) },
            ];
            var summary =
                $"mean {Numbers.Compact(points.Average(point => point[1]!.Value))}, "
                + $"max {Numbers.Whole(points.Max(point => point[1]!.Value))}";
            return PanelBuilder.Create(target, summary, [new Series("cycles", "strong", points)]);
        }
    }

    private static Chart CreateLatencyChart(RunGroup group, string operation, string title)
    {
        var id = operation == RunGroup.WholeCycleName ? "cycle" : "operation";
        return new Chart(
            $"latency-{id}",
            title,
            ChartKind.TimeSeries,
            "by the second in which they completed",
            "ms",
            false,
            [.. group.Targets.Select(CreatePanel)]
        );

        Panel CreatePanel(TargetRuns target)
        {
            TimelinePoint[] points =
            [
                .. from point in target.MedianRun.Timeline
                where point.Operation == operation && point.Count > 0
                orderby point.Second
                select point,
            ];
            return points.Length == 0 || TargetRuns.FindOperation(target.MedianRun, operation) is not { } total
                ? PanelBuilder.Create(target, "", [])
                : PanelBuilder.Create(
                    target,
                    $"whole run: p50 {Numbers.Compact(total.P50Ms)}, p95 {Numbers.Compact(total.P95Ms)}, "
                        + $"p99 {Numbers.Compact(total.P99Ms)}",
                    [
                        new Series("p50", "strong", SelectPoints(point => point.P50Ms)),
                        new Series("p95", "middle", SelectPoints(point => point.P95Ms)),
                        new Series("p99", "faint", SelectPoints(point => point.P99Ms)),
                    ]
                );

            List<double?[]> SelectPoints(Func<TimelinePoint, double> value) =>
                [.. points.Select(point => new double?[] { point.Second, PanelBuilder.Round(value(point)) })];
        }
    }

    /// <summary>The operation on which the clients spent most time.</summary>
    private static string? FindBusiestOperation(RunGroup group) =>
        group
            .Baseline.Operations.Where(operation => operation.Id != RunGroup.WholeCycleName && operation.Count > 0)
            .MaxBy(operation => operation.Count * operation.MeanMs)
            ?.Id;
}
