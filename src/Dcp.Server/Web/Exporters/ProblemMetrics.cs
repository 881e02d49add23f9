using Dcp.Server.Telemetry;

namespace Dcp.Server.Web.Exporters;

/// <summary>The metrics of problems on this host.</summary>
internal static class ProblemMetrics
{
    internal static IEnumerable<MetricFamily> Collect(Problems problems)
    {
        MetricFamily now = new(
            "dcp.problem.count",
            "{problem}",
            MetricType.UpDownCounter,
            "Current problems, as listed by SHOW PROBLEMS."
        );
        foreach (var kind in Enum.GetValues<ProblemKind>())
            now.Add(problems.GetActiveCount(kind), ("kind", kind.ToLabel()));
        MetricFamily lost = new("dcp.log.lost", "{line}", MetricType.Counter, "Log lines that could not be written.");
        lost.Add(problems.GetTotalCount(ProblemKind.Log));
        return [now, lost];
    }
}
