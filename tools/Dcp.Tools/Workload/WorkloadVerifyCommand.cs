using System.CommandLine;
using Dcp.Cli;
using Dcp.Cli.Commands;
using Dcp.Workload;
using Dcp.Workload.Workloads;

namespace Dcp.Tools.Workload;

/// <summary><c>dcp workload verify NAME</c>: checks after a run that the data is complete and consistent.</summary>
internal static class WorkloadVerifyCommand
{
    internal static Command Create()
    {
        var name = WorkloadOptions.CreateNameArgument();
        var uri = WorkloadOptions.CreateUriOption();
        Command command = new(
            "verify",
            "Check a workload's data for consistency. Lists any violations and exits with 4."
        )
        {
            name,
            uri,
        };
        return command.WithAction(
            (parsed, interruption) =>
                RunAsync(
                    parsed.GetRequiredValue(name),
                    WorkloadOptions.CheckUri(parsed.GetRequiredValue(uri)),
                    interruption.Token
                )
        );
    }

    private static async Task<int> RunAsync(string name, string uri, CancellationToken cancellation)
    {
        var checks = await WorkloadVerification.RunAsync(name, uri, cancellation);
        foreach (var check in checks)
        {
            if (check.ViolatingRows == 0)
                Console.WriteLine($"ok: {check.Invariant} ({check.CheckedRows:N0} checked)");
            else
                Console.Error.WriteLine(DescribeViolation(check));
        }

        var violationCount = checks.Count(c => c.ViolatingRows > 0);
        var message = $"{name}: {violationCount} of {checks.Count} checks found a violation";
        return violationCount == 0
            ? ExitCode.Success
            : await Verb.ReportErrorAsync(Console.Error, message, ExitCode.Violation);
    }

    private static string DescribeViolation(WorkloadCheck check)
    {
        var examples = string.Join("; ", check.Examples);
        var ellipsis = check.ViolatingRows > check.Examples.Count ? "; ..." : "";
        return $"WRONG: {check.Invariant}: violated by {check.ViolatingRows:N0} of {check.CheckedRows:N0}: {examples}{ellipsis}";
    }
}
