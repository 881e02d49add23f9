using Dcp.Server.Telemetry;

namespace Dcp.Server.Web.Exporters;

/// <summary>The metrics of problems on this host.</summary>
internal static class ProblemMetrics
{
    internal static IEnumerable<MetricFamily> Collect(Problems problems)
    {
        MetricFamily activeProblems = new(
            "dcp.problem.count",
            "{problem}",
            MetricType.UpDownCounter,
            "Current problems, as listed by SHOW PROBLEMS."
        );
        foreach (var kind in Enum.GetValues<ProblemKind>())
            activeProblems.Add(problems.GetActiveCount(kind), ("kind", kind.ToLabel()));
        MetricFamily lostLines = new(
            "dcp.log.lost",
            "{line}",
            MetricType.Counter,
            "Log lines that could not be written."
        );
        lostLines.Add(problems.GetTotalCount(ProblemKind.Log));
        return [activeProblems, lostLines];
    }
}
