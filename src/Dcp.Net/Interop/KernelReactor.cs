namespace Dcp.Net.Interop;

/// <summary>
/// A reactor with a thread of its own, which sleeps in the kernel. A turn runs what is due (posted work, timers), sends
/// the queued output, and then waits for events and handles them. The subclass implements the waiting.
/// </summary>
internal abstract unsafe class KernelReactor : Reactor, IDisposable
{
    /// <summary>
    /// The largest receive of bulk data. It fits into the largest pooled block, and into two of the kernel's largest
    /// packets.
    /// </summary>
    internal const int StreamBufferSize = 120 * 1024;

    /// <summary>Nanoseconds between two checks for open handles while stopping.</summary>
    private const long StopPollNanoseconds = 10_000_000;

    /// <summary>Limit for the time that a stopping reactor waits for pending operations.</summary>
    private static readonly TimeSpan DrainTimeout = TimeSpan.FromSeconds(5);

    private static readonly Lazy<bool> s_reportsTcpStatus = new(
        SocketDescriptor.TestTcpStatus,
        LazyThreadSafetyMode.PublicationOnly
    );

    private readonly TaskCompletionSource _threadExited = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly double _nanosecondsPerTick;
    private QueuedSend[] _queuedSends = new QueuedSend[64];
    private int _queuedSendCount;
    private int _sleepFlag;
    private TaskCompletionSource? _drainCompletion;
    private long _drainDeadline;
    private bool _stopRequested;

    private protected KernelReactor(int index, TimeProvider clock)
        : base(index, clock)
    {
        WakeFd = Libc.EventFd(0, Libc.EventFdCloseOnExec);
        _nanosecondsPerTick = 1e9 / clock.TimestampFrequency;
    }

    public override bool ReportsTcpStatus => s_reportsTcpStatus.Value;

    internal bool IsStopping => _drainCompletion is not null;

    /// <summary>An eventfd that becomes readable when a sleeping loop has to check for posted work.</summary>
    private protected int WakeFd { get; }

    /// <summary>The number of open connections, listeners and connection attempts.</summary>
    private protected abstract int OpenHandleCount { get; }

    internal void Start() => new Thread(Run) { Name = $"dcp-reactor-{Index}", IsBackground = true }.Start();

    /// <summary>
    /// Aborts everything on this reactor. Completes when all handles are closed, or after a timeout. Any thread.
    /// </summary>
    internal Task DrainAsync()
    {
        TaskCompletionSource completion = new(TaskCreationOptions.RunContinuationsAsynchronously);
        Post(() =>
        {
            _drainCompletion = completion;
            _drainDeadline = Clock.GetTimestamp() + ToClockTicks(DrainTimeout);
        });
        return completion.Task;
    }

    /// <summary>Ends the thread. Any thread, after <see cref="DrainAsync"/>.</summary>
    internal Task StopAsync()
    {
        Post(() => _stopRequested = true);
        return _threadExited.Task;
    }

    internal void AddConnectionCount(int delta) => ConnectionCount += delta;

    internal override void QueueSend(Connection connection)
    {
        if (_queuedSendCount == _queuedSends.Length)
            Array.Resize(ref _queuedSends, _queuedSendCount * 2);
        _queuedSends[_queuedSendCount++] = new QueuedSend(connection);
    }

    public override TimeSpan ReadCpuTime()
    {
        Libc.TimeSpec time = default;
        _ = Libc.GetClockTime(Libc.ThreadCpuClock, &time);
        return TimeSpan.FromSeconds(time.Seconds, microseconds: time.Nanoseconds / 1000);
    }

    public virtual void Dispose() => _ = Libc.Close(WakeFd);

    /// <summary>Called first on the reactor's thread.</summary>
    private protected abstract void Initialize();

    /// <summary>
    /// Waits for events, at most <paramref name="timeoutNs"/> nanoseconds (0: not at all, negative: without limit), and
    /// calls <see cref="OnWoken"/>, then the events' handlers.
    /// </summary>
    private protected abstract void Wait(long timeoutNs);

    /// <summary>Reports the results of this turn's sends, if they are known at once.</summary>
    private protected virtual void CompleteSends() { }

    /// <summary>There is work that no event will report.</summary>
    private protected virtual bool HasWork => false;

    /// <summary>Ends everything that is open.</summary>
    private protected abstract void AbandonAll();

    /// <summary>The wait is over.</summary>
    private protected void OnWoken()
    {
        _sleepFlag = 0;
        TurnCount++;
        UpdateNow();
    }

    private protected override void Wake()
    {
        // Paired with the fence in RunTurn: either the loop sees the posted work, or this thread sees that it sleeps.
        Interlocked.MemoryBarrier();
        if (IsCurrent || _sleepFlag == 0 || Interlocked.Exchange(ref _sleepFlag, 0) == 0)
            return;
        ulong increment = 1;
        _ = Libc.Write(WakeFd, &increment, sizeof(ulong));
    }

    private void Run()
    {
        try
        {
            using (Enter())
            {
                Initialize();
                while (!_stopRequested || HasPostedWork || (OpenHandleCount > 0 && Now < _drainDeadline))
                    RunTurn();
            }
        }
        catch (Exception e)
        {
            // Errors of connections are values, so an exception here is a bug, and continuing would hide it.
            Environment.FailFast($"dcp-reactor-{Index} failed: {e.Message}", e);
        }

        _threadExited.SetResult();
    }

    private void RunTurn()
    {
        RunPosted();
        RunTimers();
        if (IsStopping)
            Drain();
        FlushSends();
        CompleteSends();

        _sleepFlag = 1;
        Interlocked.MemoryBarrier();
        Wait(HasPostedWork || HasReadyWaiters || HasWork || _queuedSendCount > 0 ? 0 : GetTimeUntilNextTimer());
        RunReadyWaiters();
    }

    private void FlushSends()
    {
        // The list may grow meanwhile: a layered connection, such as TLS, queues its inner connection.
        for (var i = 0; i < _queuedSendCount; i++)
        {
            _queuedSends[i].Connection.SendQueuedOutput();
            _queuedSends[i] = default;
        }

        _queuedSendCount = 0;
    }

    /// <summary>
    /// Nanoseconds until the next timer, measured from the start of this turn. That saves a clock read, but a timer may
    /// be late by the turn's duration.
    /// </summary>
    private long GetTimeUntilNextTimer()
    {
        if (IsStopping)
            return StopPollNanoseconds;
        var dueAt = NextTimerAt;
        if (dueAt == long.MaxValue)
            return -1;
        return (long)Math.Min(Math.Max(0, dueAt - Now) * _nanosecondsPerTick, long.MaxValue / 2);
    }

    private void Drain()
    {
        AbandonAll();
        if (OpenHandleCount == 0 || Now >= _drainDeadline)
            _drainCompletion!.TrySetResult();
    }

    /// <summary>
    /// A struct avoids the type check for storing a reference in an array of a class that others derive from.
    /// </summary>
    private readonly record struct QueuedSend(Connection Connection);
}
