using System.CommandLine;
using Dcp.Cli;
using Dcp.Cli.Commands;
using Dcp.Terminal;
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
            Description = "Rows per table. TABLE=N overrides the number for one table, and 0,TABLE=N fills no other.",
            HelpName = "N,TABLE=N",
            DefaultValueFactory = _ => "10000",
        };
        Option<string[]> columnValues = new("--set")
        {
            Description = "Values for a column: TABLE.COLUMN=a|b, or a range of numbers or dates such as 1..5.",
            HelpName = "TABLE.COLUMN=VALUES",
            DefaultValueFactory = _ => [],
        };
        Option<int> seed = new("--seed")
        {
            Description = "Random seed. The same seed generates the same data.",
            HelpName = "n",
            DefaultValueFactory = _ => 1,
        };
        Option<bool> yes = new("--yes", "-y") { Description = "Do not ask before filling tables that were not named." };
        Command command = new(
            "fill",
            "Generate test data that fits your tables' types and constraints. Tables that have rows are skipped."
        )
        {
            uri,
            rows,
            columnValues,
            seed,
            yes,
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
                    WorkloadOptions.AnnounceTarget(parsed.GetRequiredValue(uri)),
                    options,
                    plan => ConfirmAsync(plan, parsed.GetValue(yes), interruption.Token),
                    new ConsoleProgress(),
                    interruption.Token
                );
                return ExitCode.Success;
            }
        );
    }

    private static async Task ConfirmAsync(
        IReadOnlyList<FillStep> plan,
        bool isConfirmed,
        CancellationToken cancellation
    )
    {
        foreach (var step in plan)
            Console.WriteLine($"plan: up to {step.Rows:N0} rows for {step.TableName}");
        var unnamed = string.Join(", ", plan.Where(step => step.IsUnnamed).Select(step => step.TableName));
        if (unnamed.Length == 0)
            return;
        Console.Error.WriteLine(
            $"dcp: warning: this also fills tables that --rows does not name: {unnamed}. "
                + "To leave them empty, use --rows 0,TABLE=N."
        );
        if (isConfirmed || Console.IsInputRedirected || Console.IsErrorRedirected)
            return;
        Console.Error.Write("Fill these tables too? [y/N] ");

        // The console's own asynchronous read blocks, and would ignore Ctrl-C.
        var answer = await Task.Run(Console.ReadLine).WaitAsync(cancellation);
        if (answer?.Trim().ToUpperInvariant() is not ("Y" or "YES"))
            throw new BadInputException("canceled; no table was changed");
    }
}
