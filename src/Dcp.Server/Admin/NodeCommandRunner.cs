using Dcp.Net;
using Dcp.Server.Admin.Commands;
using Dcp.Wire;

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

/// <summary>
/// The context of a cluster-wide command on this node. The result is a text, produced within a time limit.
/// </summary>
internal sealed class NodeContext(IPoolerControl control, ParsedCommand parsed, TimeSpan timeout)
    : CommandContext(control, parsed)
{
    private long? _startedAt;

    internal override Reactor Reactor => Control.Host.Reactors[0];

    internal bool Succeeded { get; private set; }

    internal string ResultText { get; private set; } = "no answer";

    internal override void Complete(string tag) => (Succeeded, ResultText) = (true, tag);

    internal override void Error(string message, string sqlState = SqlState.ProtocolViolation, string? detail = null) =>
        (Succeeded, ResultText) = (false, message);

    internal override async ValueTask<bool> WaitUntilAsync(Func<bool> isDone, Action? onCanceled = null)
    {
        var startedAt = _startedAt ??= Reactor.Clock.GetTimestamp();
        while (!isDone())
        {
            if (Reactor.Clock.GetElapsedTime(startedAt) >= timeout)
            {
                Error($"timed out after {timeout.TotalSeconds:0} s; the operation continues on that node");
                return false;
            }

            Signal signal = new(Reactor);
            Reactor.Schedule(PollInterval, signal.Set);
            await signal.WaitAsync();
        }

        return true;
    }
}
