using System.CommandLine;
using Dcp.Cli;
using Dcp.Cli.Commands;
using Dcp.Workload.Report;

namespace Dcp.Tools.Workload;

/// <summary>
/// <c>dcp report DIR</c>: writes <c>report.html</c> and its data files from the results in a directory.
/// </summary>
internal static class ReportCommand
{
    public static Command Create()
    {
        Argument<string> directory = new("DIR")
        {
            Description = "Directory with run results (*.run.json). The report is written there too.",
        };
        Command command = new(
            "report",
            "Generate an HTML report from saved results. It works offline, and its data is saved as CSV and JSON."
        )
        {
            directory,
        };
        return command.WithAction(
            async (parsed, _) =>
            {
                List<string> fileProblems = [];
                var invocation = parsed.InvocationConfiguration;
                await invocation.Output.WriteLineAsync(
                    ReportBuilder.Write(parsed.GetRequiredValue(directory), fileProblems)
                );
                foreach (var problem in fileProblems)
                    await Verb.ReportErrorAsync(invocation.Error, $"skipped: {problem}", ExitCode.BadInput);
                return fileProblems.Count == 0 ? ExitCode.Success : ExitCode.BadInput;
            }
        );
    }
}
