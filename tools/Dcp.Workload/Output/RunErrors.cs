using Dcp.Terminal;
using Dcp.Workload.Results;

namespace Dcp.Workload.Output;

/// <summary>
/// Lists a run's errors. They are printed first, because the statistics cover only successful operations.
/// </summary>
internal static class RunErrors
{
    /// <summary>Empty when nothing failed.</summary>
    /// <param name="width">Terminal width; null for no limit.</param>
    public static string Format(RunResult result, int? width = null)
    {
        if (result.Errors.Count == 0)
            return "";
        var heading = RunDamage.Describe(result) is { } damage
            ? $"FAILED: {damage}. The results cover only successful operations and are unreliable."
            : $"Errors: {Numbers.CountWithNoun(result.Errors.Sum(error => error.Count), "operation")} failed.";
        return $"{TextWidth.Wrap(heading, width ?? int.MaxValue)}\n\n{FormatTable(result, width)}\n";
    }

    private static string FormatTable(RunResult result, int? width) =>
        SimpleTable.Format(
            [
                new("Operation", IsNumber: false),
                new("SQLSTATE", IsNumber: false),
                new("Count"),
                new("Example", IsNumber: false),
            ],
            [
                .. result.Errors.Select(e =>
                    (IReadOnlyList<string>)
                        [e.Operation, e.SqlState, Numbers.Whole(e.Count), e.Example.ReplaceLineEndings(" ")]
                ),
            ],
            width
        );
}
