using System.CommandLine;
using Dcp.Bench;
using Dcp.Bench.Overload;
using Dcp.Cli;
using Dcp.Cli.Commands;
using Spectre.Console;

namespace Dcp.Tools.Bench;

/// <summary>
/// <c>dcp bench overload</c>: offers more work than a pool can do, from clients that give up and retry, and counts the
/// answers that arrive in time.
/// </summary>
internal static class BenchOverloadCommand
{
    internal static Command Create()
    {
        BenchVerb<OverloadOptions> verb = new("overload", "Useful answers when clients give up: dcp and PgBouncer.");
        string[] targets = [BenchOptions.PgBouncer, BenchOptions.Dcp];
        string[] cases = [.. OverloadCase.All.Select(kind => kind.Name)];
        verb.Words("--targets", targets, targets, "What to compare", (o, v) => o with { Targets = v });
        verb.Words("--cases", [cases[0]], [.. cases, "all"], "Kinds of clients", (o, v) =>
            o with
            {
                Cases = v.Contains("all") ? cases : v,
            }
        );
        verb.Numbers("--loads", [2, 10], "Overloads, in multiples of the capacity", (o, v) => o with { Loads = v });
        verb.Number("--seconds", 10, "Length of an overload.", (o, v) => o with { Seconds = v });
        verb.Number("--after", 8, "Seconds of normal load after it.", (o, v) => o with { After = v });
        verb.Number("--attempts", 3, "Of each job.", (o, v) => o with { Attempts = v });
        verb.Number("--queue-timeout", null, "dcp's queue_timeout, in milliseconds.", (o, v) =>
            o with
            {
                QueueTimeout = v,
            }
        );
        verb.Add(BenchCommand.PgBouncerOption(), (o, v) => o with { PgBouncerPath = v });
        verb.Add(new ReportFileOption("--chart", "Also draw a chart in this SVG file."), (o, v) =>
            o with
            {
                Chart = v!.FullName,
            }
        );
        return verb.Create(MeasureAsync, BenchJson.Default.OverloadReport, report =>
        {
            OverloadTable.Write(AnsiConsole.Console, report);
            return ExitCode.Done;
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
