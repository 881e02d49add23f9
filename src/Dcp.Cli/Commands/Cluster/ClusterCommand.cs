using System.CommandLine;
using Dcp.Cluster;
using Dcp.Cluster.Provisioning;

namespace Dcp.Cli.Commands.Cluster;

/// <summary><c>dcp cluster</c>: sets up Corosync and Pacemaker on real hosts from the [cluster] section.</summary>
internal static class ClusterCommand
{
    internal static Command Create() =>
        new("cluster", "Manage a high-availability cluster based on Corosync and Pacemaker.")
        {
            ClusterInitCommand.Create(),
            CreateJoin(),
            ClusterPushCommand.CreatePush(),
            ClusterPushCommand.CreateRollback(),
            CreateApply(),
            ClusterStatusCommand.Create(),
            CreateMove(),
            CreateRestart(),
            CreateMaintenance(),
            CreateLeave(),
            ClusterPushCommand.CreateHelper(),
            ClusterPushCommand.CreateFinish(),
            ClusterPushCommand.CreateTrial(),
        };

    /// <summary>Calls <see cref="Verb.WithAction"/> with the cluster commands' interruption message.</summary>
    /// <param name="isAtomic">The command can only be interrupted before its first change.</param>
    internal static Command WithAction(
        this Command command,
        Func<ParseResult, CancellationToken, Task<int>> action,
        bool isAtomic = false
    ) =>
        command.WithAction(
            (parsed, interruption) => action(parsed, interruption.Token),
            interruptedMessage: $"interrupted; {(isAtomic ? "nothing was changed" : "see 'dcp cluster status'")}"
        );

    private static Command CreateJoin()
    {
        var bundleArgument = CreateBundleArgument();
        var force = CreateForceOption("Replace files that are newer than the bundle or were edited here.");
        Command command = new("join", "Make this machine a node of the cluster.") { bundleArgument, force };
        return command.WithAction(
            async (parsed, cancellation) =>
            {
                RequireRoot();
                var loadedBundle = ReadBundle(parsed.GetRequiredValue(bundleArgument));
                var result = await new ClusterMember().JoinAsync(loadedBundle, parsed.GetValue(force), cancellation);
                foreach (var line in result.Steps)
                    Console.WriteLine(line);
                return ExitCode.Success;
            }
        );
    }

    private static Command CreateApply()
    {
        var bundleArgument = CreateBundleArgument();
        var force = CreateForceOption("Apply a bundle that is older than the last change.");
        Command command = new(
            "apply",
            "Update the running cluster with the bundle's virtual IP addresses, fence devices and options."
        )
        {
            bundleArgument,
            force,
        };
        return command.WithAction(
            async (parsed, _) =>
            {
                var loadedBundle = ReadBundle(parsed.GetRequiredValue(bundleArgument));
                new ClusterMember().RequireSameCluster(loadedBundle);
                var changes = await CibUpdater.ApplyAsync(loadedBundle, parsed.GetValue(force));
                Console.WriteLine(changes.Count == 0 ? "nothing changed" : string.Join('\n', changes));
                return ExitCode.Success;
            }
        );
    }

    internal static Option<bool> CreateForceOption(string description) => new("--force") { Description = description };

    private static Argument<string> CreateBundleArgument() =>
        new("bundle") { Description = "The file created by 'dcp cluster init', or - for standard input." };

    private static ClusterBundle ReadBundle(string path) =>
        ClusterBundle.Read(path == "-" ? "/dev/stdin" : Path.GetFullPath(path));

    private static Command CreateMove()
    {
        Argument<string> vip = new("vip") { Description = "The VIP's name in the status: vip1, vip2, ..." };
        Argument<string?> destination = new("to")
        {
            Description = "Destination node [default: the other node with the fewest VIPs].",
            Arity = ArgumentArity.ZeroOrOne,
        };
        var force = CreateForceOption("Accept a node that cannot serve clients. The VIP stays only if none is better.");
        Command command = new("move", "Drain a virtual IP address and move it to another node.")
        {
            vip,
            destination,
            force,
        };
        return command.WithAction(
            async (parsed, _) =>
            {
                await ClusterControl.MoveAsync(
                    parsed.GetRequiredValue(vip),
                    parsed.GetValue(destination),
                    parsed.GetValue(force)
                );
                return ExitCode.Success;
            }
        );
    }

    private static Command CreateRestart()
    {
        var force = CreateForceOption("Restart even if no other node can serve clients meanwhile.");
        Option<bool> online = new("--online")
        {
            Description = "Keep the VIPs and the clients, for an upgrade. It cannot change a port or an account.",
        };
        Command command = new(
            "restart",
            "Restart dcp on this node. Without --online, its VIPs are drained and moved first."
        )
        {
            online,
            force,
        };
        command.Validators.Add(result =>
        {
            if (result.GetValue(online) && result.GetValue(force))
                result.AddError("--force does not apply to --online, which needs no other node");
        });
        return command.WithAction(
            async (parsed, cancellation) =>
            {
                if (parsed.GetValue(online))
                    return await RestartOnlineAsync(cancellation);
                var node = await PoolerRestart.RunAsync(Console.WriteLine, parsed.GetValue(force), cancellation);
                Console.WriteLine($"dcp has restarted on {node}");
                return ExitCode.Success;
            }
        );
    }

    private static async Task<int> RestartOnlineAsync(CancellationToken cancellation)
    {
        RequireRoot();
        var node = await ClusterControl.GetNodeNameAsync();
        var oldProcesses = await OnlineRestart.RunAsync(cancellation);
        Console.WriteLine($"dcp has restarted online on {node}");
        foreach (var process in oldProcesses)
            Console.WriteLine($"{process.Summary}\n  {process.Remedy}");
        return ExitCode.Success;
    }

    private static Command CreateMaintenance()
    {
        Argument<string> state = new("state") { Description = "on or off" };
        state.AcceptOnlyFromAmong("on", "off");
        Command command = new("maintenance", "Turn maintenance mode on or off. While on, Pacemaker takes no action.")
        {
            state,
        };
        return command.WithAction(
            async (parsed, _) =>
            {
                await ClusterControl.SetMaintenanceAsync(parsed.GetRequiredValue(state) == "on");
                return ExitCode.Success;
            }
        );
    }

    private static Command CreateLeave()
    {
        var force = CreateForceOption("Leave even if the VIPs would stop.");
        Command command = new("leave", "Move all resources off this node and remove it from the cluster.") { force };
        return command.WithAction(
            async (parsed, _) =>
            {
                RequireRoot();
                ClusterOwnership.RequireDcpCluster();
                await new ClusterMember().LeaveAsync(parsed.GetValue(force));
                return ExitCode.Success;
            }
        );
    }

    internal static void RequireRoot()
    {
        if (!Environment.IsPrivilegedProcess)
            throw new ClusterException("this command must be run as root");
    }
}
