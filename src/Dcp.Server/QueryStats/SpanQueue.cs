using System.Collections.Concurrent;

namespace Dcp.Server.QueryStats;

/// <summary>
/// Spans waiting for export to the trace collector. If it falls behind, new spans are dropped and counted. Any thread.
/// </summary>
internal sealed class SpanQueue
{
    /// <summary>Limit of spans that wait.</summary>
    internal const int Capacity = 8192;

    private readonly ConcurrentQueue<StatementSpan> _queue = new();
    private int _count;
    private long _sentCount;
    private long _droppedCount;

    /// <summary>Spans that the receiver has taken.</summary>
    internal long SentCount => Volatile.Read(ref _sentCount);

    /// <summary>Spans that were dropped or could not be sent.</summary>
    internal long DroppedCount => Volatile.Read(ref _droppedCount);

    internal void Add(StatementSpan span)
    {
        if (Interlocked.Increment(ref _count) <= Capacity)
        {
            _queue.Enqueue(span);
            return;
        }

        Interlocked.Decrement(ref _count);
        Interlocked.Increment(ref _droppedCount);
    }

    /// <summary>Removes the oldest spans.</summary>
    internal List<StatementSpan> Dequeue(int maxCount)
    {
        List<StatementSpan> spans = [];
        while (spans.Count < maxCount && _queue.TryDequeue(out var span))
            spans.Add(span);
        Interlocked.Add(ref _count, -spans.Count);
        return spans;
    }

    /// <summary>Counts spans that were taken from the queue.</summary>
    internal void RecordOutcome(int spanCount, bool isSent) =>
        Interlocked.Add(ref isSent ? ref _sentCount : ref _droppedCount, spanCount);
}
