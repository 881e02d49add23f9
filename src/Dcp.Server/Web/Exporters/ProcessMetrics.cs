using Dcp.Server.Admin;
using Dcp.Server.Session;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Web.Exporters;

/// <summary>The metrics of the whole process.</summary>
internal static class ProcessMetrics
{
    internal static IEnumerable<MetricFamily> Collect(IPoolerControl control)
    {
        var host = control.Host;
        MetricFamily build = new("dcp.build.info", "", MetricType.Gauge, "Version and transport; always 1.");
        build.Add(1, ("version", control.Version), ("transport", control.TransportName));
        return
        [
            build,
            CreateSingleValue("process.uptime", "s", MetricType.Gauge, "Time since startup.", host.Uptime.TotalSeconds),
            CreateSingleValue(
                "process.cpu.time",
                "s",
                MetricType.Counter,
                "User and system CPU time.",
                Environment.CpuUsage.TotalTime.TotalSeconds
            ),
            CreateSingleValue(
                "process.memory.usage",
                "By",
                MetricType.UpDownCounter,
                "Physical memory in use.",
                Environment.WorkingSet
            ),
            CreateSingleValue(
                "dcp.gc.pause.time",
                "s",
                MetricType.Counter,
                "Time spent in garbage collection pauses.",
                GC.GetTotalPauseDuration().TotalSeconds
            ),
            CreateSingleValue("dcp.reactor.count", "{thread}", MetricType.Gauge, "Event loops.", host.Reactors.Count),
            CreateSingleValue(
                "dcp.client.count",
                "{connection}",
                MetricType.UpDownCounter,
                "Connected clients, including those logging in.",
                host.ClientCount
            ),
            CreateSingleValue(
                "dcp.client.limit",
                "{connection}",
                MetricType.Gauge,
                "max_client_conn.",
                host.Settings.MaxClientConn
            ),
            CreateSingleValue(
                "dcp.paused",
                "",
                MetricType.Gauge,
                "1 while all databases are paused.",
                host.Pools.IsAllPaused ? 1 : 0
            ),
            CreateSingleValue(
                "dcp.ready",
                "",
                MetricType.Gauge,
                "1 while /ready reports ready.",
                control.IsShuttingDown || (host.NotReadyReason ?? host.UnhealthyReason) is not null ? 0 : 1
            ),
            .. CollectHeadroom(host),
            CollectCloses(host.Log.CloseCounts),
        ];
    }

    private static MetricFamily[] CollectHeadroom(SessionHost host) =>
        [
            CreateSingleValue(
                "dcp.reactor.delay.max",
                "s",
                MetricType.Gauge,
                "Longest sampled delay of an event loop in the last one to two minutes.",
                host.LoopDelays.Max(delay => delay.RecentMax).TotalSeconds
            ),
            CreateSingleValue(
                "dcp.memory.used",
                "By",
                MetricType.Gauge,
                "Memory that counts toward the heap limit.",
                host.Memory.UsedBytes
            ),
            CreateSingleValue(
                "dcp.memory.limit",
                "By",
                MetricType.Gauge,
                "Heap limit. dcp refuses large requests above 55 % of it.",
                host.Memory.Limit
            ),
        ];

    private static MetricFamily CollectCloses(CloseCounts closes)
    {
        MetricFamily closed = new(
            "dcp.connection.closed",
            "{connection}",
            MetricType.Counter,
            "Closed connections by side and reason."
        );
        foreach (var (side, reason, count) in closes.All)
            closed.Add(count, ("side", side.ToLabel()), ("reason", reason));
        return closed;
    }

    private static MetricFamily CreateSingleValue(string name, string unit, MetricType type, string help, double value)
    {
        MetricFamily family = new(name, unit, type, help);
        family.Add(value);
        return family;
    }
}
