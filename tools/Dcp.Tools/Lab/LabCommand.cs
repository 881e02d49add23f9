using System.CommandLine;
using System.Diagnostics;
using System.Text.Json;
using Dcp.Cli;
using Dcp.Cli.Commands;
using Dcp.Cluster;
using Dcp.Lab;

namespace Dcp.Tools.Lab;

/// <summary><c>dcp lab</c>: runs a cluster on a single machine, to test failover and fencing.</summary>
internal static class LabCommand
{
    private static readonly Option<string> s_nameOption = new("--name")
    {
        Description = "Name of the lab, if you run more than one.",
        HelpName = "NAME",
        DefaultValueFactory = _ => "lab",
        Recursive = true,
    };

    internal static Command Create()
    {
        Command command = new(
            "lab",
            "Test failover and fencing in a cluster on this machine. Runs the real daemons; requires Linux and root."
        )
        {
            s_nameOption,
            CreateCheck(),
            LabUpCommand.Create(),
            CreateStatus(),
        };
        foreach (var faultCommand in LabFaultCommands.Create())
            command.Add(faultCommand);
        command.Add(CreateExec());
        command.Add(LabDrillCommand.Create());
        command.Add(LabSoakCommand.Create());
        command.Add(LabExperimentCommand.Create());
        command.Add(CreateDown());
        foreach (var internalCommand in LabInternalCommands.Create())
            command.Add(internalCommand);
        return command;
    }

    /// <summary>Like <see cref="Verb.WithAction"/>, but also passes the lab selected on the command line.</summary>
    internal static Command WithLabAction(
        this Command command,
        Func<ParseResult, LabDirectory, CancellationToken, Task<int>> handler
    ) =>
        command.WithAction(
            (parsed, interruption) =>
                handler(parsed, new LabDirectory(parsed.GetRequiredValue(s_nameOption)), interruption.Token)
        );

    private static Command CreateCheck() =>
        new Command("check", "Check whether this machine can run a lab, by booting one host.").WithAction(
            async (_, interruption) =>
            {
                LabDirectory lab = new($"check-{Environment.ProcessId}");
                LabInfo info = new(Nodes: 2, LabUpCommand.DefaultTokenTimeoutMs);
                await new LabBuilder(lab, info, Console.Error.WriteLine, TimeProvider.System).CheckAsync(
                    interruption.Token
                );
                Console.WriteLine("this machine can run a lab");
                return ExitCode.Success;
            }
        );

    private static Command CreateStatus()
    {
        Option<bool> json = new("--json") { Description = "Print the status as JSON." };
        Command command = new("status", "Show the VIP's host, the quorum, and dcp's state on each host.") { json };
        return command.WithLabAction(
            async (parsed, lab, _) =>
            {
                var status = await LabStatus.ReadAsync(new LabHosts(lab));
                Console.Write(
                    parsed.GetValue(json)
                        ? JsonSerializer.Serialize(status, LabStatusJson.Default.LabStatus) + "\n"
                        : status.ToText()
                );
                return status.Trouble is null ? ExitCode.Success : ExitCode.Violation;
            }
        );
    }

    /// <summary>Creates <c>dcp lab exec</c>, which exits with the exit code of the command that it runs.</summary>
    private static Command CreateExec()
    {
        Argument<string> host = new("host") { Description = "ha1, ha2, ..., client, db or db2" };
        Argument<string[]> commandLine = new("command")
        {
            Description = "Command to run. Put -- before it if it has options.",
            Arity = ArgumentArity.OneOrMore,
        };
        Command command = new("exec", "Run a command on a lab host.") { host, commandLine };
        return command.WithLabAction(
            async (parsed, lab, _) =>
            {
                var wrappedCommand = new LabHosts(lab)
                    .Find(parsed.GetRequiredValue(host))
                    .WrapCommand(parsed.GetRequiredValue(commandLine));
                using var process = Process.Start(new ProcessStartInfo(wrappedCommand[0], wrappedCommand.Skip(1)))!;
                await process.WaitForExitAsync(CancellationToken.None);
                return process.ExitCode;
            }
        );
    }

    private static Command CreateDown() =>
        new Command("down", "Stop the lab and remove all its resources.").WithLabAction(
            async (_, lab, _) =>
            {
                if (!Environment.IsPrivilegedProcess)
                    throw new ClusterException("this command must be run as root");
                var existed = lab.Exists;
                var killedCount = await LabCleaner.CleanAsync(lab, TimeProvider.System);
                var leftovers = LabCleaner.FindLeftovers(lab);
                foreach (var leftover in leftovers)
                    Console.Error.WriteLine($"could not remove: {leftover}");
                Console.WriteLine(
                    existed || killedCount > 0 ? $"removed lab {lab.Name}" : $"lab {lab.Name} does not exist"
                );
                return leftovers.Count == 0 ? ExitCode.Success : ExitCode.Violation;
            }
        );
}
