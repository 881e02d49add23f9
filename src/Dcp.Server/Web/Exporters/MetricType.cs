namespace Dcp.Server.Web.Exporters;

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
