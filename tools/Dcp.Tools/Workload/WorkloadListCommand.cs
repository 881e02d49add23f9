using System.CommandLine;
using Dcp.Cli;
using Dcp.Cli.Commands;
using Dcp.Terminal;
using Dcp.Workload.Output;
using Dcp.Workload.Workloads;

namespace Dcp.Tools.Workload;

/// <summary><c>dcp workload list</c>: the workloads and their arguments.</summary>
internal static class WorkloadListCommand
{
    private const string Scripts = """

        FILE.sql: your own, from SQL files in the form of pgbench's scripts
        a.sql+b.sql: several in order in each cycle; a.sql@3,b.sql@1: one of them in each, by weight
        DIRECTORY: all of its files in the order of their names; init.sql and verify.sql make and check their data
        'dcp workload list FILE.sql' checks a file and shows the arguments that its variables make.

        """;

    internal static Command Create()
    {
        Argument<string?> name = new("workload")
        {
            Description = "One workload, or SQL files, to list alone.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        Command command = new("list", "List the workloads with their transactions and arguments.") { name };
        return command.Runs(
            async (parsed, _) =>
            {
                var text = parsed.GetValue(name) is string one
                    ? Describe(WorkloadRegistry.Find(one))
                    : string.Join('\n', WorkloadRegistry.All.Select(Describe)) + Scripts;
                await Console.Out.WriteAsync(text);
                return ExitCode.Done;
            }
        );
    }

    private static string Describe(IWorkload workload) =>
        $"{workload.Name}: {workload.Description}\n"
        + $"transactions: {string.Join(", ", workload.Operations)}\n"
        + (workload.InitArguments.Count == 0 ? "" : $"\n{Table("Argument of init", workload.InitArguments)}")
        + $"\n{Table("Argument of run", workload.Arguments)}";

    private static string Table(string heading, IReadOnlyList<WorkloadArgument> arguments) =>
        SimpleTable.Format(
            [
                new(heading, IsNumber: false),
                new("Default"),
                new("Allowed", IsNumber: false),
                new("Meaning", IsNumber: false),
            ],
            [.. arguments.Select(a => (IReadOnlyList<string>)[a.Name, a.Default ?? "(needed)", a.Allowed, a.Meaning])],
            TextWidth.OfTerminal()
        );
}
