using Dcp.Server.Pools;
using Dcp.Server.Session;

namespace Dcp.Server.Admin.Commands;

/// <summary>
/// <c>WAIT_CLOSE [db [time]]</c>: answers when all obsolete servers are gone (after RECONNECT, or after a
/// RELOAD that changed the database). A pinned client may never release its server, so after a short delay it is
/// disconnected between two calls. So are the listeners of a paused database, whose connection cannot move.
/// </summary>
internal sealed class WaitCloseCommand() : NodeCommand("WAIT_CLOSE")
{
    internal override async Task RunLocalAsync(CommandContext context)
    {
        if (ServerWait.Begin(context, Name) is not { } serverWait || context.FindPools("wait in") is not { } pools)
            return;
        context.LogCommand(Name);
        if (await serverWait.RunAsync(PollClosingServers))
            context.Complete(Name);

        IEnumerable<ServerConnection> PollClosingServers()
        {
            HashSet<ServerConnection> closingServers = [.. pools.SelectMany(GetClosingServers)];
            if (closingServers.Count == 0 || !(serverWait.IsOverdue || closingServers.All(IsHeldByPause)))
                return closingServers;

            context.Host.ForEachSession(session => DisconnectIfPinned(session, closingServers));
            foreach (var server in closingServers)
            {
                if (server is { Kind: ServerKind.Listening, Pool.Constraints.IsPaused: true, CloseReason: { } reason })
                    MovedServers.End(server, reason);
            }

            return closingServers;
        }
    }

    /// <summary>Waiting is of no use, because nothing can release the server before RESUME.</summary>
    private static bool IsHeldByPause(ServerConnection server) =>
        server.Pool.Constraints.IsPaused && (server.IsParked || server.Kind == ServerKind.Listening);

    private static IEnumerable<ServerConnection> GetClosingServers(Pool pool)
    {
        var snapshot = pool.Snapshot();
        return snapshot.Servers.Concat(snapshot.ListeningServers).Where(server => server.ObsoleteReason is not null);
    }

    private static void DisconnectIfPinned(ClientSession session, HashSet<ServerConnection> closingServers)
    {
        if (
            session.Lease.Server is { ObsoleteReason: { } reason, DedicatedStartupParameters: null } server
            && closingServers.Contains(server)
            && session.StateTracker is { IsPinned: true }
        )
            PlannedDisconnect.Order(session, PinnedPause.CreateStopRequest(reason), isAwaited: true);
    }
}
