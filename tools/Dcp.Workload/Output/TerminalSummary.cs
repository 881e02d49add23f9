using Dcp.Terminal;
using Dcp.Workload.Results;

namespace Dcp.Workload.Output;

/// <summary>A run's summary for a terminal, with as many columns as fit.</summary>
internal static class TerminalSummary
{
    // Options with these values are not worth showing.
    private static readonly string[] DefaultValues = ["", "0", "true"];

    public static string Format(RunResult result, int width)
    {
        var elapsed = result.EndTime - result.StartTime;
        var heading =
            $"{result.RunName}: {result.Workload} on {result.Target} ({result.ServerVersion}) "
            + $"for {Numbers.Duration(elapsed)}, "
            + $"{Numbers.CountWithNoun(result.Connections, "connection")} "
            + $"from {Numbers.CountWithNoun(result.Workers, "process", "processes")}.";
        var operationsTable = OperationTable.Format(
            OperationColumn.SummaryColumns,
            result.Operations.Select(operation => PeriodRow.FromRun(operation, result)),
            width
        );
        var options = result.Options.Where(option => !DefaultValues.Contains(option.Value)).Select(FormatPair);
        var parametersTable = SimpleTable.Format(
            [new("Parameter", IsNumber: false), new("Value", IsNumber: false)],
            [
                ["connected to", result.Uri],
                ["options", string.Join(", ", options)],
                ["arguments", string.Join(", ", result.Arguments.Select(FormatPair))],
            ],
            width
        );
        return $"{TextWidth.Wrap(heading, width)}\n\n{operationsTable}\n{parametersTable}";

        static string FormatPair(KeyValuePair<string, string> pair) =>
            $"{pair.Key.Replace('_', ' ')} {(pair.Value is "true" or "false" ? pair.Value == "true" ? "yes" : "no" : pair.Value)}";
    }
}
