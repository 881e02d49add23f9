using Dcp.Server.Telemetry;

namespace Dcp.Server.Web.Exporters;

/// <summary>
/// A metric with all its points. It has an OpenTelemetry name, from which Prometheus' name follows by OpenTelemetry's
/// rules.
/// </summary>
/// <param name="Unit">The unit in UCUM: <c>s</c>, <c>By</c>, <c>{connection}</c>, <c>1</c>.</param>
internal sealed record MetricFamily(string Name, string Unit, MetricType Type, string Help)
{
    internal List<MetricPoint> Points { get; } = [];

    /// <summary>Prometheus' name without <c>_total</c>.</summary>
    internal string BaseName { get; } =
        PrometheusNames.Convert(Name)
        + Unit switch
        {
            "s" => "_seconds",
            "By" => "_bytes",
            _ => "",
        };

    internal string PrometheusName => field ??= Type == MetricType.Counter ? $"{BaseName}_total" : BaseName;

    /// <summary>Prometheus' word for the unit, or empty.</summary>
    internal string PrometheusUnit =>
        Unit switch
        {
            "s" => "seconds",
            "By" => "bytes",
            _ => "",
        };

    internal void Add(double value, params (string, string)[] labels) => Points.Add(new MetricPoint(labels, value));
}

internal enum MetricType
{
    /// <summary>A value that only grows.</summary>
    Counter,

    /// <summary>
    /// A value that grows and shrinks, and can be summed over pools and nodes. Prometheus calls it a gauge.
    /// </summary>
    UpDownCounter,
    Gauge,
    Histogram,
}

/// <summary>One value of a metric.</summary>
/// <param name="Histogram">The histogram, which replaces the value.</param>
internal sealed record MetricPoint(
    IReadOnlyList<(string Name, string Value)> Labels,
    double Value,
    LatencyStats? Histogram = null
);
