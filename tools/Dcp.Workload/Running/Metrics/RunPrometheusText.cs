using System.Globalization;
using System.Text;
using Dcp.Workload.Output;
using Dcp.Workload.Statistics;

namespace Dcp.Workload.Running.Metrics;

/// <summary>Formats a run's metrics in version 0.0.4 of the Prometheus text exposition format.</summary>
internal static class RunPrometheusText
{
    public const string ContentType = "text/plain; version=0.0.4; charset=utf-8";

    /// <summary>Upper bounds of the buckets, in seconds.</summary>
    private static readonly double[] BucketBounds =
    [
        0.0005,
        0.001,
        0.002,
        0.005,
        0.01,
        0.02,
        0.05,
        0.1,
        0.2,
        0.5,
        1,
        2,
        5,
        10,
        20,
        50,
        100,
        200,
        500,
    ];

    public static string Format(RunSnapshot snapshot)
    {
        StringBuilder text = new();
        var commonLabels = $"workload=\"{Escape(snapshot.Workload)}\",target=\"{Escape(snapshot.Target)}\"";
        AppendHeader(
            text,
            "dcp_workload_operation_duration_seconds",
            "histogram",
            "Client-side latency of operations since measurement began."
        );
        foreach (var (operation, histogram) in snapshot.Latencies)
            AppendHistogram(
                text,
                "dcp_workload_operation_duration_seconds",
                $"{commonLabels},operation=\"{Escape(operation)}\"",
                histogram
            );

        AppendHeader(
            text,
            "dcp_workload_operation_recent_seconds",
            "summary",
            "Client-side latency of operations in the last complete ten-second interval."
        );
        foreach (var row in snapshot.LastPeriod)
            AppendSummary(
                text,
                "dcp_workload_operation_recent_seconds",
                $"{commonLabels},operation=\"{Escape(row.Id)}\"",
                row
            );

        AppendHeader(
            text,
            "dcp_workload_connect_duration_seconds",
            "histogram",
            "Time to open a connection, including login."
        );
        AppendHistogram(text, "dcp_workload_connect_duration_seconds", commonLabels, snapshot.ConnectLatencies);

        AppendHeader(text, "dcp_workload_errors_total", "counter", "Errors by operation and SQLSTATE.");
        foreach (var error in snapshot.Errors)
            AppendLine(
                text,
                "dcp_workload_errors_total",
                $"{commonLabels},operation=\"{Escape(error.Operation)}\",sqlstate=\"{Escape(error.SqlState)}\"",
                error.Count
            );

        AppendMetric(
            "dcp_workload_retries_total",
            "counter",
            "Transactions retried after a retryable error.",
            snapshot.Retries
        );
        AppendMetric("dcp_workload_reconnects_total", "counter", "Connections lost and reopened.", snapshot.Reconnects);
        AppendMetric("dcp_workload_connections", "gauge", "Target number of connections.", snapshot.TargetConnections);
        AppendMetric("dcp_workload_connections_open", "gauge", "Open connections.", snapshot.OpenConnections);
        return text.ToString();

        void AppendMetric(string name, string type, string help, long value)
        {
            AppendHeader(text, name, type, help);
            AppendLine(text, name, commonLabels, value);
        }
    }

    private static void AppendHeader(StringBuilder text, string name, string type, string help) =>
        text.Append(CultureInfo.InvariantCulture, $"# HELP {name} {help}\n# TYPE {name} {type}\n");

    private static void AppendHistogram(StringBuilder text, string name, string labels, LatencyHistogram histogram)
    {
        var counts = histogram.CountsUpTo([.. BucketBounds.Select(b => (long)(b * 1e6))]);
        for (var i = 0; i < BucketBounds.Length; i++)
            AppendLine(text, name + "_bucket", $"{labels},le=\"{BucketBounds[i]}\"", counts[i]);
        AppendLine(text, name + "_bucket", labels + ",le=\"+Inf\"", histogram.Count);
        AppendLine(text, name + "_sum", labels, histogram.MeanMs * histogram.Count / 1000);
        AppendLine(text, name + "_count", labels, histogram.Count);
    }

    private static void AppendSummary(StringBuilder text, string name, string labels, PeriodRow row)
    {
        (string Quantile, double Ms)[] quantiles =
        [
            ("0.5", row.P50Ms),
            ("0.9", row.P90Ms),
            ("0.95", row.P95Ms),
            ("0.99", row.P99Ms),
            ("1", row.MaxMs),
        ];
        foreach (var (quantile, ms) in quantiles)
            AppendLine(text, name, $"{labels},quantile=\"{quantile}\"", row.PeriodOps == 0 ? double.NaN : ms / 1000);
        AppendLine(text, name + "_sum", labels, row.MeanMs * row.PeriodOps / 1000);
        AppendLine(text, name + "_count", labels, row.PeriodOps);
    }

    private static void AppendLine(StringBuilder text, string name, string labels, double value) =>
        text.Append(CultureInfo.InvariantCulture, $"{name}{{{labels}}} {value}\n");

    private static string Escape(string value) =>
        value
            .Replace("\\", "\\\\", StringComparison.Ordinal)
            .Replace("\"", "\\\"", StringComparison.Ordinal)
            .Replace("\n", "\\n", StringComparison.Ordinal);
}
