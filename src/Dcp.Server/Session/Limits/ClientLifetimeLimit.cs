using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Session;

/// <summary>
/// Disconnects clients at the end of their lifetime (client_lifetime, RECONNECT_CLIENTS), so that they connect again,
/// perhaps to another node. This happens between two transactions, and if possible while the client is idle, because a
/// request that it sends at the same moment is lost with the connection. On the session's reactor.
/// </summary>
internal static class ClientLifetimeLimit
{
    /// <summary>
    /// Maximum fraction by which a lifetime is shortened, so that clients do not all expire together.
    /// </summary>
    private const double JitterFraction = 0.2;

    /// <summary>Idle time after which a client is probably not in the middle of its work.</summary>
    private static readonly TimeSpan s_minIdleTime = TimeSpan.FromSeconds(1);

    /// <summary>
    /// Time after which a client that is never idle for so long is disconnected between two transactions.
    /// </summary>
    private static readonly TimeSpan s_gracePeriod = TimeSpan.FromMinutes(1);

    /// <summary>Checks a client. Called a few times a second.</summary>
    internal static void OnHeartbeat(ClientSession session, long now)
    {
        if (session is not { Pool.Database: { } database, Settings.ClientLifetime: var lifetime })
            return;
        var reconnect = database.PendingReconnect;
        if (lifetime == TimeSpan.Zero && reconnect is null)
            return;
        var jitter = ConnectionIds.GetJitter(session.Id);
        var dueAt = long.MaxValue;
        var stopRequest = StopRequest.LifetimeExpired;
        if (lifetime > TimeSpan.Zero)
            dueAt =
                session.ConnectedAt + (long)(session.Reactor.ToClockTicks(lifetime) * (1 - (JitterFraction * jitter)));
        if (
            reconnect is not null
            && session.ConnectedAt <= reconnect.StartedAt
            && reconnect.StartedAt + (reconnect.Duration * jitter) < dueAt
        )
            (dueAt, stopRequest) = (reconnect.StartedAt + (long)(reconnect.Duration * jitter), StopRequest.Reconnect);
        if (now < dueAt || !CanDisconnect(session, database))
            return;
        if (
            session.Reactor.Elapsed(session.ActivityStartedAt, now) >= s_minIdleTime
            || session.Reactor.Elapsed(dueAt, now) >= s_gracePeriod
        )
            session.Stop(stopRequest);
    }

    /// <summary>
    /// The client has no request, and would not lose any state that dcp knows of: a pinned client stays. All clients
    /// stay while their database is paused or unavailable, because they could not log in again.
    /// </summary>
    private static bool CanDisconnect(ClientSession session, Database database) =>
        session.Activity == Activity.Idle
        && session.HasNoInput
        && (session.State == ClientState.Idle || session.Mode == PoolMode.Session)
        && !database.IsPaused
        && !session.Host.Pools.IsAllPaused
        && database.Outage.HostErrors is null;
}
