using Dcp.Server.Pools;

namespace Dcp.Server.Admin.Commands;

/// <summary>
/// <c>WAIT_CLOSE [db]</c>: answers when all servers that have to be closed are gone (after RECONNECT, or after a RELOAD
/// that changed the database).
/// </summary>
internal sealed class WaitCloseCommand() : NodeCommand("WAIT_CLOSE")
{
    internal override async Task RunLocalAsync(CommandContext call)
    {
        if (call.FindPools("wait in") is not { } pools)
            return;
        call.Log(Name);
        if (await call.WaitUntilAsync(() => !pools.Any(pool => IsClosing(pool))))
            call.Complete(Name);
    }

    private static bool IsClosing(Pool pool)
    {
        var snapshot = pool.Snapshot();
        return snapshot.Servers.Concat(snapshot.Listening).Any(server => server.CloseReason is not null);
    }
}
