using Dcp.Terminal;
using Dcp.Workload.Report;
using Dcp.Workload.Results;

namespace Dcp.Tools;

/// <summary>The last screen of the demo and of the experiment: the answer, and the report's path.</summary>
internal static class ReportEnding
{
    internal static string Format(IReadOnlyList<RunResult> runs, string reportPath) =>
        (ReportBuilder.GetAnswer(runs) is { } answer ? $"\n{answer.Format(TextWidth.GetOutputWidth())}\n" : "")
        + $"\nReport: {reportPath}";
}
