using System.CommandLine;
using Dcp.Cluster.Distribution;

namespace Dcp.Cli.Commands.Cluster;

/// <summary>
/// <c>dcp cluster push</c> and <c>rollback</c>, and the hidden commands that do their work on each node.
/// </summary>
internal static class ClusterPushCommand
{
    internal static Command CreatePush() =>
        Create(
            "push",
            "Check this node's settings, users, access rules and certificates on all nodes, and load them there.",
            (push, cancellation) => push.PushAsync(cancellation)
        );

    internal static Command CreateRollback() =>
        Create(
            "rollback",
            "Return all nodes to the files that they served before the last push.",
            (push, cancellation) => push.RollbackAsync(cancellation)
        );

    internal static Command CreateHelper() =>
        new Command(HelperProcess.CommandName, "Install pushed files on this node.") { Hidden = true }.WithAction(
            async (_, cancellation) =>
            {
                await HelperProcess.RunAsync(cancellation);
                return ExitCode.Success;
            }
        );

    internal static Command CreateFinish() =>
        new Command(HelperProcess.FinishCommandName, "Complete an interrupted push.") { Hidden = true }.WithAction(
            async (_, cancellation) =>
            {
                await Rollout.FinishAsync(new LocalNode(), cancellation);
                return ExitCode.Success;
            }
        );

    internal static Command CreateTrial()
    {
        Option<bool> stagedOption = new(ConfigTrial.StagedOption)
        {
            Description = "Install the files from standard input first.",
        };
        Argument<string?> account = new("account") { Description = "dcp's account.", Arity = ArgumentArity.ZeroOrOne };
        Command command = new(ConfigTrial.CommandName, "Load this node's configuration as dcp would.")
        {
            stagedOption,
            account,
        };
        command.Hidden = true;
        return command.WithAction(
            (ParseResult parsed, CancellationToken _) =>
            {
                ConfigTrial.Run(parsed.GetValue(stagedOption), parsed.GetValue(account));
                return Task.FromResult(ExitCode.Success);
            }
        );
    }

    private static Command Create(string name, string description, Func<ConfigPush, CancellationToken, Task> action)
    {
        Option<bool> dryRun = new("--dry-run") { Description = "Show and check the changes, but do not make them." };
        var force = ClusterCommand.CreateForceOption(
            "Replace files that were edited on a node, and keep a copy there."
        );
        return new Command(name, description) { dryRun, force }.WithAction(
            async (parsed, cancellation) =>
            {
                ClusterCommand.RequireRoot();
                ConfigPush push = new(
                    new LocalNode(),
                    Console.WriteLine,
                    parsed.GetValue(force),
                    parsed.GetValue(dryRun)
                );
                await action(push, cancellation);
                return ExitCode.Success;
            },
            isAtomic: true
        );
    }
}
