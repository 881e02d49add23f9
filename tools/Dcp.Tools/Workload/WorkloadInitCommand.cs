using System.CommandLine;
using Dcp.Cli;
using Dcp.Cli.Commands;
using Dcp.Workload;
using Dcp.Workload.Workloads;
using Dcp.Workload.Workloads.Script;

namespace Dcp.Tools.Workload;

/// <summary><c>dcp workload init NAME</c>: creates a workload's tables and data.</summary>
internal static class WorkloadInitCommand
{
    internal static Command Create()
    {
        var name = WorkloadOptions.CreateNameArgument();
        var uri = WorkloadOptions.CreateUriOption();
        Command command = new("init", "Create a workload's tables and data, unless they exist at that size.")
        {
            name,
            uri,
        };

        // Every argument of every workload becomes an option. If the chosen workload does not support one, the error
        // lists those that it does.
        List<Func<ParseResult, (string Name, string? Value)>> argumentReaders = [];
        foreach (
            var group in WorkloadRegistry
                .All.SelectMany(w => w.InitArguments.Select(a => (Workload: w.Name, Argument: a)))
                .Append((Workload: "SQL files", Argument: ScriptWorkload.ScaleArgument))
                .GroupBy(s => s.Argument.Name)
        )
        {
            var argument = group.First().Argument;
            var description = $"{string.Join(", ", group.Select(s => s.Workload))}: {argument.Description}";
            if (argument.IsFlag)
            {
                Option<bool> flagOption = new("--" + group.Key) { Description = argument.Description };
                command.Options.Add(flagOption);
                argumentReaders.Add(parsed => (group.Key, parsed.GetValue(flagOption) ? "true" : null));
            }
            else
            {
                Option<string> sizeOption = new("--" + group.Key)
                {
                    Description = $"{description} [default: {argument.Default}]",
                    HelpName = "n",
                };
                command.Options.Add(sizeOption);
                argumentReaders.Add(parsed => (group.Key, parsed.GetValue(sizeOption)));
            }
        }

        return command.WithAction(
            (parsed, interruption) =>
            {
                var arguments = argumentReaders
                    .Select(read => read(parsed))
                    .Where(a => a.Value is not null)
                    .ToDictionary(a => a.Name, a => a.Value!);
                return RunAsync(
                    parsed.GetRequiredValue(name),
                    WorkloadOptions.AnnounceTarget(parsed.GetRequiredValue(uri)),
                    arguments,
                    interruption.Token
                );
            }
        );
    }

    private static async Task<int> RunAsync(
        string name,
        string uri,
        Dictionary<string, string> arguments,
        CancellationToken cancellation
    )
    {
        WorkloadSetup setup = new(TimeProvider.System);
        ConsoleProgress progress = new();
        var elapsed = await setup.RunAsync(name, uri, arguments, progress, cancellation);
        Console.WriteLine($"done in {elapsed.TotalSeconds:F1} s");
        return ExitCode.Success;
    }
}
