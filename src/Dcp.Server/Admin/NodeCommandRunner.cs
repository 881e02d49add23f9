using Dcp.Server.Admin.Commands;

namespace Dcp.Server.Admin;

/// <summary>Runs this node's part of a cluster-wide command.</summary>
internal static class NodeCommandRunner
{
    /// <summary>Time limit for a command on one node. PAUSE needs it most, because it waits for clients.</summary>
    internal static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <summary>Runs the command. Any thread; the answer comes within <see cref="Timeout"/>.</summary>
    internal static async Task<(bool Ok, string Text)> RunAsync(IPoolerControl control, string command)
    {
        if (
            CommandParser.Parse(command) is not { } parsed
            || CommandTable.FindNodeCommand(parsed) is not { } nodeCommand
        )
            return (false, $"this dcp does not support '{command}'");
        NodeContext context = new(control, parsed, Timeout);
        TaskCompletionSource completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
        context.Reactor.Post(() => _ = RunAsync(context, nodeCommand, completion));
        await completion.Task.ConfigureAwait(false);
        return (context.Succeeded, context.ResultText);
    }

    private static async Task RunAsync(NodeContext context, NodeCommand command, TaskCompletionSource completion)
    {
        try
        {
            await context.Host.Log.WatchAsync(command.RunLocalAsync(context), command.Name);
        }
        finally
        {
            completion.SetResult();
        }
    }
}
