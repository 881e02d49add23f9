using Dcp.Net;

namespace Dcp.Tests.Net.Faults;

/// <summary>
/// The output side of a <see cref="FaultConnection"/>: a queue that delays output, and then stalls, ends or cuts the
/// connection.
/// </summary>
internal sealed class FaultOutput(Connection inner, FaultPlan plan, Action onCut)
{
    private const int MaxTurnsBeforeCut = 16;

    private readonly DelayQueue _delays = new();
    private OutputQueue _queue;
    private long _forwardedBytes;
    private long? _stalledUntil;
    private bool _isEndRequested;
    private bool _isCutting;

    /// <summary>The number of bytes in the queue.</summary>
    internal long QueuedBytes => _queue.Length;

    /// <summary>The next time after <paramref name="now"/> at which something may change, or never.</summary>
    internal long GetNextDueAt(long now) =>
        _stalledUntil is { } until && until > now ? until : _delays.NextDueAt ?? long.MaxValue;

    /// <summary>Accepts bytes. 0 if the queue is full or the reader accepts none.</summary>
    internal int Accept(Reactor reactor, ReadOnlySpan<byte> bytes, long now)
    {
        if (plan.OutputDelay <= TimeSpan.Zero)
            return Forward(reactor, bytes, now);
        var queuedCount = (int)Math.Min(bytes.Length, Connection.HighWaterMark - _queue.Length);
        if (queuedCount <= 0)
            return 0;
        _queue.Write(bytes[..queuedCount], reactor.BlockPool);
        _delays.Add(now + reactor.ToClockTicks(plan.OutputDelay), queuedCount);
        return queuedCount;
    }

    /// <summary>Passes on output that has waited long enough.</summary>
    internal void FlushDue(Reactor reactor, long now)
    {
        for (var dueBytes = _delays.GetDueBytes(now); dueBytes > 0; dueBytes = _delays.GetDueBytes(now))
        {
            var head = _queue.Head!.WrittenSpan;
            var forwardedCount = Forward(reactor, head[..Math.Min(head.Length, dueBytes)], now);
            if (forwardedCount == 0)
                break;
            _queue.OnSent(forwardedCount, reactor.BlockPool);
            _delays.Remove(forwardedCount);
        }

        if (_isEndRequested && _queue.IsEmpty)
            inner.ShutdownOutput();
    }

    /// <summary>Ends the output once the queue is empty.</summary>
    internal void End()
    {
        _isEndRequested = true;
        if (_queue.IsEmpty)
            inner.ShutdownOutput();
    }

    /// <summary>Drops the waiting output.</summary>
    internal void Drop(Reactor reactor)
    {
        _delays.GetDueBytes(long.MaxValue);
        _delays.Remove(_delays.Length);
        _queue.Clear(reactor.BlockPool);
    }

    private int Forward(Reactor reactor, ReadOnlySpan<byte> bytes, long now)
    {
        if (IsEnded)
        {
            inner.ShutdownOutput();
            return bytes.Length;
        }

        if (_isCutting || IsStalled(reactor, now) || inner.IsCongested)
            return 0;
        var limit = Math.Min(
            BytesUntilStall,
            Math.Min(BytesUntil(plan.EndOutputAfterBytes), BytesUntil(plan.CutAfterOutputBytes))
        );
        var count = (int)Math.Min(bytes.Length, limit);
        inner.Write(bytes[..count]);
        inner.Flush();
        _forwardedBytes += count;
        if (IsEnded)
            inner.ShutdownOutput(); // Directly, not with the next write.
        if (BytesUntil(plan.CutAfterOutputBytes) == 0)
        {
            _isCutting = true;
            CutWhenSent(reactor, MaxTurnsBeforeCut);
        }

        return count;
    }

    private bool IsEnded => BytesUntil(plan.EndOutputAfterBytes) == 0;

    private long BytesUntilStall => _stalledUntil is null ? BytesUntil(plan.StallOutputAfterBytes) : long.MaxValue;

    private long BytesUntil(long? limit) => limit is { } bytes ? Math.Max(0, bytes - _forwardedBytes) : long.MaxValue;

    private bool IsStalled(Reactor reactor, long now)
    {
        if (plan.StallOutputAfterBytes is null || _forwardedBytes < plan.StallOutputAfterBytes)
            return false;
        _stalledUntil ??= plan.StallFor < TimeSpan.Zero ? long.MaxValue : now + reactor.ToClockTicks(plan.StallFor);
        return now < _stalledUntil;
    }

    /// <summary>
    /// Cuts the connection after the passed bytes have left, or after a few turns. So the bytes before the cut usually
    /// arrive, as on a real network.
    /// </summary>
    private void CutWhenSent(Reactor reactor, int turnsLeft) =>
        reactor.Post(() =>
        {
            if (inner.UnsentBytes == 0 || turnsLeft == 0)
                onCut();
            else
                CutWhenSent(reactor, turnsLeft - 1);
        });
}
