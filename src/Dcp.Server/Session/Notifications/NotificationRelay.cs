using System.Text;
using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Notifications;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Notifications for a client whose server changes. One connection listens for all clients (<see cref="ListenHub"/>)
/// and delivers their notifications. The client's servers listen to the same channels while it has them, so that the
/// database's own list of channels is correct.
/// </summary>
internal static class NotificationRelay
{
    internal static readonly ErrorFields ListenerSilentError = ErrorFields.Fatal(
        SqlState.ConnectionFailure,
        CloseReason.ListenerNotResponding.Text
    );

    /// <summary>
    /// Reads notifications from the client's server outside of a relay, and sends the client those that it does not
    /// receive through the hub.
    /// </summary>
    /// <param name="mayBeNewChannel">As in <see cref="Subscription.OnServerNotification"/>.</param>
    internal static NotificationReader CreateReader(ClientSession session, bool mayBeNewChannel) =>
        body =>
        {
            if (session.Subscription?.OnServerNotification(body, mayBeNewChannel) == false)
                return;
            Forward(session, body, session.Lease.Server?.ProcessId ?? 0);
            session.Connection.Flush();
        };

    /// <summary>
    /// Keeps dcp's own queries from dropping the client's notifications. Any request may have begun to listen, but only
    /// the paths with such queries call this, so that the others need no reader.
    /// </summary>
    internal static void EnsureReader(ClientSession session, ServerConnection server)
    {
        if (server.NotificationReader is null)
            server.RouteNotifications(CreateReader(session, mayBeNewChannel: false));
    }

    internal static Subscription CreateSubscription(ClientSession session) =>
        new(session.Signal, session.Counters)
        {
            ClientProcessId = session.ToClient.ClientProcessId,
            NeedsChannelCapture = () => session.StateTracker is { NeedsCapture: true },
            GetPool = () => session.IsStopped ? null : session.Pool,
            OnEnded = (sqlState, reason) => session.Stop(StopRequest.Fatal(sqlState, reason)),
        };

    /// <summary>
    /// Routes a server's notifications to the client that holds it, through its subscription if it has one.
    /// </summary>
    internal static void Attach(ClientSession session, ServerConnection server)
    {
        if (session.Subscription is not { } subscription)
        {
            EnsureReader(session, server);
            return;
        }

        subscription.BeginRequest();
        var processId = server.ProcessId;
        server.RouteNotifications(body =>
        {
            if (subscription.OnServerNotification(body, subscription.MayHaveNewChannels, processId))
                Forward(session, body, processId);
        });
    }

    /// <summary>
    /// Sends the notifications that the client has sent to itself, before it learns of the end of its transaction.
    /// </summary>
    internal static async Task<StepOutcome> SendSelfNotificationsAsync(ClientSession session, Subscription subscription)
    {
        while (!subscription.TrySendSelfNotifications(session.Connection, HasSameEncoding(session, subscription)))
        {
            if (session.TryFinish())
                return StepOutcome.SessionEnded;
            session.Connection.Flush();
            await session.Signal.WaitAsync();
        }

        return StepOutcome.Done;
    }

    /// <summary>
    /// Sends the waiting notifications, if possible now: outside of transactions, as PostgreSQL does.
    /// </summary>
    internal static void DeliverQueued(ClientSession session)
    {
        if (session.Subscription is not { HasQueuedNotifications: true } subscription)
            return;
        var client = session.Connection;
        if (session.Host.IsSuspended || !session.ToClient.CanInsertMessage || client.IsCongested || !client.IsAlive)
            return;
        if (
            session.Lease.Server is { } server
            && (!server.Replies.IsInSync || session.StateTracker is { NeedsCapture: true })
        )
            return;
        var hasSameEncoding = HasSameEncoding(session, subscription);
        while (!client.IsCongested && subscription.HasQueuedNotifications)
        {
            if (!hasSameEncoding && !subscription.IsNextAscii)
            {
                session.Stop(StopRequest.Fatal(SqlState.FeatureNotSupported, CloseReason.NotificationEncoding));
                break;
            }

            subscription.WriteNext(client);
        }

        client.Flush();
    }

    /// <summary>
    /// Updates the client's channels to those that its server listens to. Afterwards the hub delivers their
    /// notifications. If that is not possible, the returned pins keep the client on its server. After an error the
    /// server is unusable, or it is unknown which notifications the client has received.
    /// </summary>
    internal static async Task<(StateEffects Pins, ErrorFields? Error)> SyncChannelsAsync(
        ClientSession session,
        ServerConnection server,
        ChannelSet serverChannels
    )
    {
        var removedChannels = session.Channels.Without(serverChannels);
        if (removedChannels.Count > 0)
            session.Subscription!.RemoveChannels(removedChannels);

        var addedChannels = serverChannels.Without(session.Channels);
        var isDone = addedChannels.Count == 0;
        ErrorFields? error = null;
        if (!isDone && CanUseHub(session, server, addedChannels))
            (isDone, error) = await HandOverAsync(session, server, addedChannels);
        else
            session.Subscription?.AwaitsHub = false;
        session.Subscription?.AbortHandover();
        server.OnChannelsChanged(isDone ? session.Channels : serverChannels);
        UpdateCounters(session);
        return (isDone ? StateEffects.None : StateEffects.Listens, error);
    }

    /// <summary>Ends the client's subscription.</summary>
    internal static void End(ClientSession session)
    {
        if (session.Subscription is not { } subscription)
            return;
        subscription.Hub!.Unsubscribe(subscription, subscription.Channels);
        subscription.Close();
        UpdateCounters(session);
    }

    internal static void UpdateCounters(ClientSession session)
    {
        if (session.Subscription is not { } subscription)
            return;
        session.Counters.ChannelSubscriptions += subscription.Channels.Count - subscription.ReportedChannelCount;
        subscription.ReportedChannelCount = subscription.Channels.Count;
    }

    /// <summary>
    /// The server cannot wait for a slow client while dcp needs the response behind these notifications. So the
    /// client's buffer has the same bound as the hubs' queues.
    /// </summary>
    private static void Forward(ClientSession session, ReadOnlySpan<byte> body, int serverProcessId)
    {
        if (session.Host.ListenHubs.Budget.IsExceededByClient(session.Connection.UnsentBytes))
            session.Stop(StopRequest.Fatal(SqlState.ProgramLimitExceeded, CloseReason.NotificationOverflow));
        if (!session.IsStopped)
            NotificationWriter.Write(session.Connection, body, session.ToClient.ClientProcessId, serverProcessId);
    }

    /// <summary>
    /// The hub cannot be used if the next server may be another database, or if a non-ASCII channel name is not in
    /// UTF8.
    /// </summary>
    private static bool CanUseHub(ClientSession session, ServerConnection server, ChannelSet channels) =>
        server.Dialect.HasListen
        && CanShareListens(server.Pool.Database.Config)
        && (GetEncoding(session.Parameters) == Utf8EncodingName || channels.Names.All(name => Ascii.IsValid(name)));

    /// <summary>All servers of this entry are on one host, and so get the same notifications.</summary>
    internal static bool CanShareListens(DatabaseConfig entry) =>
        entry.Targets.Count == 1 || entry.SessionAttrs is SessionAttrs.ReadWrite or SessionAttrs.Primary;

    /// <summary>The client's encoding is that of the notifications.</summary>
    internal static bool HasSameEncoding(ClientSession session, Subscription subscription) =>
        GetEncoding(session.Parameters) == subscription.Hub?.ClientEncoding;

    private const string Utf8EncodingName = "UTF8";

    internal static string GetEncoding(ParameterValues clientParameters) =>
        clientParameters["client_encoding"]?.ToUpperInvariant() ?? Utf8EncodingName;

    private static async Task<(bool IsDone, ErrorFields? Error)> HandOverAsync(
        ClientSession session,
        ServerConnection server,
        ChannelSet addedChannels
    )
    {
        var hub = session.Host.ListenHubs.GetOrCreate(server, GetEncoding(session.Parameters));
        var subscription = session.EnsureSubscription();
        // The client already listens through another hub, and two databases have no common order of notifications.
        if (subscription.Channels.Count > 0 && subscription.Hub != hub)
            return (false, null);
        (subscription.Hub, subscription.AwaitsHub) = (hub, true);

        // The client's server can deliver its notifications, unless they must keep their order with those of the hub.
        if (hub.Ping.IsBehind && subscription.Channels.IsEmpty)
            return (false, null);
        ChannelHandover handover = new(subscription, addedChannels);
        hub.Subscribe(handover, server.Pool);
        if (!await WaitUntilAsync(handover, server, () => handover.IsHubReceiving))
        {
            hub.Cancel(handover);

            // A server with unread notifications could not become the hub's connection.
            AsyncMessages.TryDrainNotifications(server, server.NotificationReader);
            return (false, null);
        }

        subscription.AwaitsHub = false;
        subscription.BeginHandover(handover);
        var markerChannel = Quote.Identifier(hub.MarkerChannel);
        var error = await Marker.SendAsync(server, hub.MarkerChannel, handover.MarkerToken);
        if (!handover.HasServerReachedMarker)
        {
            hub.Cancel(handover);
            subscription.AbortHandover();
            subscription.AwaitsHub = error is { IsTransient: true };
            error ??= await ServerQuery.RunAsync(server, $"UNLISTEN {markerChannel}");
            return (false, server.IsUsable ? null : error ?? server.ConnectionLostError);
        }

        // From here on, notifications of the server are no longer passed on, so there is no way back.
        error = await WaitUntilAsync(handover, server, () => handover.HasHubReachedMarker)
            ? await ServerQuery.RunAsync(server, $"UNLISTEN {markerChannel}")
            : ListenerSilentError;
        if (error is null && server.IsUsable)
        {
            subscription.CompleteHandover();
            return (true, null);
        }

        hub.Cancel(handover);
        return (false, error ?? server.ConnectionLostError);
    }

    /// <summary>Waits for a step of the handover. False if it has failed or takes too long.</summary>
    private static async Task<bool> WaitUntilAsync(ChannelHandover handover, ServerConnection server, Func<bool> isDone)
    {
        var hasBacklog = handover.Subscription.Hub!.WatchBacklog();
        do
        {
            using Deadline deadline = new(handover.Signal, server.Pool.Settings.EffectiveConnectTimeout);
            while (!isDone() && !handover.HasFailed && !deadline.IsExpired)
                await handover.Signal.WaitAsync();
        } while (!isDone() && !handover.HasFailed && hasBacklog());

        return isDone();
    }
}
