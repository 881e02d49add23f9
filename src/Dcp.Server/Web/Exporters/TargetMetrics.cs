using Dcp.Server.Admin;
using Dcp.Server.Admin.Shows;
using Dcp.Server.Frontends;
using static Dcp.Server.Web.Exporters.MetricType;

namespace Dcp.Server.Web.Exporters;

/// <summary>The metrics of frontends, and of the targets of frontends and databases.</summary>
internal static class TargetMetrics
{
    private static readonly Metric<FrontendSnapshot>[] s_frontendMetrics =
    [
        new("dcp.frontend.session.count", "{connection}", Gauge, "Current client connections.", f => f.ClientCount),
        new("dcp.frontend.session.limit", "{connection}", Gauge, "maxconn; 0 is unlimited.", f => f.Config.MaxConn),
        new("dcp.frontend.queue.length", "{connection}", Gauge, "Clients waiting for a backend server.", f =>
            f.WaitingCount
        ),
        new("dcp.frontend.sessions", "{connection}", Counter, "Total client connections.", f => f.TotalConnections),
        new("dcp.frontend.received", "By", Counter, "Bytes from clients.", f => f.BytesReceived),
        new("dcp.frontend.sent", "By", Counter, "Bytes to clients.", f => f.BytesSent),
        new("dcp.frontend.denied", "{connection}", Counter, "Rejected clients.", f => f.DeniedCount),
        new("dcp.frontend.errors", "{connection}", Counter, "Clients that reached no server.", f => f.FailedCount),
        new("dcp.frontend.retries", "{attempt}", Counter, "Connection retries.", f => f.Retries),
    ];

    private static readonly Metric<TargetRow>[] s_targetMetrics =
    [
        new("dcp.target.up", "", Gauge, "1 while the target is up.", t => t.Target.IsServing ? 1 : 0),
        new("dcp.target.connection.count", "{connection}", Gauge, "Current connections to the target.", t =>
            t.Target.ConnectionCount
        ),
        new("dcp.target.weight", "", Gauge, "Effective weight, including slow start.", t => t.Weight),
        new("dcp.target.connections", "{connection}", Counter, "Connections assigned to the target.", t =>
            t.Target.ChosenCount
        ),
        new("dcp.target.connect_errors", "{attempt}", Counter, "Failed connection attempts.", t =>
            t.Target.ConnectErrors
        ),
        new("dcp.target.check.failures", "{check}", Counter, "Failed health checks.", t => t.Report?.FailureCount),
        new("dcp.target.downs", "{event}", Counter, "Times that the target was marked down.", t => t.Report?.DownCount),
        new("dcp.target.check.duration", "s", Gauge, "Duration of the last health check.", t =>
            t.Report?.LastResult?.Duration.TotalSeconds
        ),
        new("dcp.target.lag", "s", Gauge, "Replication lag of the standby, if measured.", t =>
            t.Target.Lag.Status.Lag?.TotalSeconds
        ),
        new("dcp.target.round_trip", "s", Gauge, "Network round trip to the target, if measured.", t =>
            t.Target.RoundTrip.Value?.TotalSeconds
        ),
    ];

    internal static IEnumerable<MetricFamily> Collect(IPoolerControl control, TimeProvider clock)
    {
        (FrontendSnapshot, (string, string)[])[] frontends =
        [
            .. from frontend in control.Frontends.All
            let snapshot = frontend.Snapshot()
            select (snapshot, new[] { ("frontend", snapshot.Config.Name) }),
        ];
        (TargetRow, (string, string)[])[] targets =
        [
            .. from row in TargetRow.ReadAll(control, clock)
            let address = row.Target.EndPoint?.ToString() ?? ""
            select (
                row,
                new[] { ("kind", row.Kind), ("owner", row.Set.Name), ("target", row.Target.Name), ("address", address) }
            ),
        ];
        return
        [
            .. s_frontendMetrics.Select(metric => metric.Collect(frontends)),
            .. s_targetMetrics.Select(metric => metric.Collect(targets)),
        ];
    }
}
