using System.Net;
using System.Security.Cryptography;
using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Listen;

/// <summary>
/// Listens at one address of a database for all its clients, over one connection. That is opened when the first client
/// needs it, and closed a while after the last one has left. The hub lives on one reactor, where its members must be
/// used, unless they say otherwise.
/// </summary>
internal sealed partial class ListenHub
{
    private const string SetUp =
        "SELECT pg_catalog.set_config(name,'0',false) FROM pg_catalog.pg_settings WHERE name IN ('idle_session_timeout','statement_timeout')";

    private static readonly TimeSpan s_linger = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan s_retry = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The encoding of channel names. Names other than ASCII are only distinguished in UTF8, and cannot be used with
    /// other encodings.
    /// </summary>
    private static System.Text.Encoding Text => System.Text.Encoding.UTF8;

    private readonly EndPoint _at;
    private readonly Signal _signal;
    private readonly Dictionary<string, HashSet<Subscription>> _told = new(StringComparer.Ordinal);
    private readonly List<Handover> _handovers = [];
    private readonly ListenMail _mail;
    private bool _isRunning;
    private long? _failedAt;
    private long? _unusedSince;

    /// <param name="at">The database's address.</param>
    /// <param name="encoding">The client_encoding of the clients.</param>
    /// <param name="reactor">The hub's reactor.</param>
    /// <param name="reactors">The reactors of the clients.</param>
    internal ListenHub(EndPoint at, string encoding, Reactor reactor, IReadOnlyList<Reactor> reactors)
    {
        _at = at;
        Encoding = encoding;
        _signal = new Signal(reactor);
        _mail = new ListenMail(reactors);
    }

    /// <summary>
    /// The channel of the marks that separate a client's server from this connection. Its name is a secret of the
    /// process. Any thread.
    /// </summary>
    internal string MarkChannel { get; } = $"dcp_{Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(8))}";

    /// <summary>The client_encoding of the notifications. Any thread.</summary>
    internal string Encoding { get; }

    private Reactor Reactor => _signal.Reactor;

    /// <summary>
    /// Listens to the channels of <paramref name="handover"/>, over a connection of <paramref name="pool"/> if there is
    /// none yet. Then sets <see cref="Handover.IsReceiving"/> or <see cref="Handover.HasFailed"/>. Any thread.
    /// </summary>
    internal void Join(Handover handover, Pool pool) =>
        Reactor.Post(() =>
        {
            _handovers.Add(handover);
            _signal.Set();
            if (_isRunning)
                return;
            _isRunning = true;
            _ = pool.Set.Log.WatchAsync(RunAsync(pool), $"{pool.Database.Name}: listening");
        });

    /// <summary>Notes that a client does not listen to these channels any more. Any thread.</summary>
    internal void Leave(Subscription subscription, ChannelSet channels) =>
        Reactor.Post(() =>
        {
            foreach (var channel in channels.Names)
                Remove(subscription, channel);
            _signal.Set();
        });

    /// <summary>Cancels a handover. Any thread.</summary>
    internal void Cancel(Handover handover) =>
        Reactor.Post(() =>
        {
            _handovers.Remove(handover);
            foreach (var channel in handover.Channels.Names)
                Remove(handover.Subscription, channel);
            _signal.Set();
        });

    private async Task RunAsync(Pool pool)
    {
        var reason = "could not connect";
        try
        {
            if (_failedAt is { } failed && Reactor.Elapsed(failed, Reactor.Clock.GetTimestamp()) < s_retry)
                return;
            var server = await ServerStart.OpenListeningAsync(pool, _at, Encoding, Reactor);
            _failedAt = server is null ? Reactor.Clock.GetTimestamp() : null;
            if (server is null)
                return;
            _database = pool.Database.Config.DbName;
            reason = await ListenAsync(server);
        }
        finally
        {
            End(reason);
            _isRunning = false;
        }
    }

    /// <summary>
    /// Listens until the connection is lost or not needed. Returns the reason for the end; the connection is then
    /// closed.
    /// </summary>
    private async Task<string> ListenAsync(ServerConnection server)
    {
        HashSet<string> listened = new(StringComparer.Ordinal);
        var reason = "internal error";
        try
        {
            var outcome = await ListenAsync(server, listened, $"{SetUp};LISTEN {Quote.Name(MarkChannel)}");
            while (outcome is null)
            {
                if (await MoveAsync(server, listened) is { } next)
                {
                    server.Pool.Discard(server, server.CloseNeeded!);
                    server = next;
                }

                outcome = await ListenAsync(server, listened, "");
            }

            reason = outcome;
        }
        finally
        {
            server.Pool.Discard(server, reason);
        }

        return reason;
    }

    /// <summary>Listens on this connection. Null if it has to be replaced by another one.</summary>
    /// <param name="server">The connection.</param>
    /// <param name="listened">The channels that the connection listens to.</param>
    /// <param name="sql">The first query for it.</param>
    private async Task<string?> ListenAsync(ServerConnection server, HashSet<string> listened, string sql)
    {
        server.Notified = Hear;
        server.Owner = _signal;
        while (true)
        {
            if (sql.Length > 0 && await ServerQuery.RunAsync(server, sql) is { } error)
                return error.Message;
            var reason = UnaskedMessages.Read(server);
            _mail.Send();
            if (reason is not null)
                return reason;
            if (!server.Connection!.IsAlive)
                return ServerConnection.Crashed;
            sql = Change(listened);
            if (sql.Length > 0)
                continue;
            Answer();
            if (server.CloseNeeded is { } needed)
            {
                if (!MayMove(server))
                    return needed;
                if (IsTimeToMove(server))
                    return null;
            }

            if (IsUnused())
                return "no client listens";
            await _signal.WaitAsync();
        }
    }

    /// <summary>The SQL that makes the connection listen to exactly the channels that clients want.</summary>
    private string Change(HashSet<string> listened)
    {
        var has = ChannelSet.Of(listened);
        var wants = ChannelSet.Of(_told.Keys.Concat(_handovers.SelectMany(handover => handover.Channels.Names)));
        if (has.Matches(wants))
            return "";
        listened.Clear();
        listened.UnionWith(wants.Names);
        // Not UNLISTEN *, because that would also end the marks.
        return has.Changes(wants);
    }

    /// <summary>
    /// Tells waiting handovers that all their channels are received, so that they can continue to their marks.
    /// </summary>
    private void Answer()
    {
        foreach (var handover in _handovers)
        {
            if (handover.IsAnswered)
                continue;
            handover.IsAnswered = true;
            handover.Subscription.Reactor.Post(() =>
            {
                handover.IsReceiving = true;
                handover.Signal.Set();
            });
        }
    }

    private void Hear(ReadOnlySpan<byte> body)
    {
        if (!NotificationMessage.TryParse(body, out var message))
            return;
        var channel = Text.GetString(message.Channel);
        if (channel == MarkChannel)
        {
            Pass(Text.GetString(message.Payload));
        }
        else if (_told.TryGetValue(channel, out var subscriptions))
        {
            var notice = Notice.Of(channel, body);
            foreach (var subscription in subscriptions)
                _mail.Add(subscription, notice);
        }
    }

    /// <summary>Handles a mark. From here on, the client gets its notifications from this connection.</summary>
    private void Pass(string token)
    {
        if (_handovers.Find(handover => handover.Token == token) is not { } handover)
            return;
        _handovers.Remove(handover);
        foreach (var channel in handover.Channels.Names)
        {
            if (!_told.TryGetValue(channel, out var subscriptions))
                _told[channel] = subscriptions = [];
            subscriptions.Add(handover.Subscription);
        }

        _mail.Add(handover);
    }

    private void Remove(Subscription subscription, string channel)
    {
        if (!_told.TryGetValue(channel, out var subscriptions))
            return;
        subscriptions.Remove(subscription);
        if (subscriptions.Count == 0)
            _told.Remove(channel);
    }

    private bool IsUnused()
    {
        if (_told.Count > 0 || _handovers.Count > 0)
        {
            _unusedSince = null;
            return false;
        }

        var now = Reactor.Clock.GetTimestamp();
        if (_unusedSince is { } since)
            return Reactor.Elapsed(since, now) >= s_linger;
        _unusedSince = now;
        Reactor.Schedule(s_linger, _signal.Set);
        return false;
    }

    /// <summary>Ends all subscriptions, and tells every client.</summary>
    private void End(string reason)
    {
        _mail.Send();
        _unusedSince = null;
        foreach (var subscription in _told.Values.SelectMany(all => all).Distinct())
        {
            subscription.Reactor.Post(() =>
                subscription.End(
                    SqlState.AdminShutdown,
                    $"the shared LISTEN connection was closed ({reason}): notifications may have been lost"
                )
            );
        }

        foreach (var handover in _handovers)
        {
            handover.Subscription.Reactor.Post(() =>
            {
                handover.HasFailed = true;
                handover.Signal.Set();
            });
        }

        _told.Clear();
        _handovers.Clear();
    }
}
