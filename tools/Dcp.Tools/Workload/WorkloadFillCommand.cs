using System.CommandLine;
using Dcp.Cli;
using Dcp.Cli.Commands;
using Dcp.Workload.DataGeneration;

namespace Dcp.Tools.Workload;

/// <summary><c>dcp workload fill</c>: writes test data to the existing tables of a database.</summary>
internal static class WorkloadFillCommand
{
    internal static Command Create()
    {
        var uri = WorkloadOptions.CreateUriOption();
        Option<string> rows = new("--rows")
        {
            Description = "Rows per table. TABLE=N overrides the number for one table.",
            HelpName = "N,TABLE=N",
            DefaultValueFactory = _ => "10000",
        };
        Option<string[]> columnValues = new("--set")
        {
            Description = "Values for a column: TABLE.COLUMN=a|b or TABLE.COLUMN=1..5.",
            HelpName = "TABLE.COLUMN=VALUES",
            DefaultValueFactory = _ => [],
        };
        Option<int> seed = new("--seed")
        {
            Description = "Random seed. The same seed generates the same data.",
            HelpName = "n",
            DefaultValueFactory = _ => 1,
        };
        Command command = new(
            "fill",
            "Generate test data that fits your tables' types and constraints. Tables that have rows are skipped."
        )
        {
            uri,
            rows,
            columnValues,
            seed,
        };
        return command.WithAction(
            async (parsed, interruption) =>
            {
                var options = FillOptions.Parse(
                    parsed.GetRequiredValue(rows),
                    parsed.GetValue(columnValues) ?? [],
                    parsed.GetValue(seed)
                );
                await SchemaFiller.RunAsync(
                    parsed.GetRequiredValue(uri),
                    options,
                    new ConsoleProgress(),
                    interruption.Token
                );
                return ExitCode.Success;
            }
        );
    }
}
