namespace Dcp.Server.Notifications;

/// <summary>
/// The notifications that wait for one client. They enter in batches, and leave one at a time. For the client's
/// reactor.
/// </summary>
internal sealed class NotificationQueue
{
    private const int MaxIdleCapacity = 64;

    private readonly Queue<NotificationBatch> _batches = [];

    /// <summary>The position of the next message in the first batch.</summary>
    private int _offset;

    internal bool IsEmpty => _batches.Count == 0;

    internal int BatchCount => _batches.Count;

    /// <summary>The size of all batches, including shared ones. Any thread may read an outdated value.</summary>
    internal long Size { get; private set; }

    /// <summary>The number of bytes of all messages that have left the queue.</summary>
    internal long HeadPosition { get; private set; }

    /// <summary>The number of bytes of all messages that have entered the queue.</summary>
    internal long TailPosition { get; private set; }

    internal void Enqueue(NotificationBatch batch)
    {
        batch.Retain();
        _batches.Enqueue(batch);
        Size += batch.Size;
        TailPosition += batch.Messages.Length;
    }

    internal void Enqueue(IEnumerable<NotificationBatch> batches)
    {
        foreach (var batch in batches)
            Enqueue(batch);
    }

    /// <summary>The next message, including its header.</summary>
    internal ReadOnlySpan<byte> Peek() => _batches.Peek().GetMessageAt(_offset);

    /// <inheritdoc cref="Peek"/>
    internal ReadOnlySpan<byte> Dequeue()
    {
        var message = Peek();
        HeadPosition += message.Length;
        _offset += message.Length;
        if (_offset == _batches.Peek().Messages.Length)
            DequeueBatch();
        return message;
    }

    internal List<NotificationBatch> DequeueAll()
    {
        var offset = _offset;
        var batches = offset > 0 ? DequeueBatch().Split(offset) : [];
        while (!IsEmpty)
            batches.Add(DequeueBatch());
        HeadPosition = TailPosition;
        return batches;
    }

    internal void RemoveAll(Func<NotificationBatch, bool> predicate) =>
        Enqueue(DequeueAll().Where(batch => !predicate(batch)));

    private NotificationBatch DequeueBatch()
    {
        var batch = _batches.Dequeue();
        batch.Release();
        (Size, _offset) = (Size - batch.Size, 0);
        if (IsEmpty && _batches.Capacity > MaxIdleCapacity)
            _batches.TrimExcess();
        return batch;
    }
}
