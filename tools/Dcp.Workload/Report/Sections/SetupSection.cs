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
            {RenderRow("server version", run => run.ServerVersion)}
            {RenderRow("URI", run => run.Uri)}
            {RenderRow("started", run => Numbers.Timestamp(run.StartTime))}
            {RenderRow("ended", run => Numbers.Timestamp(run.EndTime))}
            {RenderRow("connections", run => Numbers.Whole(run.Connections))}
            {RenderRow("worker processes", run => Numbers.Whole(run.Workers))}
            {GetSettingNames(group, run => run.Options).Where(name => name != CommandOption).Select(name =>
                RenderRow(name, run => GetSetting(run.Options, name))
            )}
            {GetSettingNames(group, run => run.Arguments).Select(name => RenderRow(name, run => GetSetting(run.Arguments, name)))}
            {RenderRow("result file", run => run.RunName + RunResultFile.Extension)}
            </tbody></table></div>
            """
        );

        Html RenderRow(string label, Func<RunResult, string> value)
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

    private static IEnumerable<string> GetSettingNames(
        RunGroup group,
        Func<RunResult, IReadOnlyDictionary<string, string>> getSettings
    ) => group.Runs.SelectMany(run => getSettings(run).Keys).Distinct();

    private static string GetSetting(IReadOnlyDictionary<string, string> settings, string name) =>
        settings.GetValueOrDefault(name, "");
}
