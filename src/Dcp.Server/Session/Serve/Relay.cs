using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Passes bytes between a client and its server, both ways, as far as possible without waiting. Both gears use it.
/// </summary>
internal static class Relay
{
    /// <summary>Passes the client's input to its server.</summary>
    /// <param name="isExchange">Only one request is sent, and the server is quiet before it.</param>
    internal static RelayStep ToServer(ClientSession session, bool isExchange)
    {
        var server = session.Lease.Server!;
        var client = session.Connection;
        // During SUSPEND, a message that has begun is still sent to its end.
        if (server.Connection!.IsCongested || (session.Host.IsSuspended && session.ToServer.IsBetweenMessages))
            return RelayStep.NeedInput;
        // If a prelude fails or is rolled back, the next request would run with the wrong settings.
        if (session.Lease.HoldsInput)
            return RelayStep.NeedAnswers;

        var before = client.Input.Length;
        var wasBusy = server.Replies.IsBusy;
        var watch = session.Lease.Watch;
        watch?.Look(client.Input, isQuiet: !wasBusy);
        var step = session.ToServer.Run(client, server, session.FollowedStatements, session.Gears, isExchange);
        session.Counters.Received += before - client.Input.Length;
        watch?.Took(before - client.Input.Length);
        if (session.Lease.Prelude is { } prelude && before != client.Input.Length)
        {
            // Nothing has been flushed, and the error closes the server.
            if (!prelude.IsSent)
                throw new InvalidOperationException("A request must not run without its client's settings.");

            prelude.Took(before - client.Input.Length);
        }

        if (!isExchange && before != client.Input.Length)
            session.Recording?.Break();
        server.Connection!.Flush();
        if (!wasBusy && server.Replies.IsBusy)
            session.Lease.QueryStarted();
        switch (step)
        {
            case RelayStep.Terminated:
                session.Finish("client close request");
                return RelayStep.Over;
            case RelayStep.BadLength:
                session.Finish("invalid message length");
                return RelayStep.Over;
            case RelayStep.Violation:
                session.Fail(SqlState.ProtocolViolation, session.ToServer.Violation!);
                return RelayStep.Over;
            default:
                return step;
        }
    }

    /// <summary>
    /// Passes the server's input to its client. NeedServer: a standby has not run the request, which waits for the
    /// primary.
    /// </summary>
    /// <inheritdoc cref="ServerRelay.Run"/>
    internal static RelayStep ToClient(ClientSession session, bool isExchange)
    {
        var client = session.Connection;
        var relay = session.ToClient;
        session.Lease.Watch?.Follow(client.IsCongested);
        if (
            client.IsCongested
            || (session.Host.IsSuspended && relay.MayInsert)
            || session.Lease.Prelude is { IsSent: true }
        )
            return RelayStep.NeedInput;
        var lease = session.Lease;
        var server = lease.Server!;
        if (session.Reads is { IsRelaying: true } reads && reads.Hold(server) is { } held)
            return held;
        var step = RelayStep.InSync;
        if (!lease.AwaitsNotification || server.Replies.IsBusy)
        {
            var before = server.Connection!.Input.Length;
            step = relay.Run(server, client, session.Statements, isExchange);
            session.Counters.Sent += before - server.Connection.Input.Length;
            if (relay.Queries > 0)
                lease.Answered(relay.Queries, relay.Transactions);
            if (!isExchange)
                ApplyEvents(session, server);
        }

        step = TakeNotifications(session, step);
        client.Flush();
        switch (step)
        {
            case RelayStep.OutOfStep:
                session.Fail(SqlState.ProtocolViolation, relay.Violation!);
                return RelayStep.Over;
            case RelayStep.NeedInput when !server.Connection!.IsAlive:
                // The server's last messages were passed on. An error is added only if they did not end with one.
                if (relay.MayInsert && !relay.EndedWithError)
                    session.Fail(server.Loss);
                session.Finish(server.Loss.Message);
                return RelayStep.Over;
            default:
                return step;
        }
    }

    /// <summary>
    /// Handles notifications that follow directly after the server is in sync. If one is incomplete, the result is
    /// NeedInput until the rest has arrived, so that no other client gets the server with part of a message.
    /// </summary>
    internal static RelayStep TakeNotifications(ClientSession session, RelayStep step)
    {
        var lease = session.Lease;
        lease.AwaitsNotification =
            step == RelayStep.InSync
            && !lease.Server!.Connection!.Input.IsEmpty
            && !session.ToClient.TakeNotifications(lease.Server, session.Connection);
        return lease.AwaitsNotification ? RelayStep.NeedInput : step;
    }

    /// <summary>Passes on the changes that the server has reported to the types that follow them.</summary>
    internal static RelayEvents ApplyEvents(ClientSession session, ServerConnection server)
    {
        var news = session.ToClient.CollectEvents();
        if (news == RelayEvents.None)
            return news;
        session.Lease.HasFailed |= session.Lease.Joined is not null && (news & RelayEvents.Failed) != 0;
        session.FollowedState?.Heard(news);
        session.StartupValues?.Answered(news);
        return news;
    }
}
