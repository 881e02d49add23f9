using System.Globalization;

namespace Dcp.Workload.Sampling;

/// <summary>
/// Maps CockroachDB's metrics to those of <see cref="MetricTable"/>. Names are as in <c>_status/vars</c> (docs:
/// Metrics), with latencies in nanoseconds and memory in bytes. Not tested against a real node.
/// </summary>
/// <param name="nodeCount">Number of nodes that are scraped together. Their counters are summed.</param>
/// <param name="hostCount">Number of hosts that the nodes run on.</param>
internal sealed class CockroachMetrics(TimeProvider time, int nodeCount = 1, int hostCount = 1)
{
    private const double MsPerNanosecond = 1e-6;
    private const double MegabytesPerByte = 1.0 / (1024 * 1024);
    private const string CpuMetric = "sys_cpu_combined_percent_normalized";
    private const string SlotsMetric = "admission_granter_slots_exhausted_duration_kv";
    private const string TokensMetric = "admission_granter_io_tokens_exhausted_duration_kv";

    private static readonly string[] StatementCounters =
    [
        "sql_select_count",
        "sql_insert_count",
        "sql_update_count",
        "sql_delete_count",
    ];

    private static readonly (string Name, double Factor, string Key)[] Gauges =
    [
        ("sql_conns", 1, MetricTable.OpenSessions),
        ("sql_statements_active", 1, MetricTable.ActiveSessions),
        ("sql_txns_open", 1, MetricTable.OpenTransactions),
        ("sys_rss", MegabytesPerByte, MetricTable.DatabaseMemory),
        ("sys_go_allocbytes", MegabytesPerByte, MetricTable.GoAllocated),
        ("sys_cgo_allocbytes", MegabytesPerByte, MetricTable.CgoAllocated),
        ("sql_mem_root_current", MegabytesPerByte, MetricTable.SqlMemory),
    ];

    private static readonly (string Name, string Key)[] Rates =
    [
        ("sql_new_conns", MetricTable.NewSessions),
        ("sql_conn_failures", MetricTable.FailedSessions),
        ("sql_distsql_contended_queries_count", MetricTable.Contention),
    ];

    private static readonly (string Name, string Key)[] HostRates =
    [
        ("sys_host_disk_read_count", MetricTable.DiskReads),
        ("sys_host_disk_write_count", MetricTable.DiskWrites),
    ];

    private static readonly (string Name, string? P50, string P99)[] Latencies =
    [
        ("sql_service_latency_bucket", MetricTable.ServiceP50, MetricTable.ServiceP99),
        ("exec_latency_bucket", MetricTable.KvP50, MetricTable.KvP99),
        ("storage_wal_fsync_latency_bucket", null, MetricTable.WalSyncP99),
        // Not commandcommit, which despite its name measures the time to apply commands.
        ("raft_process_logcommit_latency_bucket", MetricTable.CommitP50, MetricTable.CommitP99),
        ("admission_wait_durations_kv_bucket", null, MetricTable.AdmissionWaitP99),
        ("go_scheduler_latency_bucket", MetricTable.SchedulingP50, MetricTable.SchedulingP99),
    ];

    private readonly CounterSet _counters = new(time);
    private readonly Dictionary<string, HistogramDelta> _histograms = new(StringComparer.Ordinal);

    /// <param name="version">The server's version string (<c>CockroachDB v25.2.1</c>), for pages that do not contain
    /// it.</param>
    public void Translate(PrometheusText page, string version, IDictionary<string, double> values)
    {
        foreach (var (name, factor, key) in Gauges)
            values.SetIfKnown(key, page.Values.TryGetValue(name, out var value) ? value : null, factor);

        // Each node reports its own share of the host's CPU, but the disk I/O of the whole host.
        values.SetIfKnown(
            MetricTable.DatabaseCpu,
            page.Values.TryGetValue(CpuMetric, out var cpu) ? cpu : null,
            100.0 / hostCount
        );
        var deltas = _counters.Update(page.Values);
        values.SetIfKnown(MetricTable.Queries, deltas.Rate(StatementCounters));
        foreach (var (name, key) in Rates)
            values.SetIfKnown(key, deltas.Rate(name));
        foreach (var (name, key) in HostRates)
            values.SetIfKnown(key, deltas.Rate(name), (double)hostCount / nodeCount);
        string[] restarts =
        [
            .. page.Values.Keys.Where(name =>
                name.StartsWith("txn_restarts_", StringComparison.Ordinal) && IsCounter(name)
            ),
        ];
        values.SetIfKnown(MetricTable.Restarts, restarts.Length > 0 ? deltas.Rate(restarts) : null);

        if (DurationToMs(page.BuildTag ?? version) is { } toMs)
        {
            values.SetIfKnown(MetricTable.SlotsExhausted, deltas.Rate(SlotsMetric), toMs);
            values.SetIfKnown(MetricTable.TokensExhausted, deltas.Rate(TokensMetric), toMs);
        }

        foreach (var (name, p50, p99) in Latencies)
            AddPercentiles(page, name, p50, p99, values);
    }

    /// <summary>
    /// Returns the factor that converts the "exhausted" metrics to milliseconds. They are in microseconds up to version
    /// 25 and in nanoseconds from 26.1. Null for an unknown version, because no value is better than one that may be
    /// off by a factor of 1,000.
    /// </summary>
    internal static double? DurationToMs(string version)
    {
        var start = version.IndexOf('v', StringComparison.Ordinal) + 1;
        var end = version.IndexOf('.', start);
        if (
            start == 0
            || end < 0
            || !int.TryParse(version[start..end], NumberStyles.None, CultureInfo.InvariantCulture, out var majorVersion)
        )
            return null;
        return majorVersion >= 26 ? 1e-6 : 1e-3;
    }

    // txn_restarts itself is a histogram, so its sum and count are not restart causes.
    private static bool IsCounter(string name) =>
        !name.EndsWith("_sum", StringComparison.Ordinal) && !name.EndsWith("_count", StringComparison.Ordinal);

    private void AddPercentiles(
        PrometheusText page,
        string name,
        string? p50,
        string p99,
        IDictionary<string, double> values
    )
    {
        if (!page.Buckets.TryGetValue(name, out var buckets))
            return;
        if (!_histograms.TryGetValue(name, out var histogram))
            _histograms[name] = histogram = new HistogramDelta();
        if (histogram.Update(buckets, 0.5, 0.99) is not { } quantiles)
            return;
        if (p50 is not null)
            values.SetIfKnown(p50, quantiles[0], MsPerNanosecond);
        values.SetIfKnown(p99, quantiles[1], MsPerNanosecond);
    }
}
