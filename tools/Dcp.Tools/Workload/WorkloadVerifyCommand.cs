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
        Argument<string> name = new("workload") { Description = "Workload name; see 'dcp workload list'." };
        var uri = WorkloadOptions.Uri();
        Command command = new(
            "verify",
            "Check a workload's data for consistency. Lists any violations and exits with 4."
        )
        {
            name,
            uri,
        };
        return command.Runs(
            (parsed, interruption) =>
                RunAsync(parsed.GetRequiredValue(name), parsed.GetRequiredValue(uri), interruption.Token)
        );
    }

    private static async Task<int> RunAsync(string name, string uri, CancellationToken cancellation)
    {
        var checks = await WorkloadVerification.RunAsync(name, uri, cancellation);
        foreach (var check in checks)
        {
            if (check.Wrong == 0)
                await Console.Out.WriteLineAsync($"ok: {check.Claim} ({check.Checked:N0} checked)");
            else
                await Console.Error.WriteLineAsync(Complaint(check));
        }

        var violated = checks.Count(c => c.Wrong > 0);
        var found = $"{name}: {violated} of {checks.Count} checks found a violation";
        return violated == 0 ? ExitCode.Done : await Verb.ComplainAsync(Console.Error, found, ExitCode.Violation);
    }

    private static string Complaint(WorkloadCheck check)
    {
        var examples = string.Join("; ", check.Examples);
        var more = check.Wrong > check.Examples.Count ? "; ..." : "";
        return $"WRONG: {check.Claim}: violated by {check.Wrong:N0} of {check.Checked:N0}: {examples}{more}";
    }
}
