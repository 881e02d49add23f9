using System.Collections.Concurrent;
using System.Net;
using System.Security.Cryptography;
using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Targets;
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
    private readonly SlowListeners _slowListeners;

    /// <summary>The listening connection; null if there is none.</summary>
    private volatile ServerConnection? _server;
    private bool _isRunning;
    private long? _failedAt;
    private long? _unusedSince;

    /// <param name="endPoint">The database's address.</param>
    /// <param name="encoding">The client_encoding of the clients.</param>
    /// <param name="reactor">The hub's reactor.</param>
    /// <param name="reactors">The reactors of the clients.</param>
    internal ListenHub(
        EndPoint endPoint,
        string encoding,
        Reactor reactor,
        IReadOnlyList<Reactor> reactors,
        NotificationBudget budget
    )
    {
        _endPoint = endPoint;
        ClientEncoding = encoding;
        _signal = new Signal(reactor);
        Backlog = new HubBacklog(budget);
        Ping = new HubPing(_signal);
        _dispatcher = new NotificationDispatcher(reactor, reactors, Backlog, OnDispatcherProgress);
        _slowListeners = new SlowListeners(this);
    }

    /// <summary>
    /// The channel of the markers that separate a client's server from this connection. Its name is a secret of the
    /// process. Any thread.
    /// </summary>
    internal string MarkerChannel { get; } = $"dcp_{Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(8))}";

    /// <summary>The client_encoding of the notifications. Any thread.</summary>
    internal string ClientEncoding { get; }

    internal Reactor Reactor => _signal.Reactor;

    internal HubBacklog Backlog { get; }

    internal HubPing Ping { get; }

    /// <summary>The ids and pools of the clients that keep a server until the hub is available. Any thread.</summary>
    internal ConcurrentDictionary<long, Pool> PinnedClients { get; } = [];

    /// <summary>The hub has a connection, or is getting one. Any thread.</summary>
    internal bool IsRunning => Volatile.Read(ref _isRunning);

    /// <summary>A handover would not have to wait long. Any thread.</summary>
    internal bool IsAvailable => _server is not null && !Ping.IsBehind;

    /// <summary>The hub's clients, perhaps with duplicates.</summary>
    internal IEnumerable<Subscription> Subscriptions =>
        _handovers.Select(handover => handover.Subscription).Concat(_subscribers.All);

    internal bool HasWaitingClients => Ping.HasWaiters || !PinnedClients.IsEmpty;

    /// <summary>The database will soon take dcp for dead, because it cannot send (tcp_user_timeout).</summary>
    internal bool IsPauseOverdue =>
        _dispatcher.IsInputHeld
        && _server is { KeepAlive.UserTimeout: { Ticks: > 0 } timeout, Connection: { IsAlive: true } connection }
        && connection.GetTcpStatus()?.TimeSinceData >= timeout / 2;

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
            if (TryStart())
                Run(pool, OpenAndListenAsync(pool));
        });

    /// <summary>Reserves the right to give the hub its connection. False if it is running. Any thread.</summary>
    internal bool TryStart() => !Interlocked.Exchange(ref _isRunning, true);

    /// <summary>Listens on a client's former server, after <see cref="TryStart"/>. On the client's reactor.</summary>
    internal void Adopt(ServerConnection server, Subscription subscription)
    {
        var channels = subscription.Channels;
        var resetSql = ServerActivator.ConvertToListening(server, ClientEncoding);
        Reactor.Post(() => _subscribers.Add(subscription, channels));
        if (Reactor.IsCurrent)
            Reactor.Post(Start);
        else
            server.Connection!.MoveTo(Reactor, _ => Reactor.Post(Start));

        void Start() => Run(server.Pool, ListenAsync(server, channels, resetSql));
    }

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

    private void Run(Pool pool, Task<CloseReason> listening) =>
        _ = pool.PoolSet.Log.WatchAsync(EndAfterAsync(listening), $"{pool.Database.Name}: listening");

    private async Task EndAfterAsync(Task<CloseReason> listening)
    {
        var reason = CloseReason.ListenerUnavailable;
        try
        {
            reason = await listening;
        }
        finally
        {
            EndSubscriptions(reason);
            Volatile.Write(ref _isRunning, false);
        }
    }

    private async Task<CloseReason> OpenAndListenAsync(Pool pool)
    {
        if (_failedAt is { } failedAt && Reactor.Elapsed(failedAt, Reactor.Clock.GetTimestamp()) < s_retryDelay)
            return CloseReason.ListenerUnavailable;
        var (server, _) = await ServerActivator.OpenListeningAsync(pool, _endPoint, ClientEncoding, Reactor);
        _failedAt = server is null ? Reactor.Clock.GetTimestamp() : null;
        return server is null ? CloseReason.ListenerUnavailable : await ListenAsync(server, ChannelSet.Empty, "");
    }

    /// <summary>
    /// Listens until the connection is lost or not needed. Returns the reason for the end; the connection is then
    /// closed.
    /// </summary>
    /// <param name="channels">The channels that the connection already listens to.</param>
    /// <param name="resetSql">The statements that remove a client's settings from it.</param>
    private async Task<CloseReason> ListenAsync(ServerConnection server, ChannelSet channels, string resetSql)
    {
        HashSet<string> activeChannels = new(channels.Names, StringComparer.Ordinal);
        var reason = CloseReason.InternalError;
        try
        {
            var endReason = await ListenOnAsync(server, activeChannels, resetSql + GetSetupSql(server));
            while (endReason is null)
            {
                if (await MoveAsync(server, activeChannels) is { } newServer)
                {
                    server.Pool.Discard(server, server.CloseReason!);
                    server = newServer;
                }

                endReason = await ListenOnAsync(server, activeChannels, "");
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
    private async Task<CloseReason?> ListenOnAsync(ServerConnection server, HashSet<string> activeChannels, string sql)
    {
        server.RouteNotifications(OnNotification);
        server.Connection!.Owner = _signal;
        (_server, _dispatcher.Source) = (server, server.Connection);
        while (true)
        {
            var settings = server.Pool.Settings;
            if (sql.Length > 0 && await RunQueryAsync(server, sql, settings.EffectiveConnectTimeout) is { } failure)
                return failure;
            if (AsyncMessages.Drain(server) is { } reason)
                return reason;
            if (!server.Connection!.IsAlive)
                return CloseReason.ServerLost;

            // Handovers do not wait for later ones, unless a move or a ping needs a moment without a query.
            if (server.CloseReason is null && !Ping.MayBeBehind)
                AcknowledgeHandovers();
            sql = BuildNextQuery(activeChannels);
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
            Ping.EnsureScheduled(settings.ServerCheckDelay);
            if (!Ping.IsDue || _dispatcher.IsPaused)
                await _signal.WaitAsync();
            else if (await PingAsync(server) is { } pingFailure)
                return pingFailure;
        }
    }

    /// <summary>
    /// A direct handover needs a query even if the channels stay the same. Notifications from before the client's
    /// statement may still be on their way, and the response follows them.
    /// </summary>
    private string BuildNextQuery(HashSet<string> activeChannels)
    {
        var sql = _subscribers.BuildListenSql(activeChannels, _handovers);
        var needsQuery = _handovers.Exists(handover => handover is { IsDirect: true, IsQueried: false });
        _handovers.ForEach(handover => handover.IsQueried = true);
        return sql.Length == 0 && needsQuery ? ";" : sql;
    }

    private async Task<CloseReason?> PingAsync(ServerConnection server)
    {
        Ping.OnSent();
        var failure = await RunQueryAsync(server, "", HubPing.GetTimeout(server));
        Ping.OnAnswered();
        return failure;
    }

    private void OnDispatcherProgress()
    {
        _slowListeners.Watch();
        if (_dispatcher.IsPaused)
            Ping.OnPaused();
        else if (Ping.IsDue)
            _signal.Set();
    }

    /// <summary>Runs a query whose response may be behind a backlog. Returns the reason if it fails.</summary>
    private async Task<CloseReason?> RunQueryAsync(ServerConnection server, string sql, TimeSpan timeout)
    {
        var hasBacklog = WatchBacklog();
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
            if (handover.IsAcknowledged || !handover.IsQueried)
                continue;
            handover.IsAcknowledged = true;
            if (handover.IsDirect)
                _subscribers.Add(handover.Subscription, handover.Channels);
            _dispatcher.Add([handover.Subscription], subscription =>
            {
                if (handover.IsDirect)
                    subscription.AddChannels(handover.Channels);
                handover.IsHubReceiving = true;
                handover.Signal.Set();
            });
        }

        _handovers.RemoveAll(handover => handover is { IsDirect: true, IsAcknowledged: true });
    }

    private void OnNotification(ReadOnlySpan<byte> body)
    {
        if (!NotificationMessage.TryParse(body, out var message))
            return;
        Ping.OnNotification(body.Length);
        var channel = ChannelEncoding.GetString(message.Channel);
        if (channel == MarkerChannel)
            OnMarker(ChannelEncoding.GetString(message.Payload));
        else if (_subscribers.Find(channel) is { } recipients)
            _dispatcher.Add(recipients, channel, body);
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
        (_server, _dispatcher.Source, _unusedSince) = (null, null, null);
        Ping.Reset();
        ResetMove();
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

    private string GetSetupSql(ServerConnection server)
    {
        var version = ServerVersion.GetMajor(server.LoginParameters);
        var idleTimeoutSql = version >= MinIdleTimeoutVersion ? "SET idle_session_timeout=0;" : "";
        var timeoutSql = OwnTransaction.HasTimeout(server) ? "SET transaction_timeout=0;" : "";
        return $"SET statement_timeout=0;{timeoutSql}{idleTimeoutSql}LISTEN {Quote.Identifier(MarkerChannel)}";
    }
}
