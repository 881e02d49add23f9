namespace Dcp.Net;

/// <summary>
/// A reactor's timers, ordered by due time (ticks of the reactor's clock); equal times keep the order in which they
/// were set. For the few timers of a reactor (heartbeats, pauses, handshakes), not for one per connection and query: a
/// heartbeat checks the deadlines of sessions.
/// </summary>
internal sealed class TimerQueue
{
    private readonly PriorityQueue<ReactorTimer, (long Due, long Order)> _queue = new();
    private long _sequence;

    /// <summary>
    /// The due time of the first timer, or <see cref="long.MaxValue"/>. It may be that of a timer that was cancelled
    /// since. Read at every turn, so it is kept apart from the queue.
    /// </summary>
    internal long NextDueAt { get; private set; } = long.MaxValue;

    internal ReactorTimer Add(long dueAt, Action callback, ReactorTimer? reused = null)
    {
        var timer = reused is { IsQueued: false } ? reused : new();
        timer.Start(callback);
        _queue.Enqueue(timer, (dueAt, _sequence++));
        NextDueAt = Math.Min(NextDueAt, dueAt);
        return timer;
    }

    /// <summary>
    /// Runs the timers that are due at <paramref name="now"/>. Timers that are added meanwhile wait for the next call.
    /// </summary>
    internal void RunDue(long now)
    {
        var sequenceLimit = _sequence;
        while (_queue.TryPeek(out _, out var key) && key.Due <= now && key.Order < sequenceLimit)
        {
            _queue.Dequeue().Fire();
        }

        NextDueAt = FindNextDueAt();
    }

    private long FindNextDueAt()
    {
        while (_queue.TryPeek(out var timer, out var key))
        {
            if (timer.IsPending)
                return key.Due;
            _queue.Dequeue();
        }

        return long.MaxValue;
    }
}
