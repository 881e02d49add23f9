using System.Net;
using System.Security.Cryptography;
using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Notifications;

/// <summary>
/// Listens at one address of a database for all its clients, over one connection. That is opened when the first client
/// needs it, and closed a while after the last one has left. The hub lives on one reactor, where its members must be
/// used, unless they say otherwise.
/// </summary>
internal sealed partial class ListenHub
{
    private const int MinIdleTimeoutVersion = 14;

    private static readonly TimeSpan s_lingerTime = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_retryDelay = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The encoding of channel names. Names other than ASCII are only distinguished in UTF8, and cannot be used with
    /// other encodings.
    /// </summary>
    private static System.Text.Encoding ChannelEncoding => System.Text.Encoding.UTF8;

    private readonly EndPoint _endPoint;
    private readonly Signal _signal;
    private readonly ChannelSubscribers _subscribers = new();
    private readonly List<ChannelHandover> _handovers = [];
    private readonly NotificationDispatcher _dispatcher;
    private bool _isRunning;
    private long? _failedAt;
    private long? _unusedSince;

    /// <param name="endPoint">The database's address.</param>
    /// <param name="encoding">The client_encoding of the clients.</param>
    /// <param name="reactor">The hub's reactor.</param>
    /// <param name="reactors">The reactors of the clients.</param>
    internal ListenHub(EndPoint endPoint, string encoding, Reactor reactor, IReadOnlyList<Reactor> reactors)
    {
        _endPoint = endPoint;
        ClientEncoding = encoding;
        _signal = new Signal(reactor);
        _dispatcher = new NotificationDispatcher(reactor, reactors);
        SlowListeners = new SlowListeners(reactor, _dispatcher, () =>
            _handovers.Select(handover => handover.Subscription).Concat(_subscribers.All)
        );
    }

    /// <summary>
    /// The channel of the markers that separate a client's server from this connection. Its name is a secret of the
    /// process. Any thread.
    /// </summary>
    internal string MarkerChannel { get; } = $"dcp_{Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(8))}";

    /// <summary>The client_encoding of the notifications. Any thread.</summary>
    internal string ClientEncoding { get; }

    internal SlowListeners SlowListeners { get; }

    private Reactor Reactor => _signal.Reactor;

    /// <summary>
    /// Returns a test of whether the hub has had a backlog since the last call. A response comes after the backlog,
    /// so it is not overdue meanwhile. Any thread.
    /// </summary>
    internal Func<bool> WatchBacklog()
    {
        var lastCount = _dispatcher.BacklogCount;
        return () =>
        {
            var previousCount = lastCount;
            lastCount = _dispatcher.BacklogCount;
            return _dispatcher.IsPaused || lastCount != previousCount;
        };
    }

    /// <summary>
    /// Listens to the channels of <paramref name="handover"/>, over a connection of <paramref name="pool"/> if there is
    /// none yet. Then sets <see cref="ChannelHandover.IsHubReceiving"/> or <see cref="ChannelHandover.HasFailed"/>. Any
    /// thread.
    /// </summary>
    internal void Subscribe(ChannelHandover handover, Pool pool) =>
        Reactor.Post(() =>
        {
            _handovers.Add(handover);
            _signal.Set();
            if (_isRunning)
                return;
            _isRunning = true;
            _ = pool.PoolSet.Log.WatchAsync(RunAsync(pool), $"{pool.Database.Name}: listening");
        });

    /// <summary>Records that a client does not listen to these channels any more. Any thread.</summary>
    internal void Unsubscribe(Subscription subscription, ChannelSet channels) =>
        Reactor.Post(() =>
        {
            _subscribers.Remove(subscription, channels);
            _signal.Set();
        });

    /// <summary>Cancels a handover. Any thread.</summary>
    internal void Cancel(ChannelHandover handover) =>
        Reactor.Post(() =>
        {
            _handovers.Remove(handover);
            _subscribers.Remove(handover.Subscription, handover.Channels);
            _signal.Set();
        });

    private async Task RunAsync(Pool pool)
    {
        var reason = CloseReason.ListenerUnavailable;
        try
        {
            if (_failedAt is { } failedAt && Reactor.Elapsed(failedAt, Reactor.Clock.GetTimestamp()) < s_retryDelay)
                return;
            var server = await ServerActivator.OpenListeningAsync(pool, _endPoint, ClientEncoding, Reactor);
            _failedAt = server is null ? Reactor.Clock.GetTimestamp() : null;
            if (server is null)
                return;
            _dbName = pool.Database.Config.DbName;
            reason = await ListenAsync(server);
        }
        finally
        {
            EndSubscriptions(reason);
            _isRunning = false;
        }
    }

    /// <summary>
    /// Listens until the connection is lost or not needed. Returns the reason for the end; the connection is then
    /// closed.
    /// </summary>
    private async Task<CloseReason> ListenAsync(ServerConnection server)
    {
        HashSet<string> activeChannels = new(StringComparer.Ordinal);
        var reason = CloseReason.InternalError;
        try
        {
            var endReason = await ListenAsync(
                server,
                activeChannels,
                $"{GetSetupSql(server)};LISTEN {Quote.Identifier(MarkerChannel)}"
            );
            while (endReason is null)
            {
                if (await MoveAsync(server, activeChannels) is { } newServer)
                {
                    server.Pool.Discard(server, server.CloseReason!);
                    server = newServer;
                }

                endReason = await ListenAsync(server, activeChannels, "");
            }

            reason = endReason;
        }
        finally
        {
            server.Pool.Discard(server, reason);
        }

        return reason;
    }

    /// <summary>Listens on this connection. Null if it has to be replaced by another one.</summary>
    /// <param name="server">The connection.</param>
    /// <param name="activeChannels">The channels that the connection listens to.</param>
    /// <param name="sql">The first query for it.</param>
    private async Task<CloseReason?> ListenAsync(ServerConnection server, HashSet<string> activeChannels, string sql)
    {
        server.RouteNotifications(OnNotification);
        server.Connection!.Owner = _signal;
        _dispatcher.Source = server.Connection;
        while (true)
        {
            if (sql.Length > 0 && await RunQueryAsync(server, sql) is { } failure)
                return failure;
            if (AsyncMessages.Drain(server) is { } reason)
                return reason;
            if (!server.Connection!.IsAlive)
                return CloseReason.ServerLost;
            sql = _subscribers.BuildListenSql(activeChannels, _handovers);
            if (sql.Length > 0)
                continue;
            AcknowledgeHandovers();
            if (server.CloseReason is { } closeReason)
            {
                if (!CanMove(server))
                    return closeReason;
                if (ShouldMove(server))
                    return null;
            }

            if (IsUnused())
                return CloseReason.NoListeners;
            await _signal.WaitAsync();
        }
    }

    /// <summary>Runs a query whose response may be behind a backlog. Returns the reason if it fails.</summary>
    private async Task<CloseReason?> RunQueryAsync(ServerConnection server, string sql)
    {
        var (hasBacklog, timeout) = (WatchBacklog(), server.Pool.Settings.EffectiveConnectTimeout);
        CloseReason? reason = null;
        ReactorTimer? timer = null;
        timer = Reactor.Schedule(timeout, OnTimeout);
        var error = await ServerQuery.RunAsync(server, sql, TimeSpan.Zero);
        timer.Cancel();
        return reason ?? (error is null ? null : CloseReason.FromError(error));

        void OnTimeout()
        {
            if (hasBacklog())
            {
                timer = Reactor.Schedule(timeout, OnTimeout);
                return;
            }

            reason = CloseReason.FromMessage("query timeout");
            server.Connection!.MarkBroken();
        }
    }

    /// <summary>
    /// Tells waiting handovers that all their channels are received, so that they can continue to their markers.
    /// </summary>
    private void AcknowledgeHandovers()
    {
        foreach (var handover in _handovers)
        {
            if (handover.IsAcknowledged)
                continue;
            handover.IsAcknowledged = true;
            _dispatcher.Add([handover.Subscription], _ =>
            {
                handover.IsHubReceiving = true;
                handover.Signal.Set();
            });
        }
    }

    private void OnNotification(ReadOnlySpan<byte> body)
    {
        if (!NotificationMessage.TryParse(body, out var message))
            return;
        var channel = ChannelEncoding.GetString(message.Channel);
        if (channel == MarkerChannel)
            OnMarker(ChannelEncoding.GetString(message.Payload));
        else if (_subscribers.Find(channel) is { } recipients)
            _dispatcher.Add(recipients, SharedNotification.Create(channel, body));
    }

    /// <summary>Handles a marker. From here on, the client gets its notifications from this connection.</summary>
    private void OnMarker(string markerToken)
    {
        if (_handovers.Find(handover => handover.MarkerToken == markerToken) is not { } handover)
            return;
        _handovers.Remove(handover);
        _subscribers.Add(handover.Subscription, handover.Channels);
        _dispatcher.Add([handover.Subscription], subscription => subscription.OnHubReachedMarker(handover));
    }

    private bool IsUnused()
    {
        if (!_subscribers.IsEmpty || _handovers.Count > 0)
        {
            _unusedSince = null;
            return false;
        }

        var now = Reactor.Clock.GetTimestamp();
        if (_unusedSince is { } since)
            return Reactor.Elapsed(since, now) >= s_lingerTime;
        _unusedSince = now;
        Reactor.Schedule(s_lingerTime, _signal.Set);
        return false;
    }

    /// <summary>Ends all subscriptions, and tells every client.</summary>
    private void EndSubscriptions(CloseReason reason)
    {
        _dispatcher.Source = null;
        _unusedSince = null;
        var closed = CloseReason.ListenerClosed.Format(reason);
        _dispatcher.Add([.. _subscribers.All], subscription => subscription.End(SqlState.AdminShutdown, closed));
        foreach (var handover in _handovers)
        {
            _dispatcher.Add([handover.Subscription], _ =>
            {
                handover.HasFailed = true;
                handover.Signal.Set();
            });
        }

        _subscribers.Clear();
        _handovers.Clear();
    }

    private static string GetSetupSql(ServerConnection server) =>
        SchemaLoader.ParseMajorVersion(server.GetLoginParameter("server_version") ?? "") >= MinIdleTimeoutVersion
            ? "SET statement_timeout=0;SET idle_session_timeout=0"
            : "SET statement_timeout=0";
}
