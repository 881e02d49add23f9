using System.CommandLine;
using Dcp.Cli.Admin;
using Dcp.Client;

namespace Dcp.Cli.Commands;

/// <summary>
/// <c>dcp problems</c>: prints the current rows of SHOW PROBLEMS. Exit code 0 without any, 4 with some, and otherwise
/// as for <c>dcp admin</c>.
/// </summary>
internal static class ProblemsCommand
{
    private static readonly string[] s_severities = ["info", "warning", "critical"];

    internal static Command Create()
    {
        ConsoleOptions consoleOptions = new("dcp problems");
        Option<string> severityOption = new("--severity")
        {
            Description = "Ignore problems below this severity. A planned state, such as a pause, is info.",
            DefaultValueFactory = _ => s_severities[0],
        };
        severityOption.AcceptOnlyFromAmong(s_severities);
        Option<bool> jsonOption = new("--json") { Description = "Print the problems as JSON." };
        Command command = new("problems", "List the current problems of a running dcp. Exits with 4 if there are any.")
        {
            consoleOptions.Arguments,
            consoleOptions.ConfigOption,
            consoleOptions.UserOption,
            severityOption,
            jsonOption,
        };
        return command.WithAction(
            async (parsed, interruption) =>
            {
                var streams = parsed.InvocationConfiguration;
                using var client = await ConsoleLogin.ConnectAsync(
                    await consoleOptions.ReadAloneAsync(parsed, interruption.Token),
                    interruption.Token
                );
                var all = await client.QueryAsync("SHOW PROBLEMS", interruption.Token);
                var current = SelectCurrent(all, parsed.GetRequiredValue(severityOption));
                await streams.Output.WriteAsync(
                    parsed.GetValue(jsonOption) ? ResultFormatter.FormatJson(current) : Format(current)
                );
                return current.Rows.Count == 0 ? ExitCode.Success : ExitCode.Violation;
            },
            badInputCode: ExitCode.BadUsage,
            interruptedMessage: null
        );
    }

    private static SimpleQueryResult SelectCurrent(SimpleQueryResult all, string minSeverity)
    {
        var (rows, ignored) = (all.RowsByColumn(), s_severities.TakeWhile(severity => severity != minSeverity));
        return all with
        {
            Rows = [.. all.Rows.Where((_, i) => rows[i]["until"] == "" && !ignored.Contains(rows[i]["severity"]))],
        };
    }

    private static string Format(SimpleQueryResult problems) =>
        problems.Rows.Count == 0
            ? "no problems\n"
            : string.Concat(
                problems
                    .RowsByColumn()
                    .Select(row => ResultFormatter.Sanitize($"{row["severity"]} [{row["kind"]}] {row["text"]}") + "\n")
            );
}
