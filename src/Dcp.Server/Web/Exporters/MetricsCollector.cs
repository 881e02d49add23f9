using Dcp.Server.Admin;
using Dcp.Server.Pools;
using Dcp.Server.QueryStats;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Web.Exporters;

/// <summary>Reads every metric of the process. Any thread.</summary>
internal static class MetricsCollector
{
    internal static IReadOnlyList<MetricFamily> Collect(IPoolerControl control, TimeProvider clock) =>
        [
            .. ProcessMetrics.Collect(control),
            .. CollectProblems(control.Host.Log.Problems),
            CollectSpans(control.Host.Spans),
            .. PoolMetrics.Collect(control, clock),
            .. ApplicationMetrics.Collect(control.Host),
            .. TargetMetrics.Collect(control, clock),
            .. CollectHosts(control.Host.Registry.HostLimits),
            .. CollectCluster(
                control.Cluster is { } cluster ? cluster.HasQuorum == true : null,
                control.ClusterManager?.ReadHealth()
            ),
            CollectCertificates(control.LoadedFiles.CertificateExpiries.Select(found => (found.File, found.NotAfter))),
        ];

    /// <summary>The metrics of problems on this host.</summary>
    private static MetricFamily[] CollectProblems(Problems problems)
    {
        var current = problems.Current;
        MetricFamily listed = new(
            "dcp.problem.active",
            "{problem}",
            MetricType.Gauge,
            "Current problems by kind and severity, as listed by SHOW PROBLEMS."
        );
        foreach (var (key, count) in current.CountBy(problem => (problem.Kind, problem.Severity)))
            listed.Add(count, ("kind", key.Kind.ToLabel()), ("severity", key.Severity.ToLabel()));

        // The subject of a cluster's problem is a whole sentence, which would make a poor label.
        MetricFamily subjects = new(
            "dcp.problem.subject",
            "",
            MetricType.Gauge,
            "1 for each current problem except the cluster's, with its host, database, pool or file."
        );
        foreach (var (kind, severity, subject) in current.Where(problem => problem.Kind != ProblemKind.Cluster))
            subjects.Add(1, ("kind", kind.ToLabel()), ("severity", severity.ToLabel()), ("subject", subject));

        // Installed alert rules fire for any kind in this metric, so it leaves out what an operator has planned.
        // The cluster has its own metric and alerts.
        MetricFamily unplanned = new(
            "dcp.problem.count",
            "{problem}",
            MetricType.UpDownCounter,
            "Current problems by kind, except the cluster's and those of severity info, such as a pause."
        );
        foreach (var kind in Enum.GetValues<ProblemKind>().Where(kind => kind != ProblemKind.Cluster))
            unplanned.Add(
                current.Count(problem => problem.Kind == kind && problem.Severity > Severity.Info),
                ("kind", kind.ToLabel())
            );
        MetricFamily lostLines = new(
            "dcp.log.lost",
            "{line}",
            MetricType.Counter,
            "Log lines that could not be written."
        );
        lostLines.Add(problems.GetTotalCount(ProblemKind.Log));
        return [unplanned, listed, subjects, lostLines];
    }

    /// <summary>The metrics of statements that are sent as spans.</summary>
    private static MetricFamily CollectSpans(SpanQueue spans)
    {
        MetricFamily family = new(
            "dcp.statement.spans",
            "{span}",
            MetricType.Counter,
            "Statement spans sent to otlp_traces_endpoint or dropped."
        );
        family.Add(spans.SentCount, ("result", "sent"));
        family.Add(spans.DroppedCount, ("result", "lost"));
        return family;
    }

    /// <summary>The metrics of database hosts that have a connection limit (max_host_connections).</summary>
    private static MetricFamily[] CollectHosts(HostLimits hosts)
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

    /// <summary>The metrics of the cluster as this node sees it. They have no points outside a cluster.</summary>
    internal static MetricFamily[] CollectCluster(bool? hasQuorum, ClusterHealth? health)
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
        MetricFamily faults = new(
            "dcp.cluster.node.fault",
            "",
            MetricType.Gauge,
            "1 while a node cannot serve clients for this reason: no_link, database_unreachable, rejected or primary_lost."
        );
        if (health is not null)
        {
            foreach (var (node, reason, isPresent) in health.NodeFaults)
                faults.Add(isPresent ? 1 : 0, ("node", node), ("reason", reason));
            foreach (var (vip, node) in health.Vips)
                vips.Add(node is null ? 0 : 1, ("vip", vip));
            foreach (var (kind, count) in health.Problems)
                problems.Add(count, ("kind", kind));
        }

        return [quorum, vips, problems, faults];
    }

    /// <summary>The metrics of the certificates that dcp has loaded.</summary>
    internal static MetricFamily CollectCertificates(IEnumerable<(string File, DateTimeOffset NotAfter)> certificates)
    {
        MetricFamily expiry = new(
            "dcp.certificate.expiry.timestamp",
            "s",
            MetricType.Gauge,
            "Unix time at which a loaded certificate or its chain expires."
        );
        foreach (var (file, notAfter) in certificates)
            expiry.Add(notAfter.ToUnixTimeSeconds(), ("file", file));
        return expiry;
    }
}
