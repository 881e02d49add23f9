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
        if (FindExpiry(session) is not var (dueAt, stopRequest) || now < dueAt)
        {
            session.IsOverdue = false;
            return;
        }

        // A heartbeat hardly ever finds a busy client between two transactions, so the next one's end checks again.
        session.IsOverdue = session.Reactor.Elapsed(dueAt, now) >= s_gracePeriod;
        if (
            session is { Activity: Activity.Idle, HasNoInput: true }
            && (session.IsOverdue || session.Reactor.Elapsed(session.ActivityStartedAt, now) >= s_minIdleTime)
            && CanDisconnect(session)
        )
            session.Stop(stopRequest);
    }

    /// <summary>The reason to disconnect a client whose transaction has just ended; null if it may stay.</summary>
    internal static StopRequest? GetStopRequestIfOverdue(ClientSession session) =>
        session.IsOverdue && CanDisconnect(session) ? FindExpiry(session)?.StopRequest : null;

    /// <summary>The end of the client's lifetime, as a timestamp; null if it has none.</summary>
    private static (long DueAt, StopRequest StopRequest)? FindExpiry(ClientSession session)
    {
        if (session is not { Pool.Database: { } database, Settings.ClientLifetime: var lifetime })
            return null;
        var reconnect = database.PendingReconnect;
        if (lifetime == TimeSpan.Zero && reconnect is null)
            return null;
        var jitter = ConnectionIds.GetJitter(session.Id);
        var dueAt = long.MaxValue;
        if (lifetime > TimeSpan.Zero)
            dueAt =
                session.ConnectedAt + (long)(session.Reactor.ToClockTicks(lifetime) * (1 - (JitterFraction * jitter)));
        return
            reconnect is not null
            && session.ConnectedAt <= reconnect.StartedAt
            && reconnect.StartedAt + (reconnect.Duration * jitter) < dueAt
            ? (reconnect.StartedAt + (long)(reconnect.Duration * jitter), StopRequest.Reconnect)
            : (dueAt, StopRequest.LifetimeExpired);
    }

    /// <summary>Clients stay while their database is paused or unavailable, as they could not log in again.</summary>
    private static bool CanDisconnect(ClientSession session) =>
        session.CanExpire
        && session.Pool!.Database is { IsPaused: false, Outage.HostErrors: null }
        && !session.Host.Pools.IsAllPaused;
}
