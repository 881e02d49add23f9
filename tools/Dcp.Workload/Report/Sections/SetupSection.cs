using Dcp.Workload.Output;
using Dcp.Workload.Results;

namespace Dcp.Workload.Report.Sections;

/// <summary>The details that a reader needs to judge and reproduce the results.</summary>
internal static class SetupSection
{
    /// <summary>This option is shown above the table instead of in it.</summary>
    private const string CommandOption = "command";

    public static Section Create(RunGroup group)
    {
        return new Section(
            "Test setup",
            "machine, settings and command line",
            $"""
            {RenderCommands(group)}
            <div class="wide"><table class="facts conditions">
            <thead><tr><th></th>{ReportPage.RenderHeadings(group)}</tr></thead>
            <tbody>
            {Row("server version", run => run.ServerVersion)}
            {Row("URI", run => run.Uri)}
            {Row("started", run => Numbers.Time(run.StartTime))}
            {Row("ended", run => Numbers.Time(run.EndTime))}
            {Row("connections", run => Numbers.Whole(run.Connections))}
            {Row("worker processes", run => Numbers.Whole(run.Workers))}
            {Names(group, run => run.Options).Where(name => name != CommandOption).Select(name =>
                Row(name, run => Value(run.Options, name))
            )}
            {Names(group, run => run.Arguments).Select(name => Row(name, run => Value(run.Arguments, name)))}
            {Row("result file", run => run.RunName + RunResultFile.Extension)}
            </tbody></table></div>
            """
        );

        Html Row(string label, Func<RunResult, string> value)
        {
            string[] values =
            [
                .. group.Targets.Select(target => string.Join(", ", target.Rounds.Select(value).Distinct())),
            ];
            if (values.All(text => text.Length == 0))
                return Html.Empty;
            return values.Length > 1 && values.Distinct().Count() == 1
                ? (Html)$"""<tr><th scope="row">{label}</th><td colspan="{values.Length}">{values[0]}</td></tr>"""
                : (Html)$"""<tr><th scope="row">{label}</th>{values.Select(text => (Html)$"<td>{text}</td>")}</tr>""";
        }
    }

    private static Html RenderCommands(RunGroup group)
    {
        string[] commands =
        [
            .. group
                .Runs.Select(run =>
                    run.Options.TryGetValue(CommandOption, out var command) ? command : RunCommandLine.Format(run)
                )
                .Distinct(),
        ];
        return $"""
            <p>To repeat the test (passwords are omitted from URIs):</p><pre>{string.Join('\n', commands)}</pre>
            """;
    }

    private static IEnumerable<string> Names(
        RunGroup group,
        Func<RunResult, IReadOnlyDictionary<string, string>> table
    ) => group.Runs.SelectMany(run => table(run).Keys).Distinct();

    private static string Value(IReadOnlyDictionary<string, string> table, string name) =>
        table.GetValueOrDefault(name, "");
}
