using Dcp.Server.Notifications;
using Dcp.Server.Pools;
using Dcp.Server.Sql;

namespace Dcp.Server.Session;

/// <summary>
/// Frees the server of a client that is pinned only because its hub was unavailable. The client retries its handover.
/// If such clients hold the slots that the hub needs, one of them gives its server to the hub. On the client's reactor.
/// </summary>
internal sealed class PinnedListener
{
    private static readonly TimeSpan s_maxRetryDelay = TimeSpan.FromSeconds(30);

    private readonly ClientSession _session;
    private readonly ServerConnection _server;
    private readonly ListenHub _hub;

    /// <summary>The delay doubles, because the client's requests wait while the hub tries to connect.</summary>
    private TimeSpan _retryDelay = TimeSpan.FromSeconds(1);
    private long _triedAt;
    private bool _wasHubAvailable;

    private PinnedListener(ClientSession session, ListenHub hub) =>
        (_session, _server, _hub, _triedAt) = (session, session.Lease.ActiveServer, hub, session.Reactor.Now);

    /// <summary>Begins the retries after a capture, if the client needs them.</summary>
    internal static void Watch(ClientSession session)
    {
        if (GetAwaitedHub(session) is { } hub && hub.PinnedClients.TryAdd(session.Id, session.ServerPool))
        {
            session.PinnedListener?.Stop();
            session.PinnedListener = new(session, hub);
        }
    }

    /// <summary>
    /// The hub should get the client's server, because that frees another listener's slot, which this client can use.
    /// Otherwise its next query might never get a server.
    /// </summary>
    internal static bool ShouldDonate(ClientSession session)
    {
        if (
            GetAwaitedHub(session) is not { IsRunning: false } hub
            || !session.Channels.IsEmpty
            || session.Lease.Server is not { Kind: ServerKind.Shared, IsUsable: true, PendingCancelCount: 0 } server
            || server.Connection!.UnsentBytes > 0
        )
            return false;

        var hasUserSlot = !server.Pool.User.ServerLimit.IsReached;
        foreach (var (clientId, pool) in hub.PinnedClients)
        {
            if (clientId != session.Id && (hasUserSlot || pool == server.Pool))
                return true;
        }

        return false;
    }

    /// <summary>
    /// Ends the lease by making the server the hub's connection. That needs no marker, because the hub continues to
    /// read the same stream.
    /// </summary>
    internal static bool TryDonate(ClientSession session)
    {
        if (!ShouldDonate(session) || session.Subscription is not { Hub: { } hub } subscription || !hub.TryStart())
            return false;

        var (tracker, server) = (session.StateTracker!, session.Lease.ActiveServer);
        tracker.Pins = StateEffects.None;
        tracker.EndLease(isDisconnecting: false);
        session.ReadRouter?.OnLeaseEnded(server);
        session.ActiveStatements?.ClientStatements.OnLeaseEnded(hasPendingRequests: false);
        session.Lease.Detach();
        session.BecomeIdle();
        subscription.OnServerDonated(server.Channels);
        NotificationRelay.UpdateCounters(session);
        hub.Adopt(server, subscription);
        return true;
    }

    /// <summary>Null if the client needs no server, or needs it for something else too.</summary>
    private static ListenHub? GetAwaitedHub(ClientSession session) =>
        session is { Subscription: { AwaitsHub: true, Hub: { } hub }, Lease.Server: not null }
        && session.StateTracker is { Pins: StateEffects.Listens }
        && session.ActiveStatements is not { IsUnnamedOnlyOnServer: true }
        && hub.ClientEncoding == NotificationRelay.GetEncoding(session.Parameters)
            ? hub
            : null;

    internal void Stop()
    {
        _hub.PinnedClients.TryRemove(_session.Id, out _);
        _session.PinnedListener = null;
    }

    internal void OnHeartbeat()
    {
        if (GetAwaitedHub(_session) != _hub || _session.Lease.Server != _server)
        {
            Stop();
            Watch(_session);
            return;
        }

        if (_server.Pool.Constraints.IsPaused || _session.Host is not { ShutdownRequest: null, IsSuspended: false })
            return;

        // No hub can connect to a former address. The client is disconnected, as that hub's own clients were.
        if (
            _server is { CloseReason: { } reason, TargetState: { } target }
            && _server.Pool.Database.IsFormerTarget(target)
        )
        {
            if (_session.CanDisconnectSafely)
                PlannedDisconnect.Order(_session, StopRequest.ServerClosing(reason), isAwaited: false);
            return;
        }

        var (isHubAvailable, now) = (_hub.IsAvailable, _session.Reactor.Now);
        if ((isHubAvailable && !_wasHubAvailable) || _session.Reactor.Elapsed(_triedAt, now) >= _retryDelay)
        {
            (_triedAt, _retryDelay) = (now, 2 * _retryDelay < s_maxRetryDelay ? 2 * _retryDelay : s_maxRetryDelay);
            _session.StateTracker!.Record(StateEffects.Listens);
            _session.Signal.Set();
        }

        _wasHubAvailable = isHubAvailable;
    }
}
