using System.CommandLine;
using System.Net;
using Dcp.Cli;
using Dcp.Cli.Commands;
using Dcp.Client;
using Dcp.Lab;
using Dcp.Lab.Drill;

namespace Dcp.Tools.Lab;

/// <summary>Hidden commands that the lab uses to start its own processes.</summary>
internal static class LabInternalCommands
{
    internal static IEnumerable<Command> Create()
    {
        yield return new Command("bmc", "Run the lab's power controller.") { Hidden = true }.WithLabAction(
            async (_, lab, cancellation) =>
            {
                await new LabBmc(lab, TimeProvider.System).RunAsync(cancellation);
                return ExitCode.Success;
            }
        );
        yield return new Command("dns", "Run the lab's name servers.") { Hidden = true }.WithLabAction(
            async (_, lab, cancellation) =>
            {
                await new LabNameServer(lab).RunAsync(cancellation);
                return ExitCode.Success;
            }
        );
        Argument<string> outerNamespace = new("outside");
        Command forwarderCommand = new("doors", "Forward loopback ports into the lab.") { outerNamespace };
        forwarderCommand.Hidden = true;
        yield return forwarderCommand.WithLabAction(
            async (parsed, lab, cancellation) =>
            {
                await new LabPortForwarder(lab).RunAsync(parsed.GetRequiredValue(outerNamespace), cancellation);
                return ExitCode.Success;
            }
        );
        Option<string?> action = new("--action", "-o") { Description = "Overrides the action from stdin." };
        Command fenceCommand = new("fence", "Run the lab's fence agent, with options from stdin.") { action };
        fenceCommand.Hidden = true;
        fenceCommand.SetAction(
            (parsed, _) => LabFenceAgent.RunAsync(Console.In, Console.Out, Console.Error, parsed.GetValue(action))
        );
        yield return fenceCommand;
        yield return CreateProbe();
        yield return CreateSql();
    }

    private static Command CreateProbe()
    {
        Argument<int> port = new("port");
        Argument<string> primaryAddress = new("primary");
        Command command = new("probe", "Run a drill's clients, controlled through stdin.") { port, primaryAddress };
        command.Hidden = true;
        return command.WithLabAction(
            async (parsed, lab, _) =>
            {
                ProbeProgram probe = new(
                    new LabHosts(lab),
                    parsed.GetRequiredValue(port),
                    Console.In,
                    Console.Out,
                    TimeProvider.System
                );
                await probe.RunAsync(parsed.GetRequiredValue(primaryAddress));
                return ExitCode.Success;
            }
        );
    }

    private static Command CreateSql()
    {
        Argument<string> user = new("user");
        Argument<string> database = new("database");
        Argument<string> address = new("address");
        Argument<int> port = new("port");
        Argument<string> statement = new("statement");
        Command command = new("sql", "Run one statement and print its rows.")
        {
            user,
            database,
            address,
            port,
            statement,
        };
        command.Hidden = true;
        return command.WithAction(
            async (parsed, interruption) =>
            {
                IPEndPoint endPoint = new(
                    IPAddress.Parse(parsed.GetRequiredValue(address)),
                    parsed.GetRequiredValue(port)
                );
                SimpleQuerySettings settings = new(
                    endPoint,
                    parsed.GetRequiredValue(user),
                    parsed.GetRequiredValue(database),
                    ProductionSetup.Password,
                    "dcp"
                );
                using var client = await SimpleQueryClient.ConnectAsync(settings, interruption.Token);
                var result = await client.QueryAsync(parsed.GetRequiredValue(statement), interruption.Token);
                foreach (var row in result.Rows)
                    await Console.Out.WriteLineAsync(string.Join('|', row));
                return ExitCode.Success;
            }
        );
    }
}
