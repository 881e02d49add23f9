using System.Text;
using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Listen;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Notifications for a client whose server changes. One connection listens for all clients (<see cref="ListenHub"/>)
/// and delivers their notifications. The client's servers listen to the same channels while it has them, so that the
/// database's own list of channels is correct.
/// </summary>
internal static class Listening
{
    /// <summary>
    /// Reads notifications from the client's server outside of a relay, and sends the client those that it does not
    /// receive through the hub.
    /// </summary>
    /// <param name="isNew">As in <see cref="Subscription.Hear"/>.</param>
    internal static NotificationReader Reader(ClientSession session, bool isNew) =>
        body =>
        {
            if (session.Subscription?.Hear(body, isNew) == false)
                return;
            var server = session.Lease.Server?.ProcessId ?? 0;
            session.Connection.Write(Notice.MessageFor(body, session.ToClient.ClientId, server));
            session.Connection.Flush();
        };

    /// <summary>
    /// Sends the notifications of a server that relays for a listening client through the client's subscription.
    /// </summary>
    internal static void Attend(ClientSession session, ServerConnection server)
    {
        if (session.Subscription is not { } subscription)
        {
            server.Notified = null;
            return;
        }

        var processId = server.ProcessId;
        server.Notified = body =>
        {
            if (subscription.Hear(body, subscription.MayBeNew, processId))
                session.Connection.Write(Notice.MessageFor(body, session.ToClient.ClientId, processId));
        };
    }

    /// <summary>
    /// Sends the notifications that the client has sent to itself, before it learns of the end of its transaction.
    /// False if the session has ended.
    /// </summary>
    internal static async Task<bool> SendOwnAsync(ClientSession session, Subscription subscription)
    {
        while (!subscription.TryPay(session.Connection, IsReadable(session.Parameters, subscription)))
        {
            if (session.IsOver())
                return false;
            await session.Signal.WaitAsync();
        }

        return true;
    }

    /// <summary>
    /// Sends the waiting notifications, if possible now: outside of transactions, as PostgreSQL does.
    /// </summary>
    internal static void DeliverWaiting(ClientSession session)
    {
        if (session.Subscription is not { HasWaiting: true } subscription)
            return;
        var client = session.Connection;
        if (session.Host.IsSuspended || !session.ToClient.MayInsert || client.IsCongested || !client.IsAlive)
            return;
        if (
            session.Lease.Server is { } server
            && (!server.Replies.IsInSync || session.FollowedState is { MustLook: true })
        )
            return;
        while (!client.IsCongested && subscription.Next is { } notice)
        {
            if (!notice.IsPlain && !IsReadable(session.Parameters, subscription))
            {
                session.Stop(
                    StopRequest.NotificationsEnded(
                        SqlState.FeatureNotSupported,
                        "cannot deliver a notification: client_encoding has changed since LISTEN"
                    )
                );
                break;
            }

            subscription.Write(client);
        }

        client.Flush();
    }

    /// <summary>
    /// Follows the channels that the client now listens to, according to its server. Afterwards the hub delivers their
    /// notifications. If that is not possible, the client keeps its server, as the result says. After an error the
    /// server is unusable, or it is unknown which notifications the client has received.
    /// </summary>
    internal static async Task<(StateEffects Pins, ErrorFields? Error)> FollowAsync(
        ClientSession session,
        ServerConnection server,
        ChannelSet has
    )
    {
        var gone = session.Channels.Without(has);
        if (gone.Count > 0)
            Drop(session.Subscription!, gone);
        var added = has.Without(session.Channels);
        var isDone = added.Count == 0;
        ErrorFields? error = null;
        if (!isDone && MayFollow(session, server, added))
            (isDone, error) = await HandOverAsync(session, server, added);
        session.Subscription?.Abort();
        server.Channels = isDone ? session.Channels : has;
        Count(session);
        return (isDone ? StateEffects.None : StateEffects.Listens, error);
    }

    /// <summary>Ends the client's subscription.</summary>
    internal static void End(ClientSession session)
    {
        if (session.Subscription is not { } subscription)
            return;
        subscription.Hub!.Leave(subscription, subscription.Channels);
        subscription.Drop(subscription.Channels);
        Count(session);
    }

    private static void Drop(Subscription subscription, ChannelSet channels)
    {
        subscription.Drop(channels);
        subscription.Hub!.Leave(subscription, channels);
    }

    private static void Count(ClientSession session)
    {
        if (session.Subscription is not { } subscription)
            return;
        session.Counters.Subscriptions += subscription.Channels.Count - subscription.Counted;
        subscription.Counted = subscription.Channels.Count;
    }

    /// <summary>
    /// Channels cannot be followed if the next server may be another database, or if their names cannot be read: only
    /// UTF8 names can.
    /// </summary>
    private static bool MayFollow(ClientSession session, ServerConnection server, ChannelSet channels)
    {
        var entry = server.Pool.Database.Config;
        return server.Dialect.HasListen
            && (entry.Targets.Count == 1 || entry.SessionAttrs is SessionAttrs.ReadWrite or SessionAttrs.Primary)
            && (EncodingOf(session.Parameters) == Utf8 || channels.Names.All(name => Ascii.IsValid(name)));
    }

    /// <summary>The client's encoding is that of the notifications.</summary>
    internal static bool IsReadable(ParameterValues client, Subscription subscription) =>
        EncodingOf(client) == subscription.Hub?.Encoding;

    private const string Utf8 = "UTF8";

    private static string EncodingOf(ParameterValues client) => client["client_encoding"]?.ToUpperInvariant() ?? Utf8;

    private static async Task<(bool IsDone, ErrorFields? Error)> HandOverAsync(
        ClientSession session,
        ServerConnection server,
        ChannelSet added
    )
    {
        var hub = session.Host.Listening.At(server, EncodingOf(session.Parameters));
        var subscription = session.Subscription ??= new Subscription(session.Signal, session.Counters)
        {
            ClientId = session.ToClient.ClientId,
            MustLook = () => session.FollowedState is { MustLook: true },
            Ended = (state, reason) => session.Stop(StopRequest.NotificationsEnded(state, reason)),
        };
        // The client already listens through another hub, and two databases have no common order of notifications.
        if (subscription.Channels.Count > 0 && subscription.Hub != hub)
            return (false, null);
        subscription.Hub = hub;
        Handover handover = new(subscription, added);
        hub.Join(handover, server.Pool);
        if (!await UntilAsync(handover, server, () => handover.IsReceiving))
        {
            hub.Cancel(handover);
            return (false, null);
        }

        subscription.Begin(handover);
        var mark = Quote.Name(hub.MarkChannel);
        var error = await ServerQuery.RunAsync(server, $"LISTEN {mark};NOTIFY {mark},'{handover.Token}'");
        if (!handover.HasServerPassed)
        {
            hub.Cancel(handover);
            subscription.Abort();
            error ??= await ServerQuery.RunAsync(server, $"UNLISTEN {mark}");
            return (false, server.IsUsable ? null : error ?? server.Loss);
        }

        // From here on, notifications of the server are no longer passed on, so there is no way back.
        error = await UntilAsync(handover, server, () => handover.HasPassed)
            ? await ServerQuery.RunAsync(server, $"UNLISTEN {mark}")
            : ErrorFields.Fatal(SqlState.ConnectionFailure, "the shared LISTEN connection is not responding");
        if (error is null && server.IsUsable)
        {
            subscription.Complete();
            return (true, null);
        }

        hub.Cancel(handover);
        return (false, error ?? server.Loss);
    }

    /// <summary>Waits for a step of the handover. False if it has failed or takes too long.</summary>
    private static async Task<bool> UntilAsync(Handover handover, ServerConnection server, Func<bool> isDone)
    {
        using Deadline deadline = new(handover.Signal, server.Pool.Settings.ConnectTimeout);
        while (!isDone())
        {
            if (handover.HasFailed || deadline.IsOver)
                return false;
            await handover.Signal.WaitAsync();
        }

        return true;
    }
}
