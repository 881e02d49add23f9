using System.CommandLine;
using Dcp.Cli;
using Dcp.Lab;
using Dcp.Lab.Drill;

namespace Dcp.Tools.Lab;

/// <summary><c>dcp lab soak</c>: exits with code 4 if a busy host was treated as failed.</summary>
internal static class LabSoakCommand
{
    private static readonly Option<double> s_minutes = new("--minutes")
    {
        Description = "Duration of the test.",
        DefaultValueFactory = _ => 10,
    };
    private static readonly ReportFileOption s_reportFile = new();

    internal static Command Create()
    {
        s_minutes.Validators.Add(result =>
        {
            if (result.GetValueOrDefault<double>() is not (> 0 and <= 1440))
                result.AddError("--minutes must be greater than 0 and at most 1440");
        });
        Command command = new("soak", "Saturate the CPUs on all hosts, and check that none is declared dead.")
        {
            s_minutes,
            s_reportFile,
        };
        return command.WithLabAction(
            async (parsed, lab, cancellation) =>
            {
                SoakRunner runner = new(new LabHosts(lab), Console.Error.WriteLine, TimeProvider.System);
                var report = await runner.RunAsync(TimeSpan.FromMinutes(parsed.GetValue(s_minutes)), cancellation);
                Console.Write(report.ToText());
                await s_reportFile.WriteAsync(parsed, report, SoakReportJson.Default.SoakReport);
                cancellation.ThrowIfCancellationRequested();
                return report.HasViolations ? ExitCode.Violation : ExitCode.Success;
            }
        );
    }
}
