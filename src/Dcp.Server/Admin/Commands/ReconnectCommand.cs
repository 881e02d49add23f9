using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Server.Takeover;

namespace Dcp.Server.Admin.Commands;

/// <summary>
/// <c>RECONNECT [db]</c>: closes every existing server, idle ones at once and the others when they are given back.
/// Clients that still have an entry's former user are disconnected between transactions.
/// </summary>
internal sealed class ReconnectCommand() : NodeCommand("RECONNECT")
{
    internal override async Task RunLocalAsync(CommandContext context)
    {
        if (context.FindPools("reconnect") is not { } pools)
            return;
        context.LogCommand(Name);
        await ReconnectAsync(context.Control, [.. pools], context.Argument);
        await OldProcessWait.CompleteAsync(context, Name);
    }

    /// <summary>Any thread.</summary>
    /// <param name="database">The name of the pools' database; empty for all.</param>
    internal static async Task ReconnectAsync(IPoolerControl control, HashSet<Pool> pools, string database)
    {
        await RoleChange.DisconnectAsync(control.Host, pools);
        foreach (var pool in pools)
            pool.Reconnect();
        control.OldProcess?.Evict(database, OldProcess.EvictionGrace);
    }
}
