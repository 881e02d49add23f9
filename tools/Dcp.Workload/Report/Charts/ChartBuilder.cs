using Dcp.Workload.Results;
using Dcp.Workload.Sampling;

namespace Dcp.Workload.Report.Charts;

/// <summary>Selects a group's charts and fills them with data.</summary>
internal static class ChartBuilder
{
    // Older result files record a skipped transaction as taking a few microseconds. No database responds that fast, and
    // such values would stretch the axis by orders of magnitude.
    private const double LeftOutMs = 0.01;

    private static readonly (string Name, Func<OperationResult, double> Value)[] Percentiles =
    [
        ("p50", one => one.P50Ms),
        ("p90", one => one.P90Ms),
        ("p95", one => one.P95Ms),
        ("p99", one => one.P99Ms),
        ("max", one => one.MaxMs),
    ];

    /// <summary>Charts of the clients' throughput and latencies in each second.</summary>
    public static IReadOnlyList<Chart> OfClients(RunGroup group)
    {
        List<Chart> charts = [Counts(group), Latencies(group, RunGroup.CycleId, "Cycle latency")];
        if (BusiestOperation(group) is { } operation)
            charts.Add(Latencies(group, operation, $"Latency of {operation}"));
        ChartForm pool = new(
            "from SHOW POOLS on the pooler's admin console",
            "",
            new ChartLine(MetricTable.PoolerClientsActive, "active or idle", "strong"),
            new ChartLine(MetricTable.PoolerClientsWaiting, "waiting for a connection", "middle")
        );
        charts.Add(Sampled(group, "pool", "Pooler clients", pool));
        return [.. charts.Where(HasFigures)];
    }

    /// <summary>
    /// The eighteen database charts, each with data or with the reason why it has none, and a chart of PostgreSQL's
    /// wait events.
    /// </summary>
    public static IReadOnlyList<Chart> OfDatabase(RunGroup group)
    {
        List<Chart> charts = [.. DatabaseCharts.All.Select(chart => OfDatabase(group, chart))];
        ChartForm waits = new(
            "pg_stat_activity by wait_event_type: none (running or waiting for a CPU), IO, LWLock, Lock, other",
            "",
            new ChartLine(MetricTable.WaitsNone, "no wait event", "strong"),
            new ChartLine(MetricTable.WaitsIo, "I/O", "w1"),
            new ChartLine(MetricTable.WaitsLwLock, "LWLock", "w2"),
            new ChartLine(MetricTable.WaitsLock, "lock", "w3"),
            new ChartLine(MetricTable.WaitsOther, "other", "rest")
        )
        {
            Stacked = true,
        };
        var chart = Sampled(group, "waits", "Wait events of active sessions", waits);
        if (HasFigures(chart))
            charts.Add(chart);
        return charts;
    }

    /// <summary>A panel for each operation, with a line for each target.</summary>
    public static Chart OfPercentiles(RunGroup group)
    {
        Panel[] panels =
        [
            .. from operation in @group.Baseline.Operations
            where operation.Count > 0 && operation.MaxMs > 0
            orderby operation.Id == RunGroup.CycleId ? 0 : 1
            let series = @group.Targets.Select(target => Line(target, operation.Id)).OfType<Series>().ToArray()
            select new Panel(RunGroup.Display(operation.Id), "", $"latency of {operation.Id} by percentile", series),
        ];
        return new Chart(
            "percentiles",
            "Latency by percentile",
            ChartKind.Percentiles,
            group.HasRounds ? "logarithmic axis; median across rounds" : "logarithmic axis",
            "ms",
            false,
            panels,
            [.. Percentiles.Select(one => one.Name)]
        );

        static Series? Line(TargetRuns target, string id) =>
            target.Operations.FirstOrDefault(one => one.Id == id) is not { } operation
                ? null
                : new Series(
                    target.Label,
                    target.Role,
                    [
                        .. Percentiles.Select(
                            (one, index) =>
                                new double?[]
                                {
                                    index,
                                    one.Value(operation) >= LeftOutMs ? PanelMaker.Round(one.Value(operation)) : null,
                                }
                        ),
                    ]
                );
    }

    /// <summary>The breakdown of the mean cycle time; null if no run has cycles.</summary>
    public static Chart? OfTime(RunGroup group)
    {
        (TargetRuns Target, TimeParts Parts)[] all =
        [
            .. from target in @group.Targets
            let known = TimeParts.Of(target.Typical)
            where known is not null
            select (target, known),
        ];
        if (all.Length == 0)
            return null;
        (string Name, string Tone, Func<TimeParts, double?> Value)[] parts =
        [
            ("think time", "rest", one => one.Pause),
            ("pool wait", "w3", one => one.PoolWait),
            ("execution", "w1", one => one.Execution),
            ("commit", "w2", one => one.Commit),
            ("network, scheduling, client", "w4", one => one.Rest),
            ("connecting", "pooler", one => one.Connect),
        ];
        Series[] series =
        [
            .. from part in parts
            let points = all.Select(
                    (one, index) =>
                        new double?[] { index, part.Value(one.Parts) is { } ms ? PanelMaker.Round(ms) : null }
                )
                .ToArray()
            where points.Any(point => point[1] > 0)
            select new Series(part.Name, part.Tone, points),
        ];
        return new Chart(
            "time",
            "Mean cycle time",
            ChartKind.Parts,
            "",
            "ms",
            true,
            [new Panel("", "", "breakdown of the mean cycle time; the values are in the table", series)],
            [.. all.Select(one => one.Target.Label)]
        );
    }

    private static Chart OfDatabase(RunGroup group, DatabaseChart chart)
    {
        ChartForm[] forms = group.IsCockroach ? [chart.Cockroach] : [.. chart.Postgres];
        var form = forms.FirstOrDefault(one =>
            one.Lines.Any(line => group.Targets.Any(target => PanelMaker.Has(target.Typical, line.Metric)))
        );
        if (form is null && IsIdle(group, chart))
            return Sampled(group, chart.Id, chart.Title, forms[0], isIdle: true);
        if (form is not null)
            return Sampled(group, chart.Id, chart.Title, form);
        var reason =
            forms.Length == 0 ? $"not available on PostgreSQL: {chart.Needs}"
            : group.IsCockroach ? $"not in the node's metrics: {chart.Cockroach.Note}"
            : $"no data: {chart.Needs}";
        return new Chart(chart.Id, chart.Title, ChartKind.Time, "", "", false, [], Missing: reason);
    }

    /// <summary>
    /// True if the required setting was enabled, so that missing data means that there was no activity.
    /// </summary>
    private static bool IsIdle(RunGroup group, DatabaseChart chart) =>
        !group.IsCockroach
        && chart.Needs.StartsWith("needs track_", StringComparison.Ordinal)
        && group.Targets.All(target =>
            target.Typical.Options.GetValueOrDefault("server", "").Split(", ").Contains(chart.Needs["needs ".Length..])
        );

    /// <summary>
    /// If a metric is missing from one run but present in another, the first had no activity and is shown as zero.
    /// </summary>
    private static Chart Sampled(RunGroup group, string id, string title, ChartForm form, bool isIdle = false)
    {
        var isMeasured =
            isIdle || form.Lines.Any(line => group.Targets.Any(target => PanelMaker.Has(target.Typical, line.Metric)));
        return new(
            id,
            title,
            ChartKind.Time,
            form.Note,
            form.Unit,
            form.Stacked,
            [.. group.Targets.Select(target => PanelMaker.FromSamples(target, form.Lines, isMeasured))]
        );
    }

    private static bool HasFigures(Chart chart) => chart.Panels.Any(panel => panel.Series.Count > 0);

    private static Chart Counts(RunGroup group)
    {
        return new Chart(
            "cycles",
            "Cycles per second",
            ChartKind.Time,
            "counted on completion",
            "/s",
            false,
            [.. group.Targets.Select(MakePanel)]
        );

        static Panel MakePanel(TargetRuns target)
        {
            var counts = target
                .Typical.Timeline.Where(point => point.Operation == RunGroup.CycleId)
                .ToDictionary(point => point.Second, point => point.Count);
            if (counts.Count == 0)
                return PanelMaker.Make(target, []);

            // A second without a completed cycle is a zero, not a gap. The last second is usually incomplete and would
            // look like a drop.
            var end = Math.Max(1, Math.Min(counts.Keys.Max() + 1, (int)RunFigures.Seconds(target.Typical)));
            List<double?[]> points =
            [
                .. from second in Enumerable.Range(0, end)
                select new double?[] { second, counts.GetValueOrDefault(second) },
            ];
            return PanelMaker.Make(target, [new Series("cycles", "strong", points)]);
        }
    }

    private static Chart Latencies(RunGroup group, string operation, string title)
    {
        var id = operation == RunGroup.CycleId ? "cycle" : "operation";
        return new Chart(
            $"latency-{id}",
            title,
            ChartKind.Time,
            "by the second in which they completed",
            "ms",
            false,
            [.. group.Targets.Select(MakePanel)]
        );

        Panel MakePanel(TargetRuns target)
        {
            TimelinePoint[] points =
            [
                .. from point in target.Typical.Timeline
                where point.Operation == operation && point.Count > 0
                orderby point.Second
                select point,
            ];
            return points.Length == 0
                ? PanelMaker.Make(target, [])
                : PanelMaker.Make(
                    target,
                    [
                        new Series("p50", "strong", Pick(point => point.P50Ms)),
                        new Series("p95", "middle", Pick(point => point.P95Ms)),
                        new Series("p99", "faint", Pick(point => point.P99Ms)),
                    ]
                );

            List<double?[]> Pick(Func<TimelinePoint, double> value) =>
                [.. points.Select(point => new double?[] { point.Second, PanelMaker.Round(value(point)) })];
        }
    }

    /// <summary>The operation on which the clients spent most time.</summary>
    private static string? BusiestOperation(RunGroup group) =>
        group
            .Baseline.Operations.Where(operation => operation.Id != RunGroup.CycleId && operation.Count > 0)
            .MaxBy(operation => operation.Count * operation.MeanMs)
            ?.Id;
}
