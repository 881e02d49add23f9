using System.CommandLine;
using Dcp.Cli;
using Dcp.Lab;

namespace Dcp.Tools.Lab;

/// <summary><c>dcp lab move|kill|freeze|cut|heal</c></summary>
internal static class LabFaultCommands
{
    internal static IEnumerable<Command> Create()
    {
        yield return CreateMove();
        yield return CreateFault(
            "kill",
            "Simulate a power failure on a host, or kill only its dcp.",
            ["host", "dcp"],
            LabFaults.KillAsync
        );
        yield return CreateFault(
            "freeze",
            "Freeze all processes on a host, or only its dcp.",
            ["host", "dcp"],
            (host, scope) =>
            {
                LabFaults.Freeze(host, scope);
                return Task.CompletedTask;
            }
        );
        yield return CreateFault(
            "cut",
            "Disconnect a host from the network, or only from the database.",
            ["link", "db"],
            LabFaults.CutNetworkAsync
        );
        yield return CreateFault("heal", "Undo all faults on a host.", null, (host, _) => LabFaults.RepairAsync(host));
    }

    private static Command CreateMove()
    {
        Argument<string?> destination = new("to")
        {
            Description = "Destination host [default: any other host].",
            Arity = ArgumentArity.ZeroOrOne,
        };
        Command command = new("move", "Move the virtual IP address in a planned switchover.") { destination };
        return command.WithLabAction(
            async (parsed, lab, cancellation) =>
            {
                var newHolder = await new LabFaults(new LabHosts(lab)).MoveAsync(
                    parsed.GetValue(destination),
                    cancellation
                );
                Console.WriteLine($"the VIP is on {newHolder}");
                return ExitCode.Success;
            }
        );
    }

    private static Command CreateFault(
        string name,
        string description,
        string[]? scopes,
        Func<LabHost, string, Task> inject
    )
    {
        Argument<string> host = new("host") { Description = "ha1, ha2, ..." };
        Command command = new(name, description) { host };
        var scope = scopes is null
            ? null
            : new Argument<string>("part")
            {
                Description = string.Join(" or ", scopes),
                DefaultValueFactory = _ => scopes[0],
            };
        if (scope is not null)
        {
            scope.AcceptOnlyFromAmong(scopes!);
            command.Add(scope);
        }

        return command.WithLabAction(
            async (parsed, lab, _) =>
            {
                await inject(
                    new LabHosts(lab).FindNode(parsed.GetRequiredValue(host)),
                    scope is null ? "" : parsed.GetRequiredValue(scope)
                );
                return ExitCode.Success;
            }
        );
    }
}
