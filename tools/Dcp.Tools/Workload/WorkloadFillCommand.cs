using System.CommandLine;
using Dcp.Cli;
using Dcp.Cli.Commands;
using Dcp.Workload.Filling;

namespace Dcp.Tools.Workload;

/// <summary><c>dcp workload fill</c>: writes test data to the existing tables of a database.</summary>
internal static class WorkloadFillCommand
{
    internal static Command Create()
    {
        var uri = WorkloadOptions.Uri();
        Option<string> rows = new("--rows")
        {
            Description = "Rows of each table; TABLE=N says it of one.",
            HelpName = "N,TABLE=N",
            DefaultValueFactory = _ => "10000",
        };
        Option<string[]> values = new("--set")
        {
            Description = "What a column may hold: TABLE.COLUMN=one|another, or TABLE.COLUMN=1..5.",
            HelpName = "TABLE.COLUMN=VALUES",
            DefaultValueFactory = _ => [],
        };
        Option<int> seed = new("--seed")
        {
            Description = "Where random numbers begin: the same seed makes the same data.",
            HelpName = "n",
            DefaultValueFactory = _ => 1,
        };
        Command command = new(
            "fill",
            "Make test data for your own tables, as their types, keys and checks allow; tables with rows are left alone."
        )
        {
            uri,
            rows,
            values,
            seed,
        };
        return command.Runs(
            async (parsed, interruption) =>
            {
                var options = FillOptions.Parse(
                    parsed.GetRequiredValue(rows),
                    parsed.GetValue(values) ?? [],
                    parsed.GetValue(seed)
                );
                await SchemaFill.RunAsync(
                    parsed.GetRequiredValue(uri),
                    options,
                    new ConsoleProgress(),
                    interruption.Token
                );
                return ExitCode.Done;
            }
        );
    }
}
