using Dcp.Server.Admin.Commands;

namespace Dcp.Server.Admin;

/// <summary>Runs a command for all nodes on this node.</summary>
internal static class NodeCommandRunner
{
    /// <summary>Time limit for a command on one node. PAUSE needs it most, because it waits for clients.</summary>
    internal static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    /// <summary>Runs the command. Any thread; the answer comes within <see cref="Timeout"/>.</summary>
    internal static async Task<(bool Ok, string Text)> RunAsync(IPoolerControl control, string command)
    {
        if (CommandParser.Parse(command) is not { } text || CommandTable.FindForNodes(text) is not { } found)
            return (false, $"this dcp does not support '{command}'");
        NodeContext call = new(control, text, Timeout);
        TaskCompletionSource done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        call.Reactor.Post(() => _ = RunAsync(call, found, done));
        await done.Task.ConfigureAwait(false);
        return (call.Succeeded, call.Text);
    }

    private static async Task RunAsync(NodeContext call, NodeCommand command, TaskCompletionSource done)
    {
        try
        {
            await call.Host.Log.WatchAsync(command.RunLocalAsync(call), command.Name);
        }
        finally
        {
            done.SetResult();
        }
    }
}
