using Dcp.Server.Telemetry;

namespace Dcp.Server.Web.Exporters;

/// <summary>One value of a metric.</summary>
/// <param name="Histogram">The histogram, which replaces the value.</param>
internal sealed record MetricPoint(
    IReadOnlyList<(string Name, string Value)> Labels,
    double Value,
    LatencyStats? Histogram = null
);
