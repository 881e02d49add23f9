using System.Buffers.Binary;
using System.Text;
using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Notifications;

/// <summary>
/// The channels that one client listens to without a server of its own, and the waiting notifications: PostgreSQL only
/// delivers them between transactions. Members are for the client's reactor; <see cref="ListenHub"/> delivers
/// everything there.
/// </summary>
/// <param name="signal">Set when notifications are waiting.</param>
/// <param name="counters">Counts the delivered notifications.</param>
internal sealed class Subscription(Signal signal, Counters counters)
{
    private readonly NotificationQueue _queue = new();

    /// <summary>The server's notifications until the marker of a handover, each in a batch of its own.</summary>
    private readonly NotificationQueue _heldFromServer = new();
    private readonly SelfNotifications _selfNotifications = new(signal);
    private ChannelSet _acceptedChannels = ChannelSet.Empty;
    private ChannelHandover? _handover;
    private long _progressAt;
    private int _batchCountAtMarker;

    /// <summary>The position in the queue before which no notification is from the present request.</summary>
    private long _requestPosition;

    /// <summary>The server's process id, if the held notifications include the client's own.</summary>
    private int? _heldSelfProcessId;
    private bool _hasEnded;

    internal Reactor Reactor => signal.Reactor;

    /// <summary>
    /// Called when notifications may be missing from now on, with a SQLSTATE and the reason. The client must not
    /// continue without knowing that.
    /// </summary>
    internal required Action<string, CloseReason> OnEnded { get; init; }

    /// <summary>The server has to be asked for the client's channels.</summary>
    internal required Func<bool> NeedsChannelCapture { get; init; }

    /// <summary>The client's pool; null if the client is being disconnected. Any thread.</summary>
    internal required Func<Pool?> GetPool { get; init; }

    /// <summary>The last transaction may have begun to listen. A <see cref="ChannelHandover"/> follows then.</summary>
    internal bool MayHaveNewChannels => NeedsChannelCapture();

    /// <summary>The process id that the client was given at its login.</summary>
    internal int ClientProcessId { get; init; }

    /// <summary>The hub that delivers the notifications; null before the first channel.</summary>
    internal ListenHub? Hub { get; set; }

    /// <summary>The channels that the client receives through the hub, and not from a server.</summary>
    internal ChannelSet Channels { get; private set; } = ChannelSet.Empty;

    /// <summary>The number of this subscription's channels that the counters include.</summary>
    internal int ReportedChannelCount { get; set; }

    /// <summary>The last handover has failed only because the hub was unavailable.</summary>
    internal bool AwaitsHub { get; set; }

    internal bool HasQueuedNotifications => !_queue.IsEmpty;

    /// <summary>Some of the client's own notifications have no place in the queue until its handover.</summary>
    internal bool HoldsSelfNotifications => _heldSelfProcessId is not null;

    /// <inheritdoc cref="NotificationQueue.Size"/>
    internal long QueuedBytes => _queue.Size + _heldFromServer.Size;

    internal TimeSpan TimeSinceProgress => Reactor.Elapsed(_progressAt, Reactor.Now);

    /// <summary>The text of the next notification is the same in every encoding.</summary>
    internal bool IsNextAscii => Ascii.IsValid(_queue.Peek()[(MessageScanner.HeaderSize + sizeof(int))..]);

    /// <summary>Handles notifications from the listening connection.</summary>
    internal void OnHubNotifications(NotificationBatch batch)
    {
        if (_hasEnded || !_acceptedChannels.Contains(batch.Channel))
            return;
        if (_queue.IsEmpty)
            _progressAt = Reactor.Now;
        _queue.Enqueue(batch);
        signal.Set();
    }

    /// <summary>Sends the next notification to the client.</summary>
    internal void WriteNext(Connection client)
    {
        var mayBeOwn = _queue.HeadPosition >= _requestPosition;
        var message = _queue.Dequeue();
        var body = message[MessageScanner.HeaderSize..];
        if (mayBeOwn && _selfNotifications.TryRemove(body))
            NotificationWriter.Write(client, body, ClientProcessId, BinaryPrimitives.ReadInt32BigEndian(body));
        else
            client.Write(message);
        _progressAt = Reactor.Now;
        counters.BytesSent += message.Length;
        counters.Notifications++;
    }

    /// <summary>
    /// Records that the queued notifications are not the client's own. The server's last client may have sent equal
    /// ones.
    /// </summary>
    internal void BeginRequest()
    {
        if (!_selfNotifications.ArePending)
            _requestPosition = _queue.TailPosition;
    }

    /// <summary>
    /// Sends the notifications up to the client's own, because PostgreSQL delivers these before it reports the end of
    /// the transaction. False if the hub or the client is not ready. The signal is then set for the next attempt.
    /// </summary>
    /// <param name="fitsEncoding">All waiting notifications can be sent in the client's encoding.</param>
    internal bool TrySendSelfNotifications(Connection client, bool fitsEncoding)
    {
        if (!fitsEncoding || _hasEnded)
            _selfNotifications.Clear();
        while (_selfNotifications.ArePending && HasQueuedNotifications && !client.IsCongested)
            WriteNext(client);
        BeginRequest();
        return !_selfNotifications.ArePending;
    }

    /// <summary>
    /// Ends the subscription, because the listening connection was lost or too many notifications are waiting.
    /// </summary>
    internal void End(string sqlState, CloseReason reason)
    {
        if (_hasEnded)
            return;
        _hasEnded = true;
        OnEnded(sqlState, reason);
    }

    internal void EndAsTooSlow()
    {
        End(SqlState.ProgramLimitExceeded, CloseReason.NotificationOverflow);
        DropNotifications();
    }

    /// <summary>Frees everything at the end of the session.</summary>
    internal void Close()
    {
        _hasEnded = true;
        Channels = _acceptedChannels = ChannelSet.Empty;
        DropNotifications();
    }

    /// <summary>Records that the client's server has become the listening connection.</summary>
    internal void OnServerDonated(ChannelSet channels) =>
        (Channels, _acceptedChannels, AwaitsHub) = (channels, channels, false);

    /// <summary>Adds the channels of a direct <see cref="ChannelHandover"/>.</summary>
    internal void AddChannels(ChannelSet channels)
    {
        if (!_hasEnded)
            Channels = _acceptedChannels = Channels.With(channels);
    }

    /// <summary>Removes channels that the client no longer listens to.</summary>
    internal void RemoveChannels(ChannelSet channels)
    {
        Channels = Channels.Without(channels);
        _acceptedChannels = _acceptedChannels.Without(channels);
        _queue.RemoveAll(batch => channels.Contains(batch.Channel));
        _heldFromServer.RemoveAll(batch => channels.Contains(batch.Channel));
        Hub!.Unsubscribe(this, channels);
    }

    /// <summary>
    /// Handles a notification from the client's server. True if the client should receive it now. Otherwise the
    /// listening connection delivers it, or it is sent later: notifications of new channels keep their place among the
    /// others.
    /// </summary>
    /// <param name="serverProcessId">The server's process id, if the server delivers this at the end of a transaction;
    /// otherwise 0.</param>
    /// <param name="mayBeNewChannel">The channel may be new for the client (<see cref="MayHaveNewChannels"/>).</param>
    internal bool OnServerNotification(ReadOnlySpan<byte> body, bool mayBeNewChannel, int serverProcessId = 0)
    {
        if (!NotificationMessage.TryParse(body, out var message))
            return true;

        var isOwn = message.ProcessId == serverProcessId && serverProcessId != 0;

        // The client cannot take any from its queue before the server's response ends.
        if (isOwn)
            _progressAt = Reactor.Now;
        var channel = Encoding.UTF8.GetString(message.Channel);
        if (_handover is { } handover && channel == Hub!.MarkerChannel)
        {
            if (message.Payload.SequenceEqual(Encoding.UTF8.GetBytes(handover.MarkerToken)))
                handover.HasServerReachedMarker = true;
            return false;
        }

        if (
            _handover is { HasServerReachedMarker: true } handoverPastMarker
            && (handoverPastMarker.Channels.Contains(channel) || Channels.Contains(channel))
        )
            return false;
        var isSubscribed = Channels.Contains(channel);
        if (Channels.Count == 0 || (!isSubscribed && !mayBeNewChannel))
            return true;
        if (isSubscribed && _heldFromServer.IsEmpty)
        {
            if (isOwn)
                _selfNotifications.Expect(body);
            return false;
        }

        if (isOwn)
            _heldSelfProcessId = serverProcessId;
        if (!_hasEnded)
            _heldFromServer.Enqueue(NotificationBatch.FromBody(channel, body, Hub!.Backlog));

        // The server cannot wait as the hub does, because the end of its response comes after these.
        if (_heldFromServer.Size > NotificationBudget.MinBytesPerServer && Hub!.Backlog.IsFull)
            EndAsTooSlow();
        return false;
    }

    /// <summary>
    /// Accepts the channels from the listening connection, which delivers nothing of them before the marker.
    /// </summary>
    internal void BeginHandover(ChannelHandover handover)
    {
        _handover = handover;
        _acceptedChannels = Channels.With(handover.Channels);
    }

    /// <summary>Records that the listening connection has reached the marker.</summary>
    internal void OnHubReachedMarker(ChannelHandover handover)
    {
        if (ReferenceEquals(handover, _handover))
            _batchCountAtMarker = _queue.BatchCount;
        handover.HasHubReachedMarker = true;
        handover.Signal.Set();
    }

    /// <summary>
    /// Completes the handover after the server and the hub have passed the marker. If both have delivered a
    /// notification of an older channel, the client receives it once, in its place among the server's notifications of
    /// new channels.
    /// </summary>
    internal void CompleteHandover()
    {
        var oldChannels = Channels;
        Channels = _acceptedChannels;
        _handover = null;
        if (_heldFromServer.IsEmpty)
            return;
        var laterCount = _queue.BatchCount - _batchCountAtMarker;
        var fromHub = _queue.DequeueAll();
        _queue.Enqueue(Merge(fromHub[..^laterCount], TakeHeld(), oldChannels));
        _queue.Enqueue(fromHub[^laterCount..]);
        signal.Set();
    }

    /// <summary>
    /// Merges the hub's notifications with those held from the server. Counted backwards from the marker, both have the
    /// same notifications of older channels. If the server has more, the client has already received the first ones. If
    /// the lists differ, because the client has stopped and begun to listen in between, the new ones come last.
    /// </summary>
    private static IEnumerable<NotificationBatch> Merge(
        List<NotificationBatch> fromHub,
        List<NotificationBatch> fromServer,
        ChannelSet oldChannels
    )
    {
        var duplicates = fromServer.FindAll(one => oldChannels.Contains(one.Channel));
        fromHub = SplitLast(fromHub, duplicates.Count);
        var commonCount = Math.Min(duplicates.Count, fromHub.Count);
        var areEqual = fromHub
            .TakeLast(commonCount)
            .Zip(duplicates.TakeLast(commonCount))
            .All(pair => pair.First.Messages.SequenceEqual(pair.Second.Messages));
        if (!areEqual)
            return fromHub.Concat(fromServer.Where(one => !oldChannels.Contains(one.Channel)));
        var deliveredCount = duplicates.Count - commonCount;
        return fromHub
            .SkipLast(commonCount)
            .Concat(fromServer.Where(one => !oldChannels.Contains(one.Channel) || deliveredCount-- <= 0));
    }

    /// <summary>Gives each of the last notifications a batch of its own. The earlier batches stay shared.</summary>
    private static List<NotificationBatch> SplitLast(List<NotificationBatch> batches, int count)
    {
        Stack<NotificationBatch> singles = [];
        var sharedCount = batches.Count;
        while (singles.Count < count && sharedCount > 0)
        {
            foreach (var single in Enumerable.Reverse(batches[--sharedCount].Split()))
                singles.Push(single);
        }

        return [.. batches.Take(sharedCount), .. singles];
    }

    /// <summary>
    /// Ends a handover that has failed, or that never began. The server's notifications of new channels are added after
    /// the waiting ones, and the client receives the others anyway.
    /// </summary>
    internal void AbortHandover()
    {
        _handover = null;
        _acceptedChannels = Channels;
        if (!_heldFromServer.IsEmpty)
            _queue.Enqueue(TakeHeld().Where(one => !Channels.Contains(one.Channel)));
        _heldSelfProcessId = null;
        if (HasQueuedNotifications)
            signal.Set();
    }

    /// <summary>Removes the held notifications, and expects the client's own ones in the queue.</summary>
    private List<NotificationBatch> TakeHeld()
    {
        var held = _heldFromServer.DequeueAll();
        foreach (var one in held)
        {
            var body = one.Messages[MessageScanner.HeaderSize..];
            if (BinaryPrimitives.ReadInt32BigEndian(body) == _heldSelfProcessId)
                _selfNotifications.Expect(body);
        }

        return held;
    }

    private void DropNotifications()
    {
        _queue.DequeueAll();
        _heldFromServer.DequeueAll();
        _selfNotifications.Clear();
    }
}
