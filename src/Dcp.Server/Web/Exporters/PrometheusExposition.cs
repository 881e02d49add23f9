using System.Globalization;
using System.Text;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Web.Exporters;

/// <summary>
/// Writes metrics in Prometheus' text format 0.0.4, or in OpenMetrics 1.0, which differs in a few words. Histograms
/// have a bucket for each power of two, whose bounds are exactly those of the measurement.
/// </summary>
internal static class PrometheusExposition
{
    internal const string TextContentType = "text/plain; version=0.0.4; charset=utf-8";
    internal const string OpenMetricsContentType = "application/openmetrics-text; version=1.0.0; charset=utf-8";

    private const int PieceLength = 16 * 1024;

    /// <summary>The buckets in the text: 2^-14 s (61 µs) to 2^6 s.</summary>
    private const int FirstExponent = -14;
    private const int LastExponent = 6;

    /// <summary>The bounds that are written, with their indexes into <see cref="LatencyBuckets"/>.</summary>
    internal static (int Index, double Seconds, string Text)[] Bounds { get; } =
    [
        .. from power in Enumerable.Range(FirstExponent, LastExponent - FirstExponent + 1)
        let index = (power - LatencyBuckets.MinExponent) * LatencyBuckets.BucketsPerDoubling
        let seconds = LatencyBuckets.BoundSeconds(index)
        select (index, seconds, $"{seconds}"),
    ];

    /// <summary>Writes the text in pieces, so that a large scrape never exists in memory as a whole.</summary>
    internal static async Task WriteAsync(
        Stream output,
        IEnumerable<MetricFamily> families,
        bool isOpenMetrics,
        CancellationToken cancellation
    )
    {
        await using StreamWriter writer = new(output, new UTF8Encoding(false), PieceLength, leaveOpen: true);
        StringBuilder text = new(2 * PieceLength);
        foreach (var family in families)
        {
            if (family.Points.Count == 0)
                continue;
            var name = isOpenMetrics ? family.BaseName : family.PrometheusName;
            text.Append(
                CultureInfo.InvariantCulture,
                $"# HELP {name} {family.Help}\n# TYPE {name} {GetTypeName(family.Type)}\n"
            );
            if (isOpenMetrics && family.PrometheusUnit.Length > 0)
                text.Append(CultureInfo.InvariantCulture, $"# UNIT {name} {family.PrometheusUnit}\n");
            foreach (var point in family.Points)
            {
                Write(text, family, point);
                if (text.Length < PieceLength)
                    continue;
                await writer.WriteAsync(text, cancellation);
                text.Clear();
            }
        }

        if (isOpenMetrics)
            text.Append("# EOF\n");
        await writer.WriteAsync(text, cancellation);
    }

    private static string GetTypeName(MetricType type) =>
        type switch
        {
            MetricType.Counter => "counter",
            MetricType.Histogram => "histogram",
            _ => "gauge",
        };

    private static void Write(StringBuilder text, MetricFamily family, MetricPoint point)
    {
        var labels = FormatLabels(point);
        if (point.Histogram is not { } histogram)
        {
            WriteLine(text, family.PrometheusName, labels, point.Value);
            return;
        }

        var bucket = $"{family.BaseName}_bucket{{{labels}{(labels.Length > 0 ? "," : "")}le=\"";
        foreach (var (index, _, bound) in Bounds)
            text.Append(bucket).Append(bound).Append("\"} ").Append(histogram.CountUpTo(index)).Append('\n');
        text.Append(bucket).Append("+Inf\"} ").Append(histogram.Count).Append('\n');
        WriteLine(text, $"{family.BaseName}_sum", labels, histogram.SumSeconds);
        WriteLine(text, $"{family.BaseName}_count", labels, histogram.Count);
    }

    private static string FormatLabels(MetricPoint point) =>
        string.Join(
            ',',
            point.Labels.Select(label =>
                $"{PrometheusNames.Convert(label.Name)}=\"{PrometheusNames.Escape(label.Value)}\""
            )
        );

    private static void WriteLine(StringBuilder text, string name, string labels, double value)
    {
        text.Append(name);
        if (labels.Length > 0)
            text.Append('{').Append(labels).Append('}');
        text.Append(' ').Append(value).Append('\n');
    }
}
