using Dcp.Server.Telemetry;
using Dcp.Server.Web.Exporters;

namespace Dcp.Server.Web.Otlp;

/// <summary>
/// Writes metrics as an ExportMetricsServiceRequest of OTLP 1, in protobuf. Histograms are exponential with the scale
/// of the measurement, so no accuracy is lost. Field numbers are those of opentelemetry-proto's metrics.proto.
/// </summary>
internal static class OtlpMetrics
{
    private const ulong CumulativeTemporality = 2;

    /// <summary>
    /// The conventions require this attribute for each duration. All databases behind a pool use PostgreSQL's protocol,
    /// whatever their product.
    /// </summary>
    private static readonly (string, string)[] s_systemAttribute = [("db.system.name", "postgresql")];

    /// <param name="resource">The description of the process.</param>
    /// <param name="startedAt">The time at which counting began.</param>
    internal static byte[] Write(
        IEnumerable<MetricFamily> families,
        IEnumerable<KeyValuePair<string, string>> resource,
        string version,
        DateTimeOffset startedAt,
        DateTimeOffset now
    )
    {
        TimeRange range = new(OtlpMessage.ToUnixNanoseconds(startedAt), OtlpMessage.ToUnixNanoseconds(now));
        return OtlpMessage.Write(
            families.Where(family => family.Points.Count > 0).Select(family => EncodeMetric(family, range)),
            resource,
            version
        );
    }

    private static ProtobufWriter EncodeMetric(MetricFamily family, TimeRange range)
    {
        ProtobufWriter metric = new();
        metric.WriteString(1, family.Name);
        metric.WriteString(2, family.Help);
        if (family.Unit.Length > 0)
            metric.WriteString(3, family.Unit);
        ProtobufWriter data = new();
        foreach (var point in family.Points)
            data.WriteMessage(
                1,
                point.Histogram is { } histogram
                    ? EncodeHistogramPoint(family, point, histogram, range)
                    : EncodeNumberPoint(family, point, range)
            );
        switch (family.Type)
        {
            case MetricType.Gauge:
                metric.WriteMessage(5, data);
                break;
            case MetricType.Histogram:
                data.WriteUInt64(2, CumulativeTemporality);
                metric.WriteMessage(10, data);
                break;
            default:
                data.WriteUInt64(2, CumulativeTemporality);
                if (family.Type == MetricType.Counter)
                    data.WriteUInt64(3, 1);
                metric.WriteMessage(7, data);
                break;
        }

        return metric;
    }

    private static ProtobufWriter EncodeNumberPoint(MetricFamily family, MetricPoint point, TimeRange range)
    {
        ProtobufWriter dataPoint = new();
        if (family.Type != MetricType.Gauge)
            dataPoint.WriteFixed64(2, range.StartNanos);
        dataPoint.WriteFixed64(3, range.EndNanos);
        dataPoint.WriteDouble(4, point.Value);
        foreach (var (name, value) in point.Labels)
            dataPoint.WriteMessage(7, OtlpMessage.KeyValue(name, value));
        return dataPoint;
    }

    private static ProtobufWriter EncodeHistogramPoint(
        MetricFamily family,
        MetricPoint point,
        LatencyStats stats,
        TimeRange range
    )
    {
        ProtobufWriter histogram = new();
        foreach (
            var (name, value) in family.Name == "db.client.operation.duration"
                ? [.. point.Labels, .. s_systemAttribute]
                : point.Labels
        )
            histogram.WriteMessage(1, OtlpMessage.KeyValue(name, value));
        histogram.WriteFixed64(2, range.StartNanos);
        histogram.WriteFixed64(3, range.EndNanos);
        histogram.WriteFixed64(4, (ulong)stats.Count);
        histogram.WriteDouble(5, stats.SumSeconds);
        histogram.WriteSInt64(6, LatencyBuckets.Schema);
        histogram.WriteFixed64(7, (ulong)stats.BucketCounts[0]);
        var (first, last) = (1, stats.BucketCounts.Count - 1);
        while (first < last && stats.BucketCounts[first] == 0)
            first++;
        while (last > first && stats.BucketCounts[last] == 0)
            last--;
        if (stats.BucketCounts[last] > 0)
        {
            // Bucket i is above bound i-1, which is base^(MinExponent * BucketsPerDoubling + i - 1).
            ProtobufWriter buckets = new();
            buckets.WriteSInt64(1, (LatencyBuckets.MinExponent * LatencyBuckets.BucketsPerDoubling) + first - 1);
            buckets.WritePackedUnsigned(
                2,
                stats.BucketCounts.Skip(first).Take(last - first + 1).Select(count => (ulong)count)
            );
            histogram.WriteMessage(8, buckets);
        }

        histogram.WriteDouble(14, LatencyBuckets.BoundSeconds(0));
        return histogram;
    }

    /// <summary>Nanoseconds since the epoch.</summary>
    private readonly record struct TimeRange(ulong StartNanos, ulong EndNanos);
}
