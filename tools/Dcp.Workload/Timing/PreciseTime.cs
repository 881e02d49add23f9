namespace Dcp.Workload.Timing;

/// <summary>
/// The system's clock, with timers that keep time to a fraction of a millisecond. .NET's own follow the kernel's tick,
/// which is often 4 ms. All callbacks run on one thread, so they must not block.
/// </summary>
internal sealed class PreciseTime : TimeProvider, IDisposable
{
    private readonly Lock _gate = new();
    private readonly TimerDescriptor _descriptor = new();

    /// <summary>An entry stays when its timer changes, and is dropped when it is due.</summary>
    private readonly PriorityQueue<Timer, TimeSpan> _timers = new();
    private bool _isDisposed;

    public PreciseTime() => new Thread(Run) { Name = "timers", IsBackground = true }.Start();

    private TimeSpan Now => GetElapsedTime(0);

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        Timer timer = new(this, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    public void Dispose()
    {
        lock (_gate)
        {
            if (!_isDisposed)
                _descriptor.ExpireAfter(TimeSpan.Zero);
            _isDisposed = true;
        }
    }

    private void Run()
    {
        while (true)
        {
            Timer? timer;
            lock (_gate)
            {
                if (_isDisposed)
                    break;
                timer = TakeDueTimer();
            }

            if (timer is null)
                _descriptor.WaitForExpiry();
            else
                timer.Fire();
        }

        _descriptor.Dispose();
    }

    /// <summary>If no timer is due, this sets the descriptor for the next one.</summary>
    private Timer? TakeDueTimer()
    {
        while (_timers.TryPeek(out var timer, out var dueAt))
        {
            if (dueAt > Now)
            {
                _descriptor.ExpireAfter(dueAt - Now);
                break;
            }

            _timers.Dequeue();
            if (timer.DueAt != dueAt)
                continue;
            Schedule(timer, timer.Period > TimeSpan.Zero ? timer.Period : Timeout.InfiniteTimeSpan);
            return timer;
        }

        return null;
    }

    private void Schedule(Timer timer, TimeSpan delay)
    {
        timer.DueAt = delay == Timeout.InfiniteTimeSpan || _isDisposed ? null : Now + delay;
        if (timer.DueAt is not { } dueAt)
            return;
        if (!_timers.TryPeek(out _, out var firstDueAt) || dueAt < firstDueAt)
            _descriptor.ExpireAfter(delay);
        _timers.Enqueue(timer, dueAt);
    }

    private sealed class Timer(PreciseTime time, TimerCallback callback, object? state) : ITimer
    {
        internal TimeSpan? DueAt { get; set; }

        internal TimeSpan Period { get; private set; }

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            lock (time._gate)
            {
                Period = period;
                time.Schedule(this, dueTime);
                return true;
            }
        }

        public void Dispose() => Change(Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }

        internal void Fire() => callback(state);
    }
}
