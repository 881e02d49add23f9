using Dcp.Server.Telemetry;

namespace Dcp.Server.Web.Exporters;

/// <summary>
/// Writes metrics as Prometheus' protobuf messages (<c>io.prometheus.client.MetricFamily</c>, delimited). Only this
/// format has native histograms, with every bucket of the measurement, at schema 3. It also contains the buckets of the
/// text format. Field numbers are those of client_model's metrics.proto.
/// </summary>
internal static class PrometheusProtobuf
{
    internal const string ContentType =
        "application/vnd.google.protobuf; proto=io.prometheus.client.MetricFamily; encoding=delimited";

    private const ulong CounterType = 0;
    private const ulong GaugeType = 1;
    private const ulong HistogramType = 4;

    internal static byte[] Write(IEnumerable<MetricFamily> families)
    {
        // New writers for each of 100,000 points would mostly keep the garbage collector busy.
        ProtobufWriter output = new(),
            message = new(),
            metric = new(),
            part = new();
        foreach (var family in families.Where(family => family.Points.Count > 0))
        {
            message.Clear();
            message.WriteString(1, family.PrometheusName);
            message.WriteString(2, family.Help);
            message.WriteUInt64(
                3,
                family.Type switch
                {
                    MetricType.Counter => CounterType,
                    MetricType.Gauge or MetricType.UpDownCounter => GaugeType,
                    _ => HistogramType,
                }
            );
            foreach (var point in family.Points)
                message.WriteMessage(4, EncodeMetric(family, point, metric, part));
            if (family.PrometheusUnit.Length > 0)
                message.WriteString(5, family.PrometheusUnit);
            output.WriteDelimited(message);
        }

        return output.Written.ToArray();
    }

    private static ProtobufWriter EncodeMetric(
        MetricFamily family,
        MetricPoint point,
        ProtobufWriter metric,
        ProtobufWriter part
    )
    {
        metric.Clear();
        foreach (var (name, value) in point.Labels)
        {
            part.Clear();
            part.WriteString(1, PrometheusNames.Convert(name));
            part.WriteString(2, value);
            metric.WriteMessage(1, part);
        }

        if (point.Histogram is { } histogram)
        {
            metric.WriteMessage(7, EncodeHistogram(histogram));
            return metric;
        }

        part.Clear();
        part.WriteDouble(1, point.Value);
        metric.WriteMessage(family.Type == MetricType.Counter ? 3 : 2, part);
        return metric;
    }

    private static ProtobufWriter EncodeHistogram(LatencyStats stats)
    {
        ProtobufWriter histogram = new();
        histogram.WriteUInt64(1, (ulong)stats.Count);
        histogram.WriteDouble(2, stats.SumSeconds);
        ProtobufWriter bucket = new();
        foreach (var (index, seconds, _) in PrometheusExposition.Bounds)
        {
            bucket.Clear();
            bucket.WriteUInt64(1, (ulong)stats.CountUpTo(index));
            bucket.WriteDouble(2, seconds);
            histogram.WriteMessage(3, bucket);
        }

        histogram.WriteSInt64(5, LatencyBuckets.Schema);

        // Bucket 0 has all values up to the lowest bound, which Prometheus calls the zero bucket.
        histogram.WriteDouble(6, LatencyBuckets.BoundSeconds(0));
        histogram.WriteUInt64(7, (ulong)stats.BucketCounts[0]);
        WriteBucketSpans(histogram, stats);
        return histogram;
    }

    /// <summary>
    /// Writes runs of non-empty buckets, each with its distance from the previous one, and the counts as differences.
    /// </summary>
    private static void WriteBucketSpans(ProtobufWriter histogram, LatencyStats stats)
    {
        const int firstIndex = LatencyBuckets.MinExponent * LatencyBuckets.BucketsPerDoubling;
        List<long> deltas = [];
        long previousCount = 0;
        var previousEnd = 0;
        var isFirst = true;
        for (var i = stats.FindBucket(1); i >= 0; i = stats.FindBucket(i))
        {
            var start = i;
            for (; i < stats.BucketCounts.Count && stats.BucketCounts[i] > 0; i++)
            {
                deltas.Add(stats.BucketCounts[i] - previousCount);
                previousCount = stats.BucketCounts[i];
            }

            ProtobufWriter span = new();
            span.WriteSInt64(1, isFirst ? firstIndex + start : start - previousEnd);
            span.WriteUInt64(2, (ulong)(i - start));
            histogram.WriteMessage(12, span);
            previousEnd = i;
            isFirst = false;
        }

        if (deltas.Count == 0)
        {
            // An empty span marks a native histogram without buckets.
            ProtobufWriter span = new();
            span.WriteSInt64(1, 0);
            span.WriteUInt64(2, 0);
            histogram.WriteMessage(12, span);
            return;
        }

        histogram.WritePackedSigned(13, deltas);
    }
}
