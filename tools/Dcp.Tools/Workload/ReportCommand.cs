using System.CommandLine;
using Dcp.Cli;
using Dcp.Cli.Commands;
using Dcp.Workload.Report;

namespace Dcp.Tools.Workload;

/// <summary><c>dcp report DIR</c>: writes <c>report.html</c> and its figures from the results in a directory.</summary>
internal static class ReportCommand
{
    public static Command Create()
    {
        Argument<string> directory = new("DIR")
        {
            Description = "Directory with results of runs (*.run.json); the report is written next to them.",
        };
        Command command = new(
            "report",
            "Make report.html, which needs no network, and its figures as CSV and JSON, from results alone."
        )
        {
            directory,
        };
        return command.Runs(
            async (parsed, _) =>
            {
                List<string> damaged = [];
                var console = parsed.InvocationConfiguration;
                await console.Output.WriteLineAsync(ReportBuilder.Write(parsed.GetRequiredValue(directory), damaged));
                foreach (var complaint in damaged)
                    await Verb.ComplainAsync(console.Error, $"left out: {complaint}", ExitCode.BadInput);
                return damaged.Count == 0 ? ExitCode.Done : ExitCode.BadInput;
            }
        );
    }
}
