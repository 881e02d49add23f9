using System.CommandLine;
using Dcp.Bench;
using Dcp.Bench.Growth;
using Dcp.Cli;
using Spectre.Console;

namespace Dcp.Tools.Bench;

/// <summary>
/// <c>dcp bench growth</c>: measures dcp at 1, 10 and 100 times a base size, to find costs that grow faster than
/// linearly.
/// </summary>
internal static class BenchGrowthCommand
{
    internal static Command Create()
    {
        BenchCommandBuilder<GrowthOptions> verb = new(
            "growth",
            "Measure the cost of databases, users, pipelines and imports at 1x, 10x and 100x scale."
        );
        verb.AddFlag("--quick", "Use a tenth of each size. Takes about 30 seconds.", o => o with { IsQuick = true });
        return verb.Create(
            async (options, run) => await new GrowthRunner(options, run).RunAsync(),
            BenchJson.Default.GrowthReport,
            report =>
            {
                GrowthTable.Write(AnsiConsole.Console, report);
                return ExitCode.Success;
            }
        );
    }
}
