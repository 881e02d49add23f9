using System.Collections.Concurrent;

namespace Dcp.Server.Cluster.Corosync;

/// <summary>
/// The connection to the other nodes. One thread waits for Corosync, for other threads' requests and for the next tick.
/// Without Corosync, it tries again regularly. Only members marked "any thread" are thread-safe.
/// </summary>
internal sealed class CorosyncLink(string groupName, IGroupHandler handler, TimeProvider clock)
    : IGroupLink,
        IAsyncDisposable
{
    internal static readonly TimeSpan TickInterval = TimeSpan.FromMilliseconds(100);

    private static readonly TimeSpan s_retryInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_busyRetryInterval = TimeSpan.FromMilliseconds(5);

    private readonly ConcurrentQueue<Action> _postedActions = new();
    private readonly Queue<byte[]> _outbox = new();
    private readonly TaskCompletionSource _threadExited = new(TaskCreationOptions.RunContinuationsAsynchronously);

    // Stays open until the process ends, because other threads may post at any time.
    private readonly int _wakeEventFd = EventDescriptors.CreateEvent();
    private volatile bool _isStopping;
    private bool _hasRetired;
    private CorosyncHandles? _handles;
    private long _nextTickAt;
    private long _retryAt;

    /// <summary>Starts the thread. Only once.</summary>
    internal void Start() => new Thread(Run) { IsBackground = true, Name = "corosync" }.Start();

    /// <summary>Any thread: runs <paramref name="action"/> on the link's thread.</summary>
    public void Post(Action action)
    {
        _postedActions.Enqueue(action);
        EventDescriptors.Signal(_wakeEventFd);
    }

    /// <summary>
    /// On the link's thread. Without a connection to Corosync, the message is dropped, and a membership change follows
    /// the reconnect.
    /// </summary>
    public void Send(byte[] message)
    {
        if (_handles is not null)
            _outbox.Enqueue(message);
    }

    /// <summary>On the link's thread: leaves the group, and joins it again as a new member.</summary>
    internal void Rejoin()
    {
        if (_handles is null)
            return;
        _handles.Dispose();
        _handles = null;
        _outbox.Clear();
        Connect();
    }

    /// <summary>On the link's thread: leaves the group for good. Posted actions still run, but ticks do not.</summary>
    internal void Retire()
    {
        _hasRetired = true;
        Leave();
    }

    /// <summary>Any thread. When the task ends, earlier messages have been sent, if Corosync accepts any.</summary>
    public async ValueTask DisposeAsync()
    {
        Post(() => _isStopping = true);
        await _threadExited.Task.ConfigureAwait(false);
    }

    private void Run()
    {
        _nextTickAt = _retryAt = clock.GetTimestamp();
        while (!_isStopping)
            RunGuarded(RunOnce);
        RunGuarded(FlushOutbox);
        _handles?.Dispose();
        _handles = null;
        _threadExited.SetResult();
    }

    /// <summary>
    /// Runs a step. An error in dcp must not end the process, whose clients do not need the other nodes. This node's
    /// view of the group may be wrong afterwards, so it rejoins.
    /// </summary>
    private void RunGuarded(Action step)
    {
        try
        {
            step();
        }
        catch (Exception exception)
        {
            handler.OnError(exception);
            Leave();
            _nextTickAt = _retryAt;
            // Other requests may be waiting already.
            EventDescriptors.Signal(_wakeEventFd);
        }
    }

    private void RunOnce()
    {
        if (_handles is null && !_hasRetired && HasPassed(_retryAt))
            Connect();
        WaitForEvents();
        while (_postedActions.TryDequeue(out var action))
            action();
        DispatchAndSend();
        if (!HasPassed(_nextTickAt))
            return;
        _nextTickAt = TimestampAfter(TickInterval);
        if (!_hasRetired)
            handler.OnTick();
        DispatchAndSend();
    }

    /// <summary>Tries a few times to send each of the last messages.</summary>
    private void FlushOutbox()
    {
        for (var attempt = 0; attempt < 20 && _outbox.Count > 0; attempt++)
        {
            DispatchAndSend();
            if (_outbox.Count > 0)
                WaitForEvents();
        }
    }

    /// <summary>Leaves the group, and tries again later.</summary>
    private void Leave()
    {
        _handles?.Dispose();
        _handles = null;
        _outbox.Clear();
        _retryAt = TimestampAfter(s_retryInterval);
    }

    private void Connect()
    {
        try
        {
            _handles = new CorosyncHandles(groupName);
        }
        catch (CorosyncException exception)
        {
            _retryAt = TimestampAfter(s_retryInterval);
            handler.OnDisconnected(exception.Message);
            return;
        }

        handler.OnConnected(_handles.NodeId);
    }

    /// <summary>Handles the events that have arrived, and sends the waiting messages.</summary>
    private void DispatchAndSend()
    {
        if (_handles is not { } handles)
            return;
        try
        {
            handles.Dispatch();
            foreach (var groupEvent in handles.Events)
                handler.Receive(groupEvent);
            handles.Events.Clear();
            while (_outbox.TryPeek(out var message) && handles.TrySend(message))
                _outbox.Dequeue();
        }
        catch (CorosyncException exception)
        {
            Leave();
            handler.OnDisconnected(exception.Message);
        }
    }

    private unsafe void WaitForEvents()
    {
        var timeout = _outbox.Count > 0 ? s_busyRetryInterval : TimeUntil(_nextTickAt);
        var pollEntries = stackalloc EventDescriptors.EventPollFd[3];
        pollEntries[0] = new() { Descriptor = _wakeEventFd, Events = EventDescriptors.Readable };
        pollEntries[1] = new() { Descriptor = _handles?.GroupDescriptor ?? -1, Events = EventDescriptors.Readable };
        pollEntries[2] = new() { Descriptor = _handles?.QuorumDescriptor ?? -1, Events = EventDescriptors.Readable };
        _ = EventDescriptors.Poll(pollEntries, 3, Math.Max(0, (int)Math.Ceiling(timeout.TotalMilliseconds)));
        if (pollEntries[0].ReturnedEvents != 0)
            EventDescriptors.Reset(_wakeEventFd);
    }

    private bool HasPassed(long timestamp) => clock.GetTimestamp() >= timestamp;

    private long TimestampAfter(TimeSpan time) =>
        clock.GetTimestamp() + (long)(time.TotalSeconds * clock.TimestampFrequency);

    private TimeSpan TimeUntil(long timestamp) =>
        TimeSpan.FromSeconds((timestamp - clock.GetTimestamp()) / (double)clock.TimestampFrequency);
}
