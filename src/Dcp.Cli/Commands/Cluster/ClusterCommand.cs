using System.CommandLine;
using Dcp.Cluster;
using Dcp.Cluster.Real;

namespace Dcp.Cli.Commands.Cluster;

/// <summary><c>dcp cluster</c>: sets up Corosync and Pacemaker on real hosts from the [cluster] section.</summary>
internal static class ClusterCommand
{
    internal static Command Create() =>
        new("cluster", "Run dcp on several hosts with a floating address, by Corosync and Pacemaker.")
        {
            ClusterInitCommand.Create(),
            Join(),
            Apply(),
            ClusterStatusCommand.Create(),
            Move(),
            Restart(),
            Maintenance(),
            Leave(),
        };

    /// <summary>As <see cref="Verb.Runs"/>.</summary>
    internal static Command Acts(this Command command, Func<ParseResult, CancellationToken, Task<int>> act) =>
        command.Runs(
            (parsed, interruption) => act(parsed, interruption.Token),
            interrupted: "interrupted; all is as it was"
        );

    private static Command Join()
    {
        Argument<FileInfo> bundle = new("bundle") { Description = "What 'dcp cluster init' wrote." };
        Command command = new("join", "Make this host a member; a rerun changes only what differs.") { bundle };
        return command.Acts(
            async (parsed, cancellation) =>
            {
                RequireRoot();
                foreach (
                    var line in await new ClusterMember().JoinAsync(
                        ClusterBundle.Read(parsed.GetRequiredValue(bundle).FullName),
                        cancellation
                    )
                )
                    await Console.Out.WriteLineAsync(line);
                return ExitCode.Done;
            }
        );
    }

    private static Command Apply()
    {
        Argument<FileInfo> bundle = new("bundle") { Description = "What 'dcp cluster init' wrote." };
        Command command = new(
            "apply",
            "Give the running cluster this bundle's addresses, fence devices and options; only what differs."
        )
        {
            bundle,
        };
        return command.Acts(
            async (parsed, _) =>
            {
                var read = ClusterBundle.Read(parsed.GetRequiredValue(bundle).FullName);
                new ClusterMember().RequireOwn(read);
                var changed = await CibChange.ApplyAsync(read);
                await Console.Out.WriteLineAsync(changed.Count == 0 ? "nothing changed" : string.Join('\n', changed));
                return ExitCode.Done;
            }
        );
    }

    private static Command Move()
    {
        Argument<string> vip = new("vip") { Description = "vip1, vip2, ..., as status shows them" };
        Argument<string?> to = new("to")
        {
            Description = "The host; by default, another one with the fewest addresses.",
            Arity = ArgumentArity.ZeroOrOne,
        };
        Command command = new("move", "Move an address to another host without losing a transaction.") { vip, to };
        return command.Acts(
            async (parsed, _) =>
            {
                await ClusterControl.MoveAsync(parsed.GetRequiredValue(vip), parsed.GetValue(to));
                return ExitCode.Done;
            }
        );
    }

    private static Command Restart()
    {
        Command command = new(
            "restart",
            "Restart this host's dcp, with a new program or port: its addresses move away first, and no transaction is lost."
        );
        return command.Acts(
            async (parsed, cancellation) =>
            {
                var node = await PoolerRestart.RunAsync(cancellation);
                await Console.Out.WriteLineAsync($"dcp has restarted on {node}");
                return ExitCode.Done;
            }
        );
    }

    private static Command Maintenance()
    {
        Argument<string> state = new("state") { Description = "on or off" };
        state.AcceptOnlyFromAmong("on", "off");
        Command command = new("maintenance", "Switch Pacemaker's maintenance mode: on, it leaves everything as it is.")
        {
            state,
        };
        return command.Acts(
            async (parsed, _) =>
            {
                await ClusterControl.MaintainAsync(parsed.GetRequiredValue(state) == "on");
                return ExitCode.Done;
            }
        );
    }

    private static Command Leave()
    {
        Command command = new("leave", "Move everything away from this host and end its membership.");
        return command.Acts(
            async (parsed, _) =>
            {
                RequireRoot();
                Membership.RequireOurs();
                await new ClusterMember().LeaveAsync();
                return ExitCode.Done;
            }
        );
    }

    private static void RequireRoot()
    {
        if (!Environment.IsPrivilegedProcess)
            throw new ClusterException("this needs root");
    }
}
