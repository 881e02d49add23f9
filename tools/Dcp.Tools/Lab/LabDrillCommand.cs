using System.CommandLine;
using System.CommandLine.Parsing;
using System.Globalization;
using Dcp.Cli;
using Dcp.Lab;
using Dcp.Lab.Drill;

namespace Dcp.Tools.Lab;

/// <summary><c>dcp lab drill</c>: injects faults, and exits with code 4 if it finds a violation.</summary>
internal static class LabDrillCommand
{
    private static readonly Option<int> s_rounds = new("--rounds", "-n")
    {
        Description = "Number of times to inject each fault.",
        DefaultValueFactory = _ => 1,
    };
    private static readonly Option<int?> s_totalFaults = new("--total")
    {
        Description = "Total number of faults, instead of --rounds.",
        HelpName = "N",
    };
    private static readonly Option<int> s_busyProcesses = new("--load")
    {
        Description = "Number of CPU-bound processes to run during the drill.",
        DefaultValueFactory = _ => 0,
    };
    private static readonly Option<int> s_connectTimeout = new("--patience")
    {
        Description =
            "Connect timeout in milliseconds. Raise it on a busy machine, so that slow responses do not count "
            + "as an outage.",
        DefaultValueFactory = _ => (int)DrillPlan.DefaultConnectTimeout.TotalMilliseconds,
    };
    private static readonly Option<int> s_port = new("--port")
    {
        Description = "Port of the VIP that clients connect to. Change it to measure another proxy in the lab.",
        DefaultValueFactory = _ => LabPlan.PoolerPort,
    };

    private static readonly Option<string[]> s_faults = new("--faults")
    {
        Description =
            $"Faults to inject: any of {string.Join(", ", DrillFaultNames.All)} (default all that the lab supports).",
        HelpName = "X,X",
        AllowMultipleArgumentsPerToken = true,
    };

    private static readonly ReportFileOption s_reportFile = new();

    internal static Command Create()
    {
        s_rounds.Validators.Add(result => RequireRange(result, "--rounds", 1, 10_000));
        s_totalFaults.Validators.Add(result => RequireRange(result, "--total", 1, 10_000));
        s_busyProcesses.Validators.Add(result => RequireRange(result, "--load", 0, 1024));
        s_connectTimeout.Validators.Add(result => RequireRange(result, "--patience", 20, 10_000));
        s_port.Validators.Add(result => RequireRange(result, "--port", 1, 65_535));
        Command command = new(
            "drill",
            "Inject faults into the host that holds the VIP and into the database, and measure the effect on clients."
        )
        {
            s_rounds,
            s_totalFaults,
            s_faults,
            s_busyProcesses,
            s_connectTimeout,
            s_port,
            s_reportFile,
        };
        return command.WithLabAction(
            async (parsed, lab, cancellation) =>
            {
                IReadOnlyList<DrillFault> requestedFaults =
                [
                    .. (parsed.GetValue(s_faults) ?? [])
                        .SelectMany(words => words.Split(',', StringSplitOptions.RemoveEmptyEntries))
                        .Select(DrillFaultNames.Parse),
                ];
                LabHosts hosts = new(lab);
                var faults = DrillPlan.SelectFaults(requestedFaults, hosts.Info, LabRequirements.CanDropPackets);
                DrillRunner runner = new(hosts, Console.Error.WriteLine, TimeProvider.System);
                DrillPlan plan = new()
                {
                    Faults = faults,
                    RoundCount = parsed.GetValue(s_totalFaults) ?? faults.Count * parsed.GetValue(s_rounds),
                    ConnectTimeout = TimeSpan.FromMilliseconds(parsed.GetValue(s_connectTimeout)),
                    Port = parsed.GetValue(s_port),
                    BusyProcessCount = parsed.GetValue(s_busyProcesses),
                };
                try
                {
                    await runner.RunAsync(plan, cancellation);
                }
                finally
                {
                    // Report the completed rounds even after an interruption or a failure.
                    if (runner.Report is { Rounds.Count: > 0 } report)
                    {
                        Console.Write(report.ToText());
                        await s_reportFile.WriteAsync(parsed, report, DrillReportJson.Default.DrillReport);
                    }
                }

                return runner.Report.HasViolations ? ExitCode.Violation : ExitCode.Success;
            }
        );
    }

    private static void RequireRange(OptionResult result, string name, int min, int max)
    {
        if (
            result.Tokens is [var token]
            && (
                !int.TryParse(token.Value, NumberStyles.None, CultureInfo.InvariantCulture, out var value)
                || value < min
                || value > max
            )
        )
            result.AddError($"{name} must be between {min} and {max}");
    }
}
