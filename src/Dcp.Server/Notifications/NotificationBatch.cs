using System.Buffers;
using System.Buffers.Binary;
using Dcp.Wire;

namespace Dcp.Server.Notifications;

/// <summary>
/// Consecutive notifications of one channel, as the database has sent them. All queues share this one copy, which is
/// charged for as long as any of them holds it. Any thread.
/// </summary>
internal sealed class NotificationBatch(string channel, byte[] messages, HubBacklog backlog)
{
    /// <summary>The memory for this object, the array's header and the channel's name, in bytes.</summary>
    private const int Overhead = 128;

    /// <summary>The memory for a place in a queue, whose array may be half empty.</summary>
    private const int ReferenceSize = 16;

    private int _referenceCount;

    internal string Channel => channel;

    internal ReadOnlySpan<byte> Messages => messages;

    internal int Size => messages.Length + Overhead;

    internal static NotificationBatch FromBody(string channel, ReadOnlySpan<byte> body, HubBacklog backlog)
    {
        ArrayBufferWriter<byte> message = new(MessageScanner.HeaderSize + body.Length);
        NotificationWriter.Write(message, body);
        return new(channel, message.WrittenSpan.ToArray(), backlog);
    }

    internal ReadOnlySpan<byte> GetMessageAt(int offset) =>
        Messages.Slice(offset, 1 + BinaryPrimitives.ReadInt32BigEndian(Messages[(offset + 1)..]));

    /// <summary>Copies each message from this offset on into a batch of its own.</summary>
    internal List<NotificationBatch> Split(int offset = 0)
    {
        List<NotificationBatch> parts = [];
        for (; offset < messages.Length; offset += parts[^1].Messages.Length)
            parts.Add(new(channel, GetMessageAt(offset).ToArray(), backlog));
        return parts;
    }

    internal void Retain() =>
        backlog.Charge(ReferenceSize + (Interlocked.Increment(ref _referenceCount) == 1 ? Size : 0));

    internal void Release() =>
        backlog.Release(ReferenceSize + (Interlocked.Decrement(ref _referenceCount) == 0 ? Size : 0));
}
