using System.Buffers.Binary;
using System.Text;
using Dcp.Net;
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
internal sealed class Subscription(Signal signal, Counters counters, MemoryBudget memory)
{
    /// <summary>
    /// The size at which a client's queue is full, in bytes. The hub then waits until the client has taken half of it.
    /// </summary>
    internal const int MaxQueuedBytes = 1024 * 1024;

    /// <summary>The queue is charged in steps of this size, and is full after one if memory is short.</summary>
    private const int ChargeStep = 32 * 1024;

    /// <summary>A client with a full queue is disconnected if it has taken nothing from it for this long.</summary>
    internal static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan s_selfNotifyTimeout = TimeSpan.FromSeconds(1);

    private readonly LinkedList<SharedNotification> _queue = new();
    private readonly List<SharedNotification> _heldFromServer = [];
    private ChannelSet _acceptedChannels = ChannelSet.Empty;
    private ChannelHandover? _handover;

    /// <summary>
    /// The notifications that the client has sent to itself in its last transaction. It must receive them up to the
    /// last one.
    /// </summary>
    private readonly List<byte[]> _selfNotifications = [];
    private byte[]? _lastSelfNotification;
    private int _selfNotificationBytes;
    private long _queuedBytes;
    private long _chargedBytes;
    private long _progressAt;

    /// <summary>The hub that waits, and the size at which it may continue; null unless the queue is full.</summary>
    private (ListenHub Hub, long ResumeBytes)? _pause;
    private ReactorTimer? _stallTimer;
    private int _queuedCountAtMarker;
    private bool _hasEnded;

    internal Reactor Reactor => signal.Reactor;

    /// <summary>
    /// Called when notifications may be missing from now on, with a SQLSTATE and the reason. The client must not
    /// continue without knowing that.
    /// </summary>
    internal required Action<string, CloseReason> OnEnded { get; init; }

    /// <summary>The server has to be asked for the client's channels.</summary>
    internal required Func<bool> NeedsChannelCapture { get; init; }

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

    internal bool HasQueuedNotifications => _queue.Count > 0;

    private bool IsFull =>
        _queuedBytes > MaxQueuedBytes || (_chargedBytes > 0 && !memory.HasRoom(MemoryUse.Notifications));

    /// <summary>Handles a notification from the listening connection.</summary>
    internal void OnHubNotification(SharedNotification notification)
    {
        if (_hasEnded || !_acceptedChannels.Contains(notification.Channel))
            return;
        if (_queue.Count == 0)
            _progressAt = Reactor.Now;
        _queue.AddLast(notification);
        AddQueuedBytes(notification.Size);
        signal.Set();
        if (_pause is not null || !IsFull)
            return;
        _pause = (Hub!, _queuedBytes / 2);
        Hub!.SlowListeners.Report(this, isFull: true);
        CheckProgress();
    }

    /// <summary>The next notification for the client, or null.</summary>
    internal SharedNotification? NextNotification => _queue.First?.Value;

    /// <summary>Sends the next notification to the client.</summary>
    internal void WriteNext(Connection client)
    {
        var notification = _queue.First!.Value;
        _queue.RemoveFirst();
        _progressAt = Reactor.Now;
        AddQueuedBytes(-notification.Size);
        if (
            _lastSelfNotification is { } selfNotification
            && notification.Message.AsSpan().SequenceEqual(selfNotification)
        )
            _lastSelfNotification = null;
        client.Write(notification.Message);
        counters.BytesSent += notification.Message.Length;
        counters.Notifications++;
    }

    /// <summary>
    /// Sends the client's own notifications, because PostgreSQL delivers these before it reports the end of the
    /// transaction. False if they have not arrived from the listening connection yet. The signal is then set for the
    /// next attempt, for up to one second.
    /// </summary>
    /// <param name="fitsEncoding">All waiting notifications can be sent in the client's encoding.</param>
    internal bool TrySendSelfNotifications(Connection client, bool fitsEncoding)
    {
        if (_lastSelfNotification is not { } selfNotification)
            return true;
        var lastNode = _queue.Last;
        while (lastNode is not null && !lastNode.Value.Message.AsSpan().SequenceEqual(selfNotification))
            lastNode = lastNode.Previous;
        if (lastNode is null && fitsEncoding && !_hasEnded)
            return false;
        _lastSelfNotification = null;
        RewriteSenderIds(lastNode);
        while (lastNode is not null && fitsEncoding && NextNotification is { } next)
        {
            WriteNext(client);
            if (ReferenceEquals(next, lastNode.Value))
                break;
        }

        return true;
    }

    /// <summary>
    /// Replaces the server's process id with the client's in the client's own notifications, up to this node.
    /// </summary>
    private void RewriteSenderIds(LinkedListNode<SharedNotification>? lastNode)
    {
        for (var i = _selfNotifications.Count - 1; lastNode is not null && i >= 0; lastNode = lastNode.Previous)
        {
            var message = lastNode.Value.Message;
            if (!message.AsSpan().SequenceEqual(_selfNotifications[i]))
                continue;
            var body = message.AsSpan(MessageScanner.HeaderSize);
            var serverProcessId = BinaryPrimitives.ReadInt32BigEndian(body);
            lastNode.Value = lastNode.Value with
            {
                Message = SharedNotification.BuildClientMessage(body, ClientProcessId, serverProcessId),
            };
            i--;
        }

        _selfNotifications.Clear();
    }

    /// <summary>
    /// Ends the subscription, because the listening connection was lost or too many notifications are waiting.
    /// </summary>
    internal void End(string sqlState, CloseReason reason)
    {
        if (_hasEnded)
            return;
        _hasEnded = true;
        ResumeHub();
        OnEnded(sqlState, reason);
    }

    internal void EndAsTooSlow() => End(SqlState.ProgramLimitExceeded, CloseReason.NotificationOverflow);

    /// <summary>Frees everything at the end of the session.</summary>
    internal void Close()
    {
        _hasEnded = true;
        _heldFromServer.Clear();
        _queue.Clear();
        Channels = _acceptedChannels = ChannelSet.Empty;
        AddQueuedBytes(-_queuedBytes);
    }

    /// <summary>Removes channels that the client no longer listens to.</summary>
    internal void RemoveChannels(ChannelSet channels)
    {
        Channels = Channels.Without(channels);
        _acceptedChannels = _acceptedChannels.Without(channels);
        for (var node = _queue.First; node is not null; )
        {
            var nextNode = node.Next;
            if (channels.Contains(node.Value.Channel))
            {
                AddQueuedBytes(-node.Value.Size);
                _queue.Remove(node);
            }

            node = nextNode;
        }

        AddQueuedBytes(-_heldFromServer.Sum(held => channels.Contains(held.Channel) ? held.Size : 0));
        _heldFromServer.RemoveAll(notification => channels.Contains(notification.Channel));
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
        if (isSubscribed && _heldFromServer.Count == 0)
        {
            if (message.ProcessId == serverProcessId && serverProcessId != 0)
                ExpectSelfNotification(SharedNotification.BuildMessage(body));
            return false;
        }

        var notification = SharedNotification.Create(channel, body);
        _heldFromServer.Add(notification);
        AddQueuedBytes(notification.Size);

        // The server cannot wait as the hub does, because the end of its response comes after these.
        if (_queuedBytes > 2 * MaxQueuedBytes)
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
            _queuedCountAtMarker = _queue.Count;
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
        if (_heldFromServer.Count == 0)
            return;
        List<SharedNotification> beforeMarker = [.. _queue.Take(_queuedCountAtMarker)];
        List<SharedNotification> afterMarker = [.. _queue.Skip(_queuedCountAtMarker)];
        _queue.Clear();
        foreach (var notification in Merge(beforeMarker, oldChannels).Concat(afterMarker))
            _queue.AddLast(notification);
        _heldFromServer.Clear();
        AddQueuedBytes(_queue.Sum(notification => notification.Size) - _queuedBytes);
        signal.Set();
    }

    /// <summary>
    /// Merges the hub's notifications with those held from the server. Counted backwards from the marker, both have the
    /// same notifications of older channels. If the server has more, the client has already received the first ones. If
    /// the lists differ, because the client has stopped and begun to listen in between, the new ones come last.
    /// </summary>
    private IEnumerable<SharedNotification> Merge(List<SharedNotification> beforeMarker, ChannelSet oldChannels)
    {
        var duplicates = _heldFromServer.FindAll(notification => oldChannels.Contains(notification.Channel));
        var commonCount = Math.Min(duplicates.Count, beforeMarker.Count);
        var areEqual = beforeMarker
            .TakeLast(commonCount)
            .Zip(duplicates.TakeLast(commonCount))
            .All(pair => pair.First.Message.AsSpan().SequenceEqual(pair.Second.Message));
        if (!areEqual)
            return beforeMarker.Concat(
                _heldFromServer.Where(notification => !oldChannels.Contains(notification.Channel))
            );
        var deliveredCount = duplicates.Count - commonCount;
        return beforeMarker
            .SkipLast(commonCount)
            .Concat(
                _heldFromServer.Where(notification =>
                    !oldChannels.Contains(notification.Channel) || deliveredCount-- <= 0
                )
            );
    }

    /// <summary>
    /// Ends a handover that has failed, or that never began. The server's notifications of new channels are added after
    /// the waiting ones, and the client receives the others anyway.
    /// </summary>
    internal void AbortHandover()
    {
        _handover = null;
        _acceptedChannels = Channels;
        foreach (var notification in _heldFromServer)
        {
            if (Channels.Contains(notification.Channel))
                AddQueuedBytes(-notification.Size);
            else
                _queue.AddLast(notification);
        }

        _heldFromServer.Clear();
        if (HasQueuedNotifications)
            signal.Set();
    }

    private void ExpectSelfNotification(byte[] message)
    {
        if (_lastSelfNotification is null)
        {
            _selfNotifications.Clear();
            _selfNotificationBytes = 0;
        }

        // The client cannot read before its response ends. So it waits only for as many as its queue holds.
        _progressAt = Reactor.Now;
        if (_selfNotificationBytes > MaxQueuedBytes / 4)
            return;
        _selfNotificationBytes += message.Length;
        _selfNotifications.Add(message);
        _lastSelfNotification = message;
        Reactor.Schedule(s_selfNotifyTimeout, () =>
        {
            if (!ReferenceEquals(_lastSelfNotification, message))
                return;
            _lastSelfNotification = null;
            signal.Set();
        });
    }

    private void AddQueuedBytes(long bytes)
    {
        _queuedBytes += bytes;
        memory.Update(ref _chargedBytes, _queuedBytes - (_queuedBytes % ChargeStep));
        if (_queuedBytes <= _pause?.ResumeBytes)
            ResumeHub();
    }

    private void ResumeHub()
    {
        _stallTimer?.Cancel();
        _pause?.Hub.SlowListeners.Report(this, isFull: false);
        _pause = null;
    }

    private void CheckProgress()
    {
        var remaining = StallTimeout - Reactor.Elapsed(_progressAt, Reactor.Now);
        if (remaining > TimeSpan.Zero)
            _stallTimer = Reactor.Schedule(remaining, CheckProgress);
        else
            EndAsTooSlow();
    }
}
