using Dcp.Server.Statements;

namespace Dcp.Server.Web.Export;

/// <summary>The metrics of statements that are sent as spans.</summary>
internal static class SpanMetrics
{
    internal static IEnumerable<MetricFamily> Collect(SpanQueue spans)
    {
        MetricFamily sent = new(
            "dcp.statement.spans",
            "{span}",
            MetricType.Counter,
            "Statement spans sent to otlp_traces_endpoint or dropped."
        );
        sent.Add(spans.Sent, ("result", "sent"));
        sent.Add(spans.Lost, ("result", "lost"));
        return [sent];
    }
}
