using Dcp.Server.Takeover;

namespace Dcp.Server.Admin.Commands;

/// <summary>
/// <c>RECONNECT [db]</c>: closes every existing server, idle ones at once and the others when they are given back.
/// </summary>
internal sealed class ReconnectCommand() : NodeCommand("RECONNECT")
{
    internal override Task RunLocalAsync(CommandContext context)
    {
        if (context.FindPools("reconnect") is not { } pools)
            return Task.CompletedTask;
        context.LogCommand(Name);
        foreach (var pool in pools)
            pool.Reconnect();
        context.Control.OldProcess?.Evict(context.Argument, OldProcess.EvictionGrace);
        return OldProcessWait.CompleteAsync(context, Name);
    }
}
