using System.CommandLine;
using Dcp.Bench;
using Dcp.Bench.Overload;
using Dcp.Cli;
using Spectre.Console;

namespace Dcp.Tools.Bench;

/// <summary>
/// <c>dcp bench overload</c>: overloads a pool with clients that time out and retry, and measures goodput (responses
/// that arrive in time).
/// </summary>
internal static class BenchOverloadCommand
{
    internal static Command Create()
    {
        BenchCommandBuilder<OverloadOptions> verb = new(
            "overload",
            "Compare dcp's and PgBouncer's goodput under overload."
        );
        string[] targets = [BenchOptions.PgBouncer, BenchOptions.Dcp];
        string[] cases = [.. OverloadCase.All.Select(overloadCase => overloadCase.Name)];
        verb.AddChoices("--targets", targets, targets, "What to compare", (o, v) => o with { Targets = v });
        verb.AddChoices("--cases", [cases[0]], [.. cases, "all"], "Client behaviors", (o, v) =>
            o with
            {
                Cases = v.Contains("all") ? cases : v,
            }
        );
        verb.AddNumbers("--loads", [2, 10], "Load levels, as multiples of capacity", (o, v) => o with { Loads = v });
        verb.AddNumber("--seconds", 10, "Duration of each overload.", (o, v) => o with { Seconds = v });
        verb.AddNumber("--after", 8, "Seconds of normal load after the overload.", (o, v) => o with { After = v });
        verb.AddNumber("--attempts", 3, "Maximum attempts per job.", (o, v) => o with { Attempts = v });
        verb.AddNumber("--queue-timeout", null, "dcp's queue_timeout, in milliseconds.", (o, v) =>
            o with
            {
                QueueTimeout = v,
            }
        );
        verb.AddNumber("--tuned", null, "Also run PgBouncer with this query_wait_timeout, in milliseconds.", (o, v) =>
            o with
            {
                TunedWaitTimeout = v,
            }
        );
        verb.Add(BenchCommand.PgBouncerOption(), (o, v) => o with { PgBouncerPath = v });
        verb.Add(new ReportFileOption("--chart", "Also write an SVG chart to this file."), (o, v) =>
            o with
            {
                Chart = v!.FullName,
            }
        );
        return verb.Create(MeasureAsync, BenchJson.Default.OverloadReport, report =>
        {
            OverloadTable.Write(AnsiConsole.Console, report);
            return ExitCode.Success;
        });
    }

    private static async Task<OverloadReport?> MeasureAsync(OverloadOptions options, BenchRun run)
    {
        var report = await new OverloadRunner(options, run).RunAsync();
        if (options.Chart is { } file)
            await File.WriteAllTextAsync(file, OverloadChart.Draw(report), CancellationToken.None);
        return report;
    }
}
