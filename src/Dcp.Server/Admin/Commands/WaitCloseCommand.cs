using Dcp.Server.Pools;
using Dcp.Server.Session;

namespace Dcp.Server.Admin.Commands;

/// <summary>
/// <c>WAIT_CLOSE [db [time]]</c>: answers when all servers that have to be closed are gone (after RECONNECT, or after a
/// RELOAD that changed the database). A pinned client may never release its server, so it is disconnected between two
/// transactions once the wait is long.
/// </summary>
internal sealed class WaitCloseCommand() : NodeCommand("WAIT_CLOSE")
{
    internal override async Task RunLocalAsync(CommandContext context)
    {
        if (ServerWait.Begin(context, Name) is not { } wait || context.FindPools("wait in") is not { } pools)
            return;
        context.Log(Name);
        if (await wait.RunAsync(Poll))
            context.Complete(Name);

        IEnumerable<ServerConnection> Poll()
        {
            HashSet<ServerConnection> closing = [.. pools.SelectMany(GetClosing)];
            if (wait.IsLong && closing.Count > 0)
                context.Host.ForEach(session => DisconnectIfPinned(session, closing));
            return closing;
        }
    }

    private static IEnumerable<ServerConnection> GetClosing(Pool pool)
    {
        var snapshot = pool.Snapshot();
        return snapshot.Servers.Concat(snapshot.Listening).Where(server => server.CloseReason is not null);
    }

    private static void DisconnectIfPinned(ClientSession session, HashSet<ServerConnection> closing)
    {
        if (
            session.Lease.Server is { CloseReason: { } reason } server
            && closing.Contains(server)
            && PinnedPause.IsIdlePinned(session)
        )
            session.Stop(PinnedPause.CreateStopRequest(reason));
    }
}
