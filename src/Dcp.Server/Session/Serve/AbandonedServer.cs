using Dcp.Server.Pools;

namespace Dcp.Server.Session;

/// <summary>A server that is not in sync at the end of its lease. On its reactor.</summary>
internal static class AbandonedServer
{
    /// <summary>
    /// Closes the server. If its client has disconnected during a query, PostgreSQL notices that only when it sends the
    /// next row. If the database entry asks for it, dcp first cancels the query, and only then frees the server's place
    /// in the pool.
    /// </summary>
    /// <param name="isHalf">The server has received part of a message.</param>
    /// <param name="isLeaving">The client disconnects.</param>
    internal static void Close(ClientSession session, ServerConnection server, bool isHalf, bool isLeaving)
    {
        var reason = WhyUnusable(server, isHalf, isLeaving);
        if (
            isLeaving
            && server.Pool.Database.Config.CancelsAbandoned
            && server is { Replies.IsBusy: true, Connection.IsAlive: true }
        )
            _ = session.Host.Log.WatchAsync(
                CancelRequest.EndAsync(server, session.Host.Settings.CancelWaitTimeout, reason),
                server.LogName
            );
        else
            server.Pool.Discard(server, reason);
    }

    private static string WhyUnusable(ServerConnection server, bool isHalf, bool isLeaving)
    {
        if (!isLeaving)
            return isHalf ? "server got half a message" : "server not in sync";
        return server.Connection!.IsAlive ? "client disconnect while server was not ready" : ServerConnection.Crashed;
    }
}
