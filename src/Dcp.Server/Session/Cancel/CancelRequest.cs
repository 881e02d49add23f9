using System.Net;
using Dcp.Net;
using Dcp.Net.Tls;
using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Targets;
using Dcp.Server.Telemetry;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Server.Session;

/// <summary>
/// Runs a client's request to cancel a query of another connection. The request goes to the node that runs the query.
/// No other client gets that server until the node has closed the cancel connection, so a late cancel can never hit
/// another client's query.
/// </summary>
internal static class CancelRequest
{
    /// <summary>Limit of simultaneous cancel requests for one server. More would have no effect.</summary>
    private const int MaxInFlight = 2;

    /// <summary>
    /// Passes the request on. Returns when the database has confirmed it, because the client waits for its cancel
    /// connection to be closed.
    /// </summary>
    internal static async Task RunAsync(ClientSession session, StartupPacket packet)
    {
        if (PeerCancelForwarder.FindPeer(session.Host, packet) is { } peer)
        {
            var isAccepted = await session.Host.PeerCancels.ForwardAsync(session, peer, packet);
            session.Finish(isAccepted ? CloseReason.CancelSucceeded : CloseReason.CancelFailed);
            return;
        }

        var secret = packet.CancelKey.ToArray();
        if (await RunLocalAsync(session.Host, packet.ProcessId, secret) is { } isConfirmed)
        {
            session.Finish(isConfirmed ? CloseReason.CancelSucceeded : CloseReason.CancelTimeout);
            return;
        }

        // The other process of a takeover does not say whether it has the client, so the nodes are asked too.
        var isFound = TryForwardToTakeover(session.Host, packet.ProcessId, secret);
        if (session.Host.CancelOnOtherNodes is { } cancelOnOtherNodes)
            isFound |= await cancelOnOtherNodes(packet.ProcessId, secret);
        session.Finish(isFound ? CloseReason.CancelSucceeded : CloseReason.CancelFailed);
    }

    /// <summary>Runs a request that a peer has passed on. True if the client is, or may be, on this host.</summary>
    internal static async Task<bool> RunForPeerAsync(SessionHost host, int processId, byte[] secret) =>
        await RunLocalAsync(host, processId, secret) is not null || TryForwardToTakeover(host, processId, secret);

    /// <summary>
    /// Passes the request to the process that this one is taking over from, or to the one that is taking over. False if
    /// there is neither.
    /// </summary>
    internal static bool TryForwardToTakeover(SessionHost host, int processId, byte[] secret)
    {
        var isForwarded = host.CancelInOldProcess?.Invoke(processId, secret) == true;
        if (host.TakeoverSender is not { } takeover)
            return isForwarded;
        takeover.ForwardCancel(processId, secret);
        return true;
    }

    /// <summary>
    /// Null if no client of this process has the key. Otherwise true if the database has confirmed the request. Any
    /// thread.
    /// </summary>
    internal static async Task<bool?> RunLocalAsync(SessionHost host, int processId, byte[] secret) =>
        host.CancelKeys.Find(processId, secret) is { } targetClient ? await CancelAsync(host, targetClient) : null;

    /// <summary>
    /// Cancels the client's query. True if the database has confirmed it, or if there was nothing to cancel. Any
    /// thread.
    /// </summary>
    internal static Task<bool> CancelAsync(SessionHost host, ClientSession targetClient)
    {
        TaskCompletionSource<bool> completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
        targetClient.Reactor.Post(() => _ = host.Log.WatchAsync(CompleteAsync(), targetClient.LogName));
        return completion.Task;

        async Task CompleteAsync()
        {
            var isConfirmed = false;
            try
            {
                isConfirmed = await ForwardAsync(targetClient, host.Settings.CancelWaitTimeout);
            }
            finally
            {
                // The caller waits for this, even after an error.
                completion.SetResult(isConfirmed);
            }
        }
    }

    private static async Task<bool> ForwardAsync(ClientSession targetClient, TimeSpan timeout)
    {
        // The query was sent before the cancel, on another connection. Yielding once lets the reactor read it.
        if (IsIdle(targetClient))
            await Task.Yield();
        if (IsIdle(targetClient) && targetClient.ToServer.RequestWait.TryEnd(targetClient))
            await LetRequestStartAsync(targetClient);
        targetClient.CancelCallback?.Invoke();
        if (!IsIdle(targetClient))
            AbandonmentTracker.RecordAbandoned(targetClient);
        if (
            (targetClient.State == ClientState.Waiting && targetClient.Pool?.Settings.CancelsWaiting != false)
            || targetClient.Retry is { IsBackingOff: true }
            || targetClient.ReadRouter is { IsWaitingInGuard: true }
        )
        {
            targetClient.Waiter.IsCancelRequested = true;
            targetClient.Signal.Set();
        }

        if (IsIdle(targetClient) || targetClient.Lease.Server is not { PendingCancelCount: < MaxInFlight } server)
            return true;
        return await HoldAndSendAsync(server, timeout);
    }

    /// <summary>Cancels a server's query, and keeps it from other clients until that is over. On its reactor.</summary>
    /// <inheritdoc cref="SendAsync(ServerConnection, TimeSpan?)"/>
    internal static async Task<bool> HoldAndSendAsync(ServerConnection server, TimeSpan? timeout = null)
    {
        server.BeginCancel();
        var outcome = Outcome.Unconfirmed;
        try
        {
            outcome = await TrySendAsync(server, timeout ?? server.Pool.PoolSet.Registry.Settings.CancelWaitTimeout);
        }
        finally
        {
            if (outcome == Outcome.Unconfirmed)
                server.MarkForClose(CloseReason.CancelUnconfirmed);
            server.Pool.OnCancelCompleted(server);
        }

        return outcome == Outcome.Confirmed;
    }

    /// <summary>
    /// A statement that has waited for its Sync would be running on a direct connection. The database ignores a cancel
    /// request that overtakes it.
    /// </summary>
    private static async Task LetRequestStartAsync(ClientSession client)
    {
        await Task.Yield();
        if (client.State == ClientState.Waiting)
            return;

        TaskCompletionSource headStart = new();
        client.Reactor.Schedule(RequestWait.Timeout, headStart.SetResult);
        await headStart.Task;
    }

    /// <summary>The client has no running query, and does not wait for a server.</summary>
    private static bool IsIdle(ClientSession client) =>
        client.State != ClientState.Waiting
        && client.Lease.Server is null or { Replies.IsBusy: false, DedicatedStartupParameters: null };

    /// <summary>
    /// Cancels the query of a server whose client has disconnected. True if the database has confirmed it. On the
    /// server's reactor.
    /// </summary>
    /// <param name="timeout">Null for cancel_wait_timeout.</param>
    internal static async Task<bool> SendAsync(ServerConnection server, TimeSpan? timeout = null) =>
        await TrySendAsync(server, timeout ?? server.Pool.PoolSet.Registry.Settings.CancelWaitTimeout)
        == Outcome.Confirmed;

    private enum Outcome
    {
        NotSent,
        Confirmed,

        /// <summary>The request was sent, but may still take effect later.</summary>
        Unconfirmed,
    }

    private static async Task<Outcome> TrySendAsync(ServerConnection server, TimeSpan timeout)
    {
        var reactor = server.Reactor;
        var registry = server.Pool.PoolSet.Registry;
        var connectTimeout = timeout > TimeSpan.Zero ? timeout : registry.Settings.EffectiveConnectTimeout;
        var hosts = CancelRoute.GetHosts(server);
        // The cancel connection is encrypted if the connection that the key belongs to is.
        var encryption = server.Connection is TlsConnection ? Encryption.Required : Encryption.None;
        // There is no login. The user only selects the certificate, if each user has one.
        DatabaseLogin login = new(ServerCredentials.None(server.Pool.User.Name), "") { Tls = ChooseTls(server) };
        Connection? connection = null;
        foreach (var (target, endPoint) in hosts)
        {
            var hostTimeout = CancelRoute.GetHostTimeout(connectTimeout, hosts.Count);
            var roundTrip = server.Pool.PoolSet.RoundTrips.Get(endPoint);
            ConnectRequest request = new(reactor, target, endPoint, roundTrip, login, hostTimeout)
            {
                SocketSettings = SocketOptions.From(registry.Settings),
            };
            using var opened = (await DatabaseConnection.OpenAsync(request, encryption)).Connection;
            connection = opened?.Host.Detach();
            if (connection is not null)
                break;
        }

        if (connection is null)
            return Outcome.NotSent;
        var isConfirmed = await SendAsync(connection, server.ProcessId, server.CancelKey, timeout);
        if (server.Dialect.ForwardsCancelRequests)
            server.MarkForClose(CloseReason.CancelPending);
        return isConfirmed ? Outcome.Confirmed : Outcome.Unconfirmed;
    }

    /// <summary>
    /// The entry's current settings have any renewed certificates. If a reload has changed the settings themselves,
    /// they may be meant for another host than this server's.
    /// </summary>
    private static ServerTls ChooseTls(ServerConnection server)
    {
        var current = server.Pool.PoolSet.Registry.ServerTls.Get(server.Pool.Database.Config);
        return server.Tls is { } own && own.SettingsKey != current.SettingsKey ? own : current;
    }

    /// <summary>Sends a request over a new connection. True if the other end has confirmed it, by closing.</summary>
    internal static async Task<bool> SendAsync(
        Connection connection,
        int processId,
        ReadOnlyMemory<byte> secret,
        TimeSpan timeout
    )
    {
        Signal signal = new(connection.Reactor);
        connection.Owner = signal;
        FrontendMessages.WriteCancelRequest(connection, processId, secret.Span);
        connection.Flush();
        using Deadline deadline = new(signal, timeout > TimeSpan.Zero ? timeout : null);
        while (connection.IsAlive && !deadline.IsExpired)
        {
            await signal.WaitAsync();
            connection.Consume(connection.Input.Length);
        }

        var isConfirmed = connection.InputEnded;
        connection.Close();
        return isConfirmed;
    }
}

/// <summary>
/// The hosts to which a cancel request may be sent. PostgreSQL accepts it only on the host that runs the query. A
/// CockroachDB key contains the id of its node, and every node passes a request on, so it does not matter if one of
/// them is unreachable.
/// </summary>
internal static class CancelRoute
{
    /// <summary>Time for each of several nodes, so that one that does not answer leaves time for the next.</summary>
    private static readonly TimeSpan s_perHostTimeout = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The hosts in the order in which they are tried. The server's own host comes first, unless it accepts no new
    /// connections.
    /// </summary>
    internal static IReadOnlyList<(Target Target, EndPoint EndPoint)> GetHosts(ServerConnection server)
    {
        var serverHost = (server.Target!, server.EndPoint!);
        if (!server.Dialect.ForwardsCancelRequests)
            return [serverHost];
        var isServerHostAvailable = server.TargetState is { IsAvailable: true };
        List<(Target, EndPoint)> hosts = isServerHostAvailable ? [serverHost] : [];
        var targets = server.Pool.PoolSet.GetTargets(server.Pool.Database);
        foreach (var targetState in targets.States.OrderBy(targetState => targetState.ConnectionCount))
        {
            if (targetState is { IsAvailable: true, EndPoint: { } endPoint } && !endPoint.Equals(server.EndPoint))
                hosts.Add((targetState.Entry.Target, endPoint));
        }

        if (!isServerHostAvailable)
            hosts.Add(serverHost);
        return hosts;
    }

    internal static TimeLimit GetHostTimeout(TimeSpan timeout, int hostCount) =>
        new(hostCount > 1 ? s_perHostTimeout : timeout, Max: timeout);
}
