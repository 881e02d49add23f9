using System.Buffers.Binary;
using System.Text;
using Dcp.Net;
using Dcp.Server.Metrics;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Listen;

/// <summary>
/// The channels that one client listens to without a server of its own, and the waiting notifications: PostgreSQL only
/// delivers them between transactions. Members are for the client's reactor; <see cref="ListenHub"/> delivers
/// everything there.
/// </summary>
/// <param name="signal">Set when notifications are waiting.</param>
/// <param name="counters">Counts the delivered notifications.</param>
internal sealed class Subscription(Signal signal, Counters counters)
{
    /// <summary>
    /// Limit of waiting notifications for one client, in bytes. As in PostgreSQL, a client that does not read or does
    /// not end its transaction cannot use more and more memory.
    /// </summary>
    internal const int MostBytes = 1024 * 1024;

    private static readonly TimeSpan s_longestDebt = TimeSpan.FromSeconds(1);

    private readonly LinkedList<Notice> _waiting = new();
    private readonly List<Notice> _held = [];
    private ChannelSet _accepted = ChannelSet.Empty;
    private Handover? _handover;

    /// <summary>
    /// The notifications that the client has sent to itself in its last transaction. It must receive them up to the
    /// last one.
    /// </summary>
    private readonly List<byte[]> _own = [];
    private byte[]? _owed;
    private long _bytes;
    private int _beforeMark;
    private bool _isOver;

    internal Reactor Reactor => signal.Reactor;

    /// <summary>
    /// Called when notifications may be missing from now on, with a SQLSTATE and the reason. The client must not
    /// continue without knowing that.
    /// </summary>
    internal required Action<string, string> Ended { get; init; }

    /// <summary>The server has to be asked for the client's channels.</summary>
    internal required Func<bool> MustLook { get; init; }

    /// <summary>The last transaction may have begun to listen. A <see cref="Handover"/> follows then.</summary>
    internal bool MayBeNew => MustLook();

    /// <summary>The process id that the client was given at its login.</summary>
    internal int ClientId { get; init; }

    /// <summary>The hub that delivers the notifications; null before the first channel.</summary>
    internal ListenHub? Hub { get; set; }

    /// <summary>The channels that the client receives through the hub, and not from a server.</summary>
    internal ChannelSet Channels { get; private set; } = ChannelSet.Empty;

    /// <summary>The number of its channels that are included in the counters.</summary>
    internal int Counted { get; set; }

    internal bool HasWaiting => _waiting.Count > 0;

    /// <summary>Handles a notification from the listening connection.</summary>
    internal void Arrived(Notice notice)
    {
        if (_isOver || !_accepted.Contains(notice.Channel))
            return;
        _waiting.AddLast(notice);
        Count(notice);
        signal.Set();
    }

    /// <summary>The next notification for the client, or null.</summary>
    internal Notice? Next => _waiting.First?.Value;

    /// <summary>Sends the next notification to the client.</summary>
    internal void Write(Connection client)
    {
        var notice = _waiting.First!.Value;
        _waiting.RemoveFirst();
        _bytes -= notice.Message.Length;
        if (_owed is { } owed && notice.Message.AsSpan().SequenceEqual(owed))
            _owed = null;
        client.Write(notice.Message);
        counters.Sent += notice.Message.Length;
        counters.Notifications++;
    }

    /// <summary>
    /// Sends the client's own notifications, because PostgreSQL delivers these before it reports the end of the
    /// transaction. False if they have not arrived from the listening connection yet. The signal is then set for the
    /// next attempt, for up to one second.
    /// </summary>
    /// <param name="isReadable">All waiting notifications can be sent in the client's encoding.</param>
    internal bool TryPay(Connection client, bool isReadable)
    {
        if (_owed is not { } owed)
            return true;
        var last = _waiting.Last;
        while (last is not null && !last.Value.Message.AsSpan().SequenceEqual(owed))
            last = last.Previous;
        if (last is null && isReadable && !_isOver)
            return false;
        _owed = null;
        Sign(last);
        while (last is not null && isReadable && Next is { } next)
        {
            Write(client);
            if (ReferenceEquals(next, last.Value))
                break;
        }

        return true;
    }

    /// <summary>
    /// Changes the client's own notifications, up to this one, from the process id of its server to the client's.
    /// </summary>
    private void Sign(LinkedListNode<Notice>? last)
    {
        for (var i = _own.Count - 1; last is not null && i >= 0; last = last.Previous)
        {
            var message = last.Value.Message;
            if (!message.AsSpan().SequenceEqual(_own[i]))
                continue;
            var body = message.AsSpan(MessageScanner.HeaderSize);
            var server = BinaryPrimitives.ReadInt32BigEndian(body);
            last.Value = last.Value with { Message = Notice.MessageFor(body, ClientId, server) };
            i--;
        }

        _own.Clear();
    }

    /// <summary>
    /// Ends the subscription, because the listening connection was lost or too many notifications are waiting.
    /// </summary>
    internal void End(string sqlState, string reason)
    {
        if (_isOver)
            return;
        _isOver = true;
        Ended(sqlState, reason);
    }

    /// <summary>Removes channels that the client no longer listens to.</summary>
    internal void Drop(ChannelSet channels)
    {
        Channels = Channels.Without(channels);
        _accepted = _accepted.Without(channels);
        for (var node = _waiting.First; node is not null; )
        {
            var following = node.Next;
            if (channels.Contains(node.Value.Channel))
            {
                _bytes -= node.Value.Message.Length;
                _waiting.Remove(node);
            }

            node = following;
        }

        _held.RemoveAll(notice => channels.Contains(notice.Channel));
    }

    /// <summary>
    /// Handles a notification from the client's server. True if the client should receive it now. Otherwise the
    /// listening connection delivers it, or it is sent later: notifications of new channels keep their place among the
    /// others.
    /// </summary>
    /// <param name="server">The server's process id, if the server delivers this at the end of a transaction; otherwise
    /// 0.</param>
    /// <param name="isNew">The channel <see cref="MayBeNew"/>.</param>
    internal bool Hear(ReadOnlySpan<byte> body, bool isNew, int server = 0)
    {
        if (!NotificationMessage.TryParse(body, out var message))
            return true;
        var channel = Encoding.UTF8.GetString(message.Channel);
        if (_handover is { } handover && channel == Hub!.MarkChannel)
        {
            if (message.Payload.SequenceEqual(Encoding.UTF8.GetBytes(handover.Token)))
                handover.HasServerPassed = true;
            return false;
        }

        if (
            _handover is { HasServerPassed: true } passed
            && (passed.Channels.Contains(channel) || Channels.Contains(channel))
        )
            return false;
        var isKnown = Channels.Contains(channel);
        if (Channels.Count == 0 || (!isKnown && !isNew))
            return true;
        if (isKnown && _held.Count == 0)
        {
            if (message.ProcessId == server && server != 0)
                Owe(Notice.MessageOf(body));
            return false;
        }

        var notice = Notice.Of(channel, body);
        _held.Add(notice);
        Count(notice);
        return false;
    }

    /// <summary>
    /// Accepts the channels from the listening connection, which delivers nothing of them before the mark.
    /// </summary>
    internal void Begin(Handover handover)
    {
        _handover = handover;
        _accepted = Channels.With(handover.Channels);
    }

    /// <summary>Notes that the listening connection has reached the mark.</summary>
    internal void Passed(Handover handover)
    {
        if (ReferenceEquals(handover, _handover))
            _beforeMark = _waiting.Count;
        handover.HasPassed = true;
        handover.Signal.Set();
    }

    /// <summary>
    /// Completes the handover after both have passed the mark. If both have delivered a notification of an older
    /// channel, the client receives it once, in its place among the server's notifications of new channels.
    /// </summary>
    internal void Complete()
    {
        var known = Channels;
        Channels = _accepted;
        _handover = null;
        if (_held.Count == 0)
            return;
        List<Notice> before = [.. _waiting.Take(_beforeMark)];
        List<Notice> behind = [.. _waiting.Skip(_beforeMark)];
        _waiting.Clear();
        foreach (var notice in Merge(before, known).Concat(behind))
            _waiting.AddLast(notice);
        _held.Clear();
        _bytes = _waiting.Sum(notice => (long)notice.Message.Length);
        signal.Set();
    }

    /// <summary>
    /// Merges the two lists. Counted backwards from the mark, both have the same notifications of older channels. If
    /// the server has more, the client has already received the first ones. If the lists differ, because the client has
    /// stopped and begun to listen in between, the new ones come last.
    /// </summary>
    private IEnumerable<Notice> Merge(List<Notice> before, ChannelSet known)
    {
        List<Notice> twice = _held.FindAll(notice => known.Contains(notice.Channel));
        var common = Math.Min(twice.Count, before.Count);
        var agree = before
            .TakeLast(common)
            .Zip(twice.TakeLast(common))
            .All(pair => pair.First.Message.AsSpan().SequenceEqual(pair.Second.Message));
        if (!agree)
            return before.Concat(_held.Where(notice => !known.Contains(notice.Channel)));
        var told = twice.Count - common;
        return before.SkipLast(common).Concat(_held.Where(notice => !known.Contains(notice.Channel) || told-- <= 0));
    }

    /// <summary>
    /// Ends a handover that has failed, or that never began. The server's notifications of new channels are added after
    /// the waiting ones, and the client receives the others anyway.
    /// </summary>
    internal void Abort()
    {
        _handover = null;
        _accepted = Channels;
        foreach (var notice in _held)
        {
            if (Channels.Contains(notice.Channel))
                _bytes -= notice.Message.Length;
            else
                _waiting.AddLast(notice);
        }

        _held.Clear();
        if (HasWaiting)
            signal.Set();
    }

    private void Owe(byte[] message)
    {
        if (_owed is null)
            _own.Clear();
        _own.Add(message);
        _owed = message;
        Reactor.Schedule(s_longestDebt, () =>
        {
            if (!ReferenceEquals(_owed, message))
                return;
            _owed = null;
            signal.Set();
        });
    }

    private void Count(Notice notice)
    {
        _bytes += notice.Message.Length;
        if (_bytes > MostBytes)
            End(SqlState.ProgramLimitExceeded, "too many notifications are queued for this client");
    }
}
