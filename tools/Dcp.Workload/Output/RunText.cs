using Dcp.Workload.Results;

namespace Dcp.Workload.Output;

/// <summary>The text printed at the end of a run: each level, then the totals.</summary>
internal static class RunText
{
    /// <param name="width">Terminal width. Null for files and pipes, which get dbworkload's format.</param>
    public static string Format(RunResult result, int? width = null)
    {
        var levels = result.Levels.Select(level =>
            $">>> {Numbers.CountWithNoun(level.Connections, "connection")}\n{FormatLevel(level.AsRun(result), width)}\n"
        );
        var totalsHeading = result.Levels.Count == 0 ? "" : ">>> all levels\n";
        return $"{string.Concat(levels)}{totalsHeading}{FormatLevel(result, width)}";
    }

    private static string FormatLevel(RunResult result, int? width) =>
        $"{RunErrors.Format(result, width)}{(width is int limit ? TerminalSummary.Format(result, limit) : DbworkloadSummary.Format(result))}\n"
        + RunExtraMetrics.Format(result, width);
}
