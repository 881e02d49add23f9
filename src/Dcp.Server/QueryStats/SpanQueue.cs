using System.Collections.Concurrent;

namespace Dcp.Server.QueryStats;

/// <summary>
/// Spans on their way to the receiver of traces. If it does not keep up, further ones are lost and counted. Any thread.
/// </summary>
internal sealed class SpanQueue
{
    /// <summary>Limit of spans that wait.</summary>
    internal const int Capacity = 8192;

    private readonly ConcurrentQueue<StatementSpan> _queue = new();
    private int _count;
    private long _sent;
    private long _dropped;

    /// <summary>Spans that the receiver has taken.</summary>
    internal long SentCount => Volatile.Read(ref _sent);

    /// <summary>Spans that it did not get.</summary>
    internal long DroppedCount => Volatile.Read(ref _dropped);

    internal void Add(StatementSpan span)
    {
        if (Interlocked.Increment(ref _count) <= Capacity)
        {
            _queue.Enqueue(span);
            return;
        }

        Interlocked.Decrement(ref _count);
        Interlocked.Increment(ref _dropped);
    }

    /// <summary>Removes the oldest spans.</summary>
    internal List<StatementSpan> Dequeue(int maxCount)
    {
        List<StatementSpan> taken = [];
        while (taken.Count < maxCount && _queue.TryDequeue(out var span))
            taken.Add(span);
        Interlocked.Add(ref _count, -taken.Count);
        return taken;
    }

    /// <summary>Counts spans that were taken from the queue.</summary>
    internal void RecordOutcome(int spans, bool isSent) =>
        Interlocked.Add(ref isSent ? ref _sent : ref _dropped, spans);
}
