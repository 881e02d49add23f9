using Dcp.Server.Pools;

namespace Dcp.Server.Web.Exporters;

/// <summary>The metrics of database hosts that have a connection limit (max_host_connections).</summary>
internal static class HostMetrics
{
    internal static IEnumerable<MetricFamily> Collect(HostLimits hosts)
    {
        MetricFamily limit = new(
            "dcp.host.connection.limit",
            "{connection}",
            MetricType.Gauge,
            "Connection limit of a database host (max_host_connections)."
        );
        MetricFamily used = new(
            "dcp.host.connection.count",
            "{connection}",
            MetricType.UpDownCounter,
            "Connections to a host with a limit, by database."
        );
        foreach (var host in hosts.All)
        {
            limit.Add(host.TotalLimit.Max, ("host", host.Name));
            foreach (var (database, connections, _) in host.UsageByDatabase)
                used.Add(connections, ("host", host.Name), ("database", database));
        }

        return [limit, used];
    }
}
