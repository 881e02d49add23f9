using Dcp.Server.QueryStats;

namespace Dcp.Server.Web.Exporters;

/// <summary>The metrics of statements that are sent as spans.</summary>
internal static class SpanMetrics
{
    internal static IEnumerable<MetricFamily> Collect(SpanQueue spans)
    {
        MetricFamily family = new(
            "dcp.statement.spans",
            "{span}",
            MetricType.Counter,
            "Statement spans sent to otlp_traces_endpoint or dropped."
        );
        family.Add(spans.SentCount, ("result", "sent"));
        family.Add(spans.DroppedCount, ("result", "lost"));
        return [family];
    }
}
