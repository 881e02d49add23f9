using System.CommandLine;
using Dcp.Cli;
using Dcp.Cli.Commands;
using Dcp.Terminal;
using Dcp.Workload.Workloads;

namespace Dcp.Tools.Workload;

/// <summary><c>dcp workload list</c>: lists the workloads and their arguments.</summary>
internal static class WorkloadListCommand
{
    private const string ScriptHelp = """

        FILE.sql: your own workload, written as pgbench scripts
        a.sql+b.sql: each cycle runs both in order; a.sql@3,b.sql@1: each cycle runs one, chosen by weight
        DIRECTORY: its files in name order; init.sql creates the data and verify.sql checks it
        'dcp workload list FILE.sql' checks a file and lists the variables that you can pass as arguments.

        """;

    internal static Command Create()
    {
        Argument<string?> name = new("workload")
        {
            Description = "Show only this workload or these SQL files.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        Command command = new("list", "List the workloads with their transactions and arguments.") { name };
        return command.WithAction(
            async (parsed, _) =>
            {
                var text = parsed.GetValue(name) is string workloadName
                    ? Describe(WorkloadRegistry.Find(workloadName))
                    : string.Join('\n', WorkloadRegistry.All.Select(Describe)) + ScriptHelp;
                await Console.Out.WriteAsync(text);
                return ExitCode.Success;
            }
        );
    }

    private static string Describe(IWorkload workload) =>
        $"{workload.Name}: {workload.Description}\n"
        + $"transactions: {string.Join(", ", workload.Operations)}\n"
        + (workload.InitArguments.Count == 0 ? "" : $"\n{FormatTable("Init argument", workload.InitArguments)}")
        + $"\n{FormatTable("Run argument", workload.Arguments)}";

    private static string FormatTable(string heading, IReadOnlyList<WorkloadArgument> arguments) =>
        SimpleTable.Format(
            [
                new(heading, IsNumber: false),
                new("Default"),
                new("Allowed", IsNumber: false),
                new("Meaning", IsNumber: false),
            ],
            [
                .. arguments.Select(a =>
                    (IReadOnlyList<string>)[a.Name, a.Default ?? "required", a.AllowedValues, a.Description]
                ),
            ],
            TextWidth.GetTerminalWidth()
        );
}
