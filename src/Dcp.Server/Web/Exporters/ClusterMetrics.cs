using Dcp.Server.Admin;

namespace Dcp.Server.Web.Exporters;

/// <summary>The metrics of the cluster as this node sees it. They have no points outside a cluster.</summary>
internal static class ClusterMetrics
{
    internal static IEnumerable<MetricFamily> Collect(bool? hasQuorum, ClusterHealth? health)
    {
        MetricFamily quorum = new("dcp.cluster.quorum", "", MetricType.Gauge, "1 while this node has quorum.");
        if (hasQuorum is not null)
            quorum.Add(hasQuorum.Value ? 1 : 0);
        MetricFamily vips = new("dcp.cluster.vip.up", "", MetricType.Gauge, "1 while any node holds the VIP.");
        MetricFamily problems = new(
            "dcp.cluster.problem.count",
            "{problem}",
            MetricType.UpDownCounter,
            "Current problems, as listed by dcp cluster status."
        );
        if (health is not null)
        {
            foreach (var (vip, node) in health.Vips)
                vips.Add(node is null ? 0 : 1, ("vip", vip));
            foreach (var (kind, count) in health.Problems)
                problems.Add(count, ("kind", kind));
        }

        return [quorum, vips, problems];
    }
}
