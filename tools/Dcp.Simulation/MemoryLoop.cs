namespace Dcp.Simulation;

/// <summary>The thread of a reactor, if it has one. Sleeps until woken or until the next timer.</summary>
internal sealed class MemoryLoop(MemoryReactor reactor)
{
    private readonly TaskCompletionSource _completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly object _gate = new();
    private int _isSleeping;
    private volatile bool _isStarted;
    private volatile bool _isStopped;

    internal bool IsStarted => _isStarted;

    internal void Start()
    {
        _isStarted = true;
        new Thread(Run) { IsBackground = true, Name = $"memory reactor {reactor.Index}" }.Start();
    }

    /// <summary>Aborts all open connections and stops the thread.</summary>
    internal Task StopAsync()
    {
        reactor.Post(() =>
        {
            reactor.AbortAll();
            _isStopped = true;
        });
        return _completion.Task;
    }

    internal void Wake()
    {
        if (!_isStarted || Interlocked.Exchange(ref _isSleeping, 0) == 0)
            return;
        lock (_gate)
            Monitor.Pulse(_gate);
    }

    private void Run()
    {
        reactor.RunUntil(() => _isStopped, Sleep);
        _completion.SetResult();
    }

    private void Sleep()
    {
        lock (_gate)
        {
            Interlocked.Exchange(ref _isSleeping, 1);
            if (!reactor.IsRunnable)
                Monitor.Wait(_gate, GetSleepTime());
            Interlocked.Exchange(ref _isSleeping, 0);
        }
    }

    private TimeSpan GetSleepTime()
    {
        if (reactor.NextTimerDueAt == long.MaxValue)
            return Timeout.InfiniteTimeSpan;
        var remaining = reactor.Elapsed(reactor.Clock.GetTimestamp(), reactor.NextTimerDueAt);
        return remaining <= TimeSpan.Zero
            ? TimeSpan.Zero
            : TimeSpan.FromMilliseconds(Math.Min(remaining.TotalMilliseconds + 1, 60_000));
    }
}
