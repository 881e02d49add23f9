namespace Dcp.Tests.Cluster.Push;

/// <summary>A virtual clock that runs its timers in order on the caller's thread, so every run is the same.</summary>
internal sealed class EventClock : TimeProvider
{
    private readonly PriorityQueue<Action, (long Time, long Order)> _events = new();
    private long _now;
    private long _order;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override long GetTimestamp() => _now;

    public override DateTimeOffset GetUtcNow() => DateTimeOffset.UnixEpoch.AddTicks(_now);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        Schedule(dueTime.TotalSeconds, () => callback(state));
        return new OneShotTimer();
    }

    internal void Schedule(double seconds, Action action) =>
        _events.Enqueue(action, (_now + TimeSpan.FromSeconds(seconds).Ticks, _order++));

    internal Task WaitAsync(double seconds)
    {
        TaskCompletionSource elapsed = new();
        Schedule(seconds, elapsed.SetResult);
        return elapsed.Task;
    }

    /// <summary>Runs events for this long, or until the condition holds.</summary>
    internal void Run(double seconds, Func<bool>? until = null)
    {
        var end = _now + TimeSpan.FromSeconds(seconds).Ticks;
        while (until?.Invoke() != true)
        {
            if (!_events.TryPeek(out var action, out var due) || due.Time > end)
            {
                _now = end;
                return;
            }

            _events.Dequeue();
            _now = due.Time;
            action();
        }
    }

    private sealed class OneShotTimer : ITimer
    {
        public bool Change(TimeSpan dueTime, TimeSpan period) => throw new NotSupportedException();

        public void Dispose() { }

        public ValueTask DisposeAsync() => ValueTask.CompletedTask;
    }
}
