using System.CommandLine;
using Dcp.Cluster;
using Dcp.Cluster.Real;

namespace Dcp.Cli.Commands.Cluster;

/// <summary><c>dcp cluster</c>: sets up Corosync and Pacemaker on real hosts from the [cluster] section.</summary>
internal static class ClusterCommand
{
    internal static Command Create() =>
        new("cluster", "Manage a high-availability cluster based on Corosync and Pacemaker.")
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
            interrupted: "interrupted; nothing was changed"
        );

    private static Command Join()
    {
        Argument<FileInfo> bundle = new("bundle") { Description = "The file created by 'dcp cluster init'." };
        Command command = new("join", "Add this host to the cluster. Run it again to apply changes.") { bundle };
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
        Argument<FileInfo> bundle = new("bundle") { Description = "The file created by 'dcp cluster init'." };
        Command command = new(
            "apply",
            "Update the running cluster with the bundle's virtual IP addresses, fence devices and options."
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
        Argument<string> vip = new("vip") { Description = "The VIP's name in the status: vip1, vip2, ..." };
        Argument<string?> to = new("to")
        {
            Description = "Destination host [default: the other host with the fewest VIPs].",
            Arity = ArgumentArity.ZeroOrOne,
        };
        Command command = new("move", "Drain a virtual IP address and move it to another host.") { vip, to };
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
            "Restart dcp on this host, for an upgrade or a new port. Its VIPs are drained and moved first."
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
        Command command = new("maintenance", "Turn maintenance mode on or off. While on, Pacemaker takes no action.")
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
        Command command = new("leave", "Move all resources off this host and remove it from the cluster.");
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
            throw new ClusterException("this command must be run as root");
    }
}
