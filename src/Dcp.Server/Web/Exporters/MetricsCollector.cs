using Dcp.Server.Admin;

namespace Dcp.Server.Web.Exporters;

/// <summary>Reads every metric of the process. Any thread.</summary>
internal static class MetricsCollector
{
    internal static IReadOnlyList<MetricFamily> Collect(IPoolerControl control, TimeProvider clock) =>
        [
            .. ProcessMetrics.Collect(control, clock),
            .. ProblemMetrics.Collect(control.Host.Log.Problems),
            .. SpanMetrics.Collect(control.Host.Spans),
            .. PoolMetrics.Collect(control, clock),
            .. TargetMetrics.Collect(control, clock),
            .. HostMetrics.Collect(control.Host.Registry.HostLimits),
            .. ClusterMetrics.Collect(
                control.Cluster is { } cluster ? cluster.HasQuorum == true : null,
                control.ClusterManager?.ReadHealth()
            ),
            CertificateMetrics.Collect(control.LoadedFiles.CertificateExpiries),
        ];
}
