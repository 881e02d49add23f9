using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;

namespace Dcp.Net;

/// <summary>
/// An event loop with one thread, which owns its connections. All members are for that thread, except
/// <see cref="Post(Action)"/> and those that say so. Work runs to its end: nothing on a reactor may block or compute
/// for long (<see cref="OffloadAsync{T}"/> is for that).
/// </summary>
public abstract class Reactor
{
    [ThreadStatic]
    private static Reactor? t_current;

    private readonly ConcurrentQueue<(Action<object?> Callback, object? State)> _postedWork = new();
    private readonly TimerQueue _timers = new();
    private readonly ReactorSynchronizationContext _synchronizationContext;

    /// <summary>
    /// Set when work is posted, so that a turn need not check <see cref="_postedWork"/>, which is slower.
    /// </summary>
    private bool _hasPostedWork;

    /// <summary>The signals whose waiters are ready: a chain, in their order.</summary>
    private Signal? _firstReadySignal;
    private Signal? _lastReadySignal;
    private bool _isRunningWaiters;

    private protected Reactor(int index, TimeProvider clock)
    {
        Index = index;
        Clock = clock;
        _synchronizationContext = new ReactorSynchronizationContext(this);
        Now = clock.GetTimestamp();
    }

    /// <summary>The reactor of the current thread, or null.</summary>
    public static Reactor? Current => t_current;

    /// <summary>0-based position within its transport. Any thread.</summary>
    public int Index { get; }

    /// <summary>Any thread.</summary>
    public TimeProvider Clock { get; }

    /// <summary>
    /// The clock's timestamp (<see cref="TimeProvider.GetTimestamp"/>) at the beginning of this turn of the loop. Fast
    /// to read, but slightly late.
    /// </summary>
    public long Now { get; private set; }

    public BlockPool BlockPool { get; } = new();

    /// <summary>False if the kernel leaves each <see cref="TcpStatus"/> empty. Any thread.</summary>
    public virtual bool ReportsTcpStatus => true;

    /// <summary>
    /// Called after an exception in code for one connection, which is then closed. Set this before there are
    /// connections; called on the reactor.
    /// </summary>
    public Action<Connection, Exception>? ExceptionHandler { get; set; }

    /// <summary>The number of connections on this reactor, including closing ones.</summary>
    public int ConnectionCount { get; private protected set; }

    /// <summary>The number of turns so far.</summary>
    public long TurnCount { get; private protected set; }

    /// <summary>
    /// The number of system calls of the loop itself (<c>io_uring_enter</c>): about one per turn, whatever the number
    /// of messages.
    /// </summary>
    public long SyscallCount { get; private protected set; }

    /// <summary>The number of connections that came from another reactor.</summary>
    public long MovedInCount { get; internal set; }

    public bool IsCurrent => ReferenceEquals(t_current, this);

    /// <summary>The CPU time that the reactor's thread has used; zero if it is unknown.</summary>
    public virtual TimeSpan ReadCpuTime() => TimeSpan.Zero;

    /// <summary>Runs <paramref name="action"/> on the reactor, in the order of the calls. Any thread.</summary>
    public void Post(Action action) => Post(static state => ((Action)state!)(), action);

    /// <inheritdoc cref="Post(Action)"/>
    public void Post(Action<object?> callback, object? state)
    {
        _postedWork.Enqueue((callback, state));
        Volatile.Write(ref _hasPostedWork, true);
        Wake();
    }

    /// <summary>Runs <paramref name="callback"/> once, <paramref name="delay"/> from now.</summary>
    public ReactorTimer Schedule(TimeSpan delay, Action callback) =>
        _timers.Add(Clock.GetTimestamp() + ToClockTicks(delay), callback);

    /// <summary>Replaces a timer with one for this timestamp. It allocates nothing if that one has fired.</summary>
    public ReactorTimer Reschedule(ReactorTimer? timer, long dueAt, Action callback)
    {
        timer?.Cancel();
        return _timers.Add(dueAt, callback, timer);
    }

    /// <summary>A duration in ticks of <see cref="Now"/>. Any thread.</summary>
    public long ToClockTicks(TimeSpan duration) =>
        (long)((Int128)duration.Ticks * Clock.TimestampFrequency / TimeSpan.TicksPerSecond);

    /// <summary>Time between two readings of <see cref="Now"/>. Any thread.</summary>
    public TimeSpan Elapsed(long from, long to) => Clock.GetElapsedTime(from, to);

    /// <summary>Runs a computation off the reactor (thread pool); the awaiting method resumes on the reactor.</summary>
    public virtual Task<T> OffloadAsync<T>(Func<T> computation) => Task.Run(computation);

    /// <summary>
    /// Opens a connection on this reactor. Failures are values: <see cref="SocketError.TimedOut"/> after
    /// <paramref name="timeout"/>, otherwise the system's error.
    /// </summary>
    public ValueTask<ConnectResult> ConnectAsync(EndPoint endPoint, SocketSettings settings, TimeSpan timeout) =>
        Connector is { } connector
            ? connector(this, endPoint, settings, timeout)
            : OpenAsync(endPoint, settings, timeout);

    /// <summary>
    /// Creates a connection on this reactor from a connected socket that another process has handed off
    /// (<see cref="Connection.HandOff"/>), with the input that had arrived there. Calls <paramref name="onAdopted"/>
    /// synchronously, then starts to receive. The connection owns the descriptor.
    /// </summary>
    /// <exception cref="NotSupportedException">The transport has no descriptors.</exception>
    public void Adopt(int descriptor, ReadOnlySpan<byte> input, Action<Connection> onAdopted)
    {
        var connection = OpenDescriptor(descriptor);
        connection.PrependInput(input);
        onAdopted(connection);
        connection.EnsureReceiving();
    }

    /// <summary>The transport's part of <see cref="Adopt"/>.</summary>
    internal virtual Connection OpenDescriptor(int descriptor) =>
        throw new NotSupportedException("this transport has no descriptors");

    /// <summary>
    /// Called instead of the transport's part of <see cref="ConnectAsync"/>, if a decorator has set it.
    /// </summary>
    internal Func<Reactor, EndPoint, SocketSettings, TimeSpan, ValueTask<ConnectResult>>? Connector { get; set; }

    /// <summary>
    /// The transport's part of <see cref="ConnectAsync"/>. When this completes, the connection already receives
    /// (<see cref="Connection.EnsureReceiving"/>).
    /// </summary>
    internal abstract ValueTask<ConnectResult> OpenAsync(EndPoint endPoint, SocketSettings settings, TimeSpan timeout);

    /// <summary>Queues a signal's waiter, which runs when the current work has returned.</summary>
    internal void EnqueueReady(Signal signal)
    {
        if (_lastReadySignal is { } last)
            last.NextReady = signal;
        else
            _firstReadySignal = signal;
        _lastReadySignal = signal;
    }

    /// <summary>
    /// Queues a connection's output, to be sent at the end of this turn together with all other output. Sending may
    /// queue more, for example from a TLS connection to the one below, which belongs to the same turn.
    /// </summary>
    internal abstract void QueueSend(Connection connection);

    /// <summary>Makes a sleeping loop check for posted work. Any thread.</summary>
    private protected abstract void Wake();

    /// <summary>Runs the ready waiters in order, until there are none. Nested calls return at once.</summary>
    internal void RunReadyWaiters()
    {
        if (_isRunningWaiters || _firstReadySignal is null)
            return;
        _isRunningWaiters = true;
        try
        {
            while (_firstReadySignal is { } signal)
            {
                if (signal.NextReady is { } next)
                    (_firstReadySignal, signal.NextReady) = (next, null);
                else
                    _firstReadySignal = _lastReadySignal = null;
                signal.ResumeWaiter();
            }
        }
        finally
        {
            _isRunningWaiters = false;
        }
    }

    private protected bool HasPostedWork => Volatile.Read(ref _hasPostedWork);

    private protected bool HasReadyWaiters => _firstReadySignal is not null;

    /// <summary>The time of the next timer, or <see cref="long.MaxValue"/>.</summary>
    private protected long NextTimerAt => _timers.NextDueAt;

    private protected void UpdateNow() => Now = Clock.GetTimestamp();

    /// <summary>Runs the work posted before this call, up to a limit, and the waiters that it wakes.</summary>
    private protected void RunPosted(int limit = int.MaxValue)
    {
        // Work that is posted from here on sets the flag again.
        if (!HasPostedWork || !Interlocked.Exchange(ref _hasPostedWork, false))
            return;
        for (
            var remaining = Math.Min(_postedWork.Count, limit);
            remaining > 0 && _postedWork.TryDequeue(out var work);
            remaining--
        )
        {
            work.Callback(work.State);
            RunReadyWaiters();
        }

        if (!_postedWork.IsEmpty)
            Volatile.Write(ref _hasPostedWork, true);
    }

    private protected void RunTimers()
    {
        if (_timers.NextDueAt <= Now)
            _timers.RunDue(Now);
        RunReadyWaiters();
    }

    /// <summary>Makes the current thread this reactor's, until the result is disposed.</summary>
    private protected Scope Enter()
    {
        Scope scope = new(t_current, SynchronizationContext.Current);
        t_current = this;
        SynchronizationContext.SetSynchronizationContext(_synchronizationContext);
        return scope;
    }

    private protected readonly struct Scope(Reactor? previousReactor, SynchronizationContext? previousContext)
        : IDisposable
    {
        public void Dispose()
        {
            t_current = previousReactor;
            SynchronizationContext.SetSynchronizationContext(previousContext);
        }
    }
}

/// <summary>
/// Returns the continuations of ordinary tasks (a hash on the thread pool, a TLS handshake) to the reactor that awaited
/// them.
/// </summary>
internal sealed class ReactorSynchronizationContext(Reactor reactor) : SynchronizationContext
{
    public override void Post(SendOrPostCallback d, object? state) => reactor.Post(d.Invoke, state);

    public override void Send(SendOrPostCallback d, object? state) =>
        throw new NotSupportedException("Nothing waits for a reactor.");

    public override SynchronizationContext CreateCopy() => this;
}
