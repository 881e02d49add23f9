using Dcp.Net;
using Dcp.Net.Tls;
using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Runs a client's request to cancel a query of another connection. The request goes to the node that runs the query.
/// No other client gets that server until the node has closed the cancel connection, so a late cancel can never hit
/// another client's query.
/// </summary>
internal static class CancelRequest
{
    /// <summary>Limit of simultaneous cancel requests for one server. More would have no effect.</summary>
    private const int MaxUnderWay = 2;

    /// <summary>
    /// Passes the request on. Returns when the database has confirmed it, because the client waits for its cancel
    /// connection to be closed.
    /// </summary>
    internal static async Task RunAsync(ClientSession session, StartupPacket packet)
    {
        if (PeerCancels.Find(session.Host, packet) is { } peer)
        {
            var taken = await session.Host.Peers.ForwardAsync(session, peer, packet);
            session.Finish(taken ? "successful cancel request" : "failed cancel request");
            return;
        }

        var secret = packet.CancelKey.ToArray();
        if (await RunHereAsync(session.Host, packet.ProcessId, secret) is { } confirmed)
        {
            session.Finish(confirmed ? "successful cancel request" : "cancel_wait_timeout");
            return;
        }

        var isOurs = CancelInOtherProcess(session.Host, packet.ProcessId, secret);
        var isFound =
            isOurs || (session.Host.CancelElsewhere is { } elsewhere && await elsewhere(packet.ProcessId, secret));
        session.Finish(isFound ? "successful cancel request" : "failed cancel request");
    }

    /// <summary>Runs a request that a peer has passed on. True if the client is, or may be, on this host.</summary>
    internal static async Task<bool> RunForPeerAsync(SessionHost host, int processId, byte[] secret) =>
        await RunHereAsync(host, processId, secret) is not null || CancelInOtherProcess(host, processId, secret);

    /// <summary>
    /// Passes the request to the process that this one is taking over from, or to the one that is taking over. False if
    /// there is neither.
    /// </summary>
    private static bool CancelInOtherProcess(SessionHost host, int processId, byte[] secret)
    {
        var isAsked = host.CancelAtPredecessor?.Invoke(processId, secret) == true;
        if (host.Departure is not { } departure)
            return isAsked;
        departure.Cancel(processId, secret);
        return true;
    }

    /// <summary>
    /// Null if no client of this process has the key. Otherwise true if the database has confirmed the request. Any
    /// thread.
    /// </summary>
    internal static async Task<bool?> RunHereAsync(SessionHost host, int processId, byte[] secret) =>
        host.CancelKeys.Find(processId, secret) is { } target ? await CancelAsync(host, target) : null;

    /// <summary>
    /// Cancels the client's query. True if the database has confirmed it, or if there was nothing to cancel. Any
    /// thread.
    /// </summary>
    internal static Task<bool> CancelAsync(SessionHost host, ClientSession target)
    {
        TaskCompletionSource<bool> done = new(TaskCreationOptions.RunContinuationsAsynchronously);
        target.Reactor.Post(() =>
            _ = host.Log.WatchAsync(ForwardAsync(target, host.Settings.CancelWaitTimeout, done), target.LogName)
        );
        return done.Task;
    }

    private static async Task ForwardAsync(ClientSession target, TimeSpan limit, TaskCompletionSource<bool> done)
    {
        var isNoted = false;
        try
        {
            isNoted = await ForwardAsync(target, limit);
        }
        finally
        {
            // The caller waits for this, even after an error.
            done.SetResult(isNoted);
        }
    }

    private static async Task<bool> ForwardAsync(ClientSession target, TimeSpan limit)
    {
        // The client has sent its request first, but over another connection: after a turn of the loop it is here.
        if (IsIdle(target))
            await Task.Yield();
        target.Canceled?.Invoke();
        if (!IsIdle(target))
            GivingUp.Note(target);
        if (
            target.State == ClientState.Waiting
            || target.Rerun is { IsPausing: true }
            || target.Reads is { IsGuarding: true }
        )
        {
            target.Waiter.IsCancelAsked = true;
            target.Signal.Set();
        }

        if (IsIdle(target) || target.Lease.Server is not { CancelsUnderWay: < MaxUnderWay } server)
            return true;
        server.CancelsUnderWay++;
        var outcome = Outcome.Unsure;
        try
        {
            outcome = await SendAsync(server, limit);
        }
        finally
        {
            if (outcome == Outcome.Unsure)
                server.CloseNeeded ??= "cancel request was never confirmed";
            server.Pool.CancelDone(server);
        }

        return outcome == Outcome.Confirmed;
    }

    /// <summary>No server runs anything for it, and it waits for none.</summary>
    private static bool IsIdle(ClientSession client) =>
        client.State != ClientState.Waiting && client.Lease.Server is null or { Replies.IsBusy: false, Startup: null };

    /// <summary>
    /// Cancels the query of a server whose client has disconnected. True if the database has confirmed it. On the
    /// server's reactor.
    /// </summary>
    internal static async Task<bool> SendAsync(ServerConnection server) =>
        await SendAsync(server, server.Pool.Set.Catalog.Settings.CancelWaitTimeout) == Outcome.Confirmed;

    private enum Outcome
    {
        NotSent,
        Confirmed,

        /// <summary>The request was sent, but may still take effect later.</summary>
        Unsure,
    }

    private static async Task<Outcome> SendAsync(ServerConnection server, TimeSpan limit)
    {
        var reactor = server.Reactor;
        var catalog = server.Pool.Set.Catalog;
        var toConnect = limit > TimeSpan.Zero ? limit : catalog.Settings.ConnectTimeout;
        var route = CancelRoute.Of(server);
        // The cancel connection is encrypted if the connection that the key belongs to is.
        var encryption = server.Connection is TlsConnection ? Encryption.Required : Encryption.None;
        Connection? connection = null;
        foreach (var (target, endPoint) in route)
        {
            var share = CancelRoute.Share(toConnect, route.Count);
            connection = (
                await ServerConnector.OpenAsync(
                    catalog,
                    reactor,
                    target,
                    endPoint,
                    server.Pool.User.Name,
                    encryption,
                    share
                )
            ).Connection;
            if (connection is not null)
                break;
        }

        if (connection is null)
            return Outcome.NotSent;
        var confirmed = await SendAsync(connection, server.ProcessId, server.CancelKey, limit);
        if (server.Dialect.ForwardsCancelRequests)
            server.CloseNeeded ??= "canceled: the request may still take effect";
        return confirmed ? Outcome.Confirmed : Outcome.Unsure;
    }

    /// <summary>Sends a request over a new connection. True if the other end has confirmed it, by closing.</summary>
    internal static async Task<bool> SendAsync(
        Connection connection,
        int processId,
        ReadOnlyMemory<byte> secret,
        TimeSpan limit
    )
    {
        Signal signal = new(connection.Reactor);
        connection.Owner = signal;
        FrontendMessages.WriteCancelRequest(connection, processId, secret.Span);
        connection.Flush();
        using Deadline deadline = new(signal, limit > TimeSpan.Zero ? limit : null);
        while (connection.IsAlive && !deadline.IsOver)
        {
            await signal.WaitAsync();
            connection.Consume(connection.Input.Length);
        }

        var confirmed = connection.InputEnded;
        connection.Close();
        return confirmed;
    }
}
