using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Session;

/// <summary>
/// The part of server_keepalive_timeout that keepalives cannot do, because data is waiting in one direction. See
/// <see cref="ServerKeepAlive"/>. On the session's reactor.
/// </summary>
internal static class ServerLiveness
{
    /// <summary>The most that dcp buffers for a client that does not read.</summary>
    private const int MaxReadAheadBytes = 64 << 20;

    /// <summary>Linux reopens a window when a sixteenth of the receive buffer (up to 32 MB) is free.</summary>
    private const int MaxBytesToOpenWindow = 3 << 20;

    private static readonly TimeSpan s_maxRoundTrip = TimeSpan.FromSeconds(1);

    private static readonly CloseReason s_hostDeadReason = CloseReason.FromMessage("server_keepalive_timeout");

    internal static void OnHeartbeat(ClientSession session, ServerConnection server)
    {
        if (server.Connection is not { IsAlive: true } connection)
            return;
        if (connection.Input.Length >= Connection.MaxUnreadBytes / 2)
            KeepWindowOpen(server, session.Host.Memory);
        else if (session.Activity == Activity.Query && IsHostDead(session, server))
            server.Abort(s_hostDeadReason);
    }

    /// <summary>
    /// The database would end a connection whose receive window stays closed. So dcp reads a little for a slow client,
    /// until the kernel has received something again.
    /// </summary>
    private static void KeepWindowOpen(ServerConnection server, MemoryBudget memory)
    {
        var (connection, timeout) = (server.Connection!, server.KeepAlive.UserTimeout);
        if (
            timeout > TimeSpan.Zero
            && connection.Input.Length < MaxReadAheadBytes
            && memory.HasRoom(MemoryUse.LargeRequest, 2L * connection.Input.Length)
            && connection.GetTcpStatus()?.TimeSinceData >= timeout / 2
        )
            connection.ReadAhead((int)(MaxBytesToOpenWindow * (SessionSet.HeartbeatInterval / (timeout * 0.4))));
    }

    /// <summary>
    /// The host has not acknowledged a request at the TCP level, which even a busy host would. Retransmissions become
    /// rare, and only one that was sent after any tolerated outage proves something. A host that does not read, as in
    /// a blocked COPY, still answers the probes of its closed window. Without server_keepalive_timeout, the limit is
    /// the total of the tcp_ keepalive settings.
    /// </summary>
    private static bool IsHostDead(ClientSession session, ServerConnection server)
    {
        var timeout = ServerKeepAlive.GetLocalTimeout(server.Pool, server.EndPoint);
        if (timeout == TimeSpan.Zero)
            timeout = ClientLiveness.GetTimeout(session.Host.Settings).GetValueOrDefault();
        var requestAge = session.Reactor.Elapsed(session.ActivityStartedAt, session.Reactor.Now);
        if (timeout == TimeSpan.Zero || requestAge < timeout || server.Connection!.GetTcpStatus() is not { } status)
            return false;
        if (status.IsWindowUnanswered && status.TimeSinceAck >= timeout)
            return true;
        var silence = requestAge < status.TimeSinceAck ? requestAge : status.TimeSinceAck;
        var hasRetriedLate =
            silence >= timeout
            && silence - status.TimeSinceSend >= timeout * ServerKeepAlive.ToleratedShare
            && status.TimeSinceSend >= s_maxRoundTrip;

        // A host that can send but not receive breaks the silence. Each pause is as long as all earlier ones together.
        return status.IsDataUnanswered && (hasRetriedLate || status.TimeSinceSend >= timeout);
    }
}
