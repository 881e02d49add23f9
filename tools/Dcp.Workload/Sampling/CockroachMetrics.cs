using System.Globalization;

namespace Dcp.Workload.Sampling;

/// <summary>
/// Maps CockroachDB's metrics to those of <see cref="MetricKeys"/>. Names are as in <c>_status/vars</c> (docs:
/// Metrics), with latencies in nanoseconds and memory in bytes. Not tested against a real node.
/// </summary>
/// <param name="nodeCount">Number of nodes that are scraped together. Their counters are summed.</param>
/// <param name="hostCount">Number of hosts that the nodes run on.</param>
internal sealed class CockroachMetrics(TimeProvider time, int nodeCount = 1, int hostCount = 1)
{
    private const double MsPerNanosecond = 1e-6;
    private const double MegabytesPerByte = 1.0 / (1024 * 1024);
    private const string CpuMetric = "sys_cpu_combined_percent_normalized";
    private const string SlotsExhaustedMetric = "admission_granter_slots_exhausted_duration_kv";
    private const string TokensExhaustedMetric = "admission_granter_io_tokens_exhausted_duration_kv";

    private static readonly string[] StatementCounters =
    [
        "sql_select_count",
        "sql_insert_count",
        "sql_update_count",
        "sql_delete_count",
    ];

    private static readonly (string Name, double Factor, string Key)[] Gauges =
    [
        ("sql_conns", 1, MetricKeys.OpenSessions),
        ("sql_statements_active", 1, MetricKeys.ActiveSessions),
        ("sql_txns_open", 1, MetricKeys.OpenTransactions),
        ("sys_rss", MegabytesPerByte, MetricKeys.DatabaseMemory),
        ("sys_go_allocbytes", MegabytesPerByte, MetricKeys.GoAllocated),
        ("sys_cgo_allocbytes", MegabytesPerByte, MetricKeys.CgoAllocated),
        ("sql_mem_root_current", MegabytesPerByte, MetricKeys.SqlMemory),
    ];

    private static readonly (string Name, string Key)[] RateCounters =
    [
        ("sql_new_conns", MetricKeys.NewSessions),
        ("sql_conn_failures", MetricKeys.FailedSessions),
        ("sql_distsql_contended_queries_count", MetricKeys.Contention),
    ];

    private static readonly (string Name, string Key)[] HostRateCounters =
    [
        ("sys_host_disk_read_count", MetricKeys.DiskReads),
        ("sys_host_disk_write_count", MetricKeys.DiskWrites),
    ];

    private static readonly (string Name, string? P50Key, string P99Key)[] LatencyHistograms =
    [
        ("sql_service_latency_bucket", MetricKeys.ServiceP50, MetricKeys.ServiceP99),
        ("exec_latency_bucket", MetricKeys.KvP50, MetricKeys.KvP99),
        ("storage_wal_fsync_latency_bucket", null, MetricKeys.WalSyncP99),
        // Not commandcommit, which despite its name measures the time to apply commands.
        ("raft_process_logcommit_latency_bucket", MetricKeys.CommitP50, MetricKeys.CommitP99),
        ("admission_wait_durations_kv_bucket", null, MetricKeys.AdmissionWaitP99),
        ("go_scheduler_latency_bucket", MetricKeys.SchedulingP50, MetricKeys.SchedulingP99),
    ];

    private readonly CounterSet _counters = new(time);
    private readonly Dictionary<string, HistogramDelta> _histograms = new(StringComparer.Ordinal);

    /// <param name="version">The server's version string (<c>CockroachDB v25.2.1</c>), for pages that do not contain
    /// it.</param>
    public void Translate(PrometheusText page, string version, IDictionary<string, double> metrics)
    {
        foreach (var (name, factor, key) in Gauges)
            metrics.SetIfKnown(key, page.Values.TryGetValue(name, out var value) ? value : null, factor);

        // Each node reports its own share of the host's CPU, but the disk I/O of the whole host.
        metrics.SetIfKnown(
            MetricKeys.DatabaseCpu,
            page.Values.TryGetValue(CpuMetric, out var cpu) ? cpu : null,
            100.0 / hostCount
        );
        var deltas = _counters.Update(page.Values);
        metrics.SetIfKnown(MetricKeys.Queries, deltas.Rate(StatementCounters));
        foreach (var (name, key) in RateCounters)
            metrics.SetIfKnown(key, deltas.Rate(name));
        foreach (var (name, key) in HostRateCounters)
            metrics.SetIfKnown(key, deltas.Rate(name), (double)hostCount / nodeCount);
        string[] restartCounters =
        [
            .. page.Values.Keys.Where(name =>
                name.StartsWith("txn_restarts_", StringComparison.Ordinal) && IsCounter(name)
            ),
        ];
        metrics.SetIfKnown(MetricKeys.Restarts, restartCounters.Length > 0 ? deltas.Rate(restartCounters) : null);

        if (GetExhaustedMsFactor(page.BuildTag ?? version) is { } msFactor)
        {
            metrics.SetIfKnown(MetricKeys.SlotsExhausted, deltas.Rate(SlotsExhaustedMetric), msFactor);
            metrics.SetIfKnown(MetricKeys.TokensExhausted, deltas.Rate(TokensExhaustedMetric), msFactor);
        }

        foreach (var (name, p50Key, p99Key) in LatencyHistograms)
            AddPercentiles(page, name, p50Key, p99Key, metrics);
    }

    /// <summary>
    /// Returns the factor that converts the "exhausted" metrics to milliseconds. They are in microseconds up to version
    /// 25 and in nanoseconds from 26.1. Null for an unknown version, because no value is better than one that may be
    /// off by a factor of 1,000.
    /// </summary>
    internal static double? GetExhaustedMsFactor(string version)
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
        string? p50Key,
        string p99Key,
        IDictionary<string, double> metrics
    )
    {
        if (!page.Buckets.TryGetValue(name, out var buckets))
            return;
        if (!_histograms.TryGetValue(name, out var histogram))
            _histograms[name] = histogram = new HistogramDelta();
        if (histogram.Update(buckets, 0.5, 0.99) is not { } quantiles)
            return;
        if (p50Key is not null)
            metrics.SetIfKnown(p50Key, quantiles[0], MsPerNanosecond);
        metrics.SetIfKnown(p99Key, quantiles[1], MsPerNanosecond);
    }
}
