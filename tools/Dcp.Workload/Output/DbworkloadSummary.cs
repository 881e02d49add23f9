using Dcp.Terminal;
using Dcp.Workload.Results;

namespace Dcp.Workload.Output;

/// <summary>A run's summary in dbworkload's format and with its names, so that results are easy to compare.</summary>
internal static class DbworkloadSummary
{
    /// <summary>The heading, operations and parameters, separated by blank lines.</summary>
    public static string Format(RunResult result)
    {
        var elapsed = result.EndTime - result.StartTime;
        var heading = SimpleTable.FormatPairs([
            ("run_name", result.RunName),
            ("start_time", $"{result.StartTime.UtcDateTime:yyyy-MM-dd HH:mm:ss}"),
            ("end_time", $"{result.EndTime.UtcDateTime:yyyy-MM-dd HH:mm:ss}"),
            ("test_duration", $"{(long)elapsed.TotalSeconds}"),
        ]);
        var operationsTable = OperationTable.Format(
            OperationColumn.SummaryColumns,
            result.Operations.OrderBy(o => o.Id, StringComparer.Ordinal).Select(o => PeriodRow.FromRun(o, result))
        );
        var parametersTable = SimpleTable.Format(
            [new("Parameter", IsNumber: false), new("Value", IsNumber: false)],
            [
                ["workload_path", result.Workload],
                [
                    "conn_params",
                    $"{{'conninfo': '{FormatConnInfo(result)}', 'autocommit': {ToPythonBoolean(GetOption(result, "autocommit"))}}}",
                ],
                ["conn_extras", "{}"],
                ["concurrency", $"{result.Connections}"],
                ["duration", GetOption(result, "duration")],
                ["iterations", GetOption(result, "iterations")],
                ["ramp", GetOption(result, "ramp")],
                [
                    "args",
                    $"{{{string.Join(", ", result.Arguments.Select(a => $"'{a.Key}': {ToPythonBoolean(a.Value)}"))}}}",
                ],
            ]
        );
        return $"{heading}\n{operationsTable}\n{parametersTable}";
    }

    private static string FormatConnInfo(RunResult result)
    {
        var name = GetOption(result, "app_name");
        if (name.Length == 0 || result.Uri.Contains("application_name=", StringComparison.Ordinal))
            return result.Uri;
        return $"{result.Uri}{(result.Uri.Contains('?', StringComparison.Ordinal) ? '&' : '?')}application_name={Uri.EscapeDataString(name)}";
    }

    private static string GetOption(RunResult result, string name) => result.Options.GetValueOrDefault(name, "");

    private static string ToPythonBoolean(string value) =>
        value switch
        {
            "true" => "True",
            "false" => "False",
            _ => value,
        };
}
