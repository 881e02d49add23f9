using System.CommandLine;
using System.Diagnostics;
using System.Text.Json;
using Dcp.Cli;
using Dcp.Cli.Commands;
using Dcp.Cluster;
using Dcp.Lab;

namespace Dcp.Tools.Lab;

/// <summary><c>dcp lab</c>: a cluster of hosts on a single machine, to watch failover and fencing.</summary>
internal static class LabCommand
{
    private static readonly Option<string> s_name = new("--name")
    {
        Description = "Which lab, if there is more than one.",
        HelpName = "NAME",
        DefaultValueFactory = _ => "lab",
        Recursive = true,
    };

    internal static Command Create()
    {
        Command command = new(
            "lab",
            "A cluster with real daemons on this machine: hosts, links, fencing, and faults to try (Linux, root)."
        )
        {
            s_name,
            Check(),
            LabUpCommand.Create(),
            Status(),
        };
        foreach (var fault in LabFaultCommands.Create())
            command.Add(fault);
        command.Add(Exec());
        command.Add(LabDrillCommand.Create());
        command.Add(LabSoakCommand.Create());
        command.Add(Down());
        foreach (var inner in LabInnerCommands.Create())
            command.Add(inner);
        return command;
    }

    /// <summary>As <see cref="Verb.Runs"/>, with the lab that the command line names.</summary>
    internal static Command Runs(
        this Command command,
        Func<ParseResult, LabDirectory, CancellationToken, Task<int>> act
    ) =>
        command.Runs(
            (parsed, interruption) => act(parsed, new LabDirectory(parsed.GetRequiredValue(s_name)), interruption.Token)
        );

    private static Command Check() =>
        new Command("check", "Say whether this machine can have a lab, and what it lacks.").Runs(
            async (_, _) =>
            {
                if (await LabRequirements.MissingAsync() is { } missing)
                    throw new ClusterException(missing);
                await Console.Out.WriteLineAsync("a lab can be made here");
                return ExitCode.Done;
            }
        );

    private static Command Status()
    {
        Option<bool> json = new("--json") { Description = "Write one JSON object." };
        Command command = new("status", "Show the address's host, the quorum, and each host's dcp.") { json };
        return command.Runs(
            async (parsed, lab, _) =>
            {
                var status = await LabStatus.ReadAsync(new LabHosts(lab));
                await Console.Out.WriteAsync(
                    parsed.GetValue(json)
                        ? JsonSerializer.Serialize(status, LabStatusJson.Default.LabStatus) + "\n"
                        : status.ToText()
                );
                return status.Trouble is null ? ExitCode.Done : ExitCode.Violation;
            }
        );
    }

    /// <summary>Returns the command's exit code.</summary>
    private static Command Exec()
    {
        Argument<string> host = new("host") { Description = "ha1, ha2, ..., client or db" };
        Argument<string[]> words = new("command")
        {
            Description = "What to run; after --, if it has options.",
            Arity = ArgumentArity.OneOrMore,
        };
        Command command = new("exec", "Run a command in a host.") { host, words };
        return command.Runs(
            async (parsed, lab, _) =>
            {
                var inside = new LabHosts(lab)
                    .Find(parsed.GetRequiredValue(host))
                    .Inside(parsed.GetRequiredValue(words));
                using var process = Process.Start(new ProcessStartInfo(inside[0], inside.Skip(1)))!;
                await process.WaitForExitAsync(CancellationToken.None);
                return process.ExitCode;
            }
        );
    }

    private static Command Down() =>
        new Command("down", "End the lab and remove everything it had.").Runs(
            async (_, lab, _) =>
            {
                if (!Environment.IsPrivilegedProcess)
                    throw new ClusterException("ending a lab needs root");
                var existed = lab.Exists;
                var ended = await LabCleaner.CleanAsync(lab, TimeProvider.System);
                var leftovers = LabCleaner.Leftovers(lab);
                foreach (var leftover in leftovers)
                    await Console.Error.WriteLineAsync($"still there: {leftover}");
                await Console.Out.WriteLineAsync(
                    existed || ended > 0 ? $"lab {lab.Name} is gone" : $"there was no lab {lab.Name}"
                );
                return leftovers.Count == 0 ? ExitCode.Done : ExitCode.Violation;
            }
        );
}
