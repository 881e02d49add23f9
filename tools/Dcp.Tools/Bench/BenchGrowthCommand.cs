using System.CommandLine;
using Dcp.Bench;
using Dcp.Bench.Growth;
using Dcp.Cli;
using Dcp.Cli.Commands;
using Spectre.Console;

namespace Dcp.Tools.Bench;

/// <summary>
/// <c>dcp bench growth</c>: measures dcp at one size, at ten times and at a hundred times that size, to find costs that
/// grow faster than the work.
/// </summary>
internal static class BenchGrowthCommand
{
    internal static Command Create()
    {
        BenchVerb<GrowthOptions> verb = new(
            "growth",
            "How cost grows with the work: databases, users, pipelines, import, at 1x, 10x and 100x."
        );
        verb.Flag("--quick", "A tenth of the sizes, in half a minute.", o => o with { IsQuick = true });
        return verb.Create(
            async (options, run) => await new GrowthRunner(options, run).RunAsync(),
            BenchJson.Default.GrowthReport,
            report =>
            {
                GrowthTable.Write(AnsiConsole.Console, report);
                return ExitCode.Done;
            }
        );
    }
}
