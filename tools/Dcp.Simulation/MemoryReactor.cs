using System.Collections.Concurrent;
using System.Net;
using Dcp.Net;

namespace Dcp.Simulation;

/// <summary>
/// A reactor of a <see cref="MemoryTransport"/>. The transport drives its turns, unless it has its own thread.
/// </summary>
public sealed class MemoryReactor : Reactor
{
    private readonly MemoryTransport _transport;
    private readonly List<Slot<Connection>> _queuedSends = [];
    private readonly ConcurrentQueue<IMemoryConnection> _scheduledConnections = new();
    private readonly List<Slot<IMemoryConnection>> _runnableConnections = [];
    private readonly HashSet<Connection> _connections = [];
    private readonly MemoryLoop _loop;

    internal MemoryReactor(MemoryTransport transport, int index, TimeProvider clock, SchedulingRandom random)
        : base(index, clock)
    {
        _transport = transport;
        Random = random;
        _loop = new MemoryLoop(this);
    }

    internal SchedulingRandom Random { get; }

    internal MemoryLoop Loop => _loop;

    internal MemoryDescriptors? Descriptors => _transport.Descriptors;

    /// <summary>True if work is pending. With threads, only the reactor's own thread may read this.</summary>
    internal bool IsRunnable =>
        HasPostedWork
        || HasReadyWaiters
        || _queuedSends.Count > 0
        || _runnableConnections.Count > 0
        || !_scheduledConnections.IsEmpty
        || NextTimerAt <= Clock.GetTimestamp();

    /// <summary>The time of the next timer.</summary>
    internal long NextTimerDueAt => NextTimerAt;

    internal override ValueTask<ConnectResult> OpenAsync(EndPoint endPoint, SocketSettings settings, TimeSpan timeout)
    {
        TaskCompletionSource<ConnectResult> completion = new();
        _transport.Open(this, endPoint, null, timeout, completion.SetResult);
        return new ValueTask<ConnectResult>(completion.Task);
    }

    /// <summary>
    /// Without threads, the computation runs on the reactor in a turn of its own, so that the order is the same in
    /// every run.
    /// </summary>
    public override Task<T> OffloadAsync<T>(Func<T> computation)
    {
        if (_loop.IsStarted)
            return base.OffloadAsync(computation);
        TaskCompletionSource<T> completion = new();
        Post(() =>
        {
            try
            {
                completion.SetResult(computation());
            }
            catch (Exception failure) when (!completion.Task.IsCompleted)
            {
                completion.SetException(failure);
            }
        });
        return completion.Task;
    }

    internal override Connection OpenDescriptor(int descriptor) =>
        Descriptors?.Remove(descriptor).ContinueOn(this) ?? base.OpenDescriptor(descriptor);

    internal override void QueueSend(Connection connection) => _queuedSends.Add(new(connection));

    internal void Add(Connection connection)
    {
        _connections.Add(connection);
        ConnectionCount++;
    }

    internal void Remove(Connection connection)
    {
        if (_connections.Remove(connection))
            ConnectionCount--;
    }

    /// <summary>Schedules a connection's work. Any thread.</summary>
    internal void ScheduleWork(IMemoryConnection connection)
    {
        _scheduledConnections.Enqueue(connection);
        if (!IsCurrent)
            Wake();
    }

    /// <summary>Runs an action as this reactor, outside of its turns.</summary>
    internal void RunInContext(Action action)
    {
        using var scope = Enter();
        UpdateNow();
        action();
        RunReadyWaiters();
    }

    /// <summary>Runs this reactor on the calling thread until <paramref name="isStopped"/>.</summary>
    internal void RunUntil(Func<bool> isStopped, Action sleep)
    {
        using var scope = Enter();
        while (!isStopped())
        {
            RunOrderedTurn();
            if (!IsRunnable && !isStopped())
                sleep();
        }
    }

    /// <summary>Runs one turn, which is the work of a real loop between two waits.</summary>
    internal void RunTurn()
    {
        using var scope = Enter();
        if (Random.IsShuffled)
            RunShuffledTurn();
        else
            RunOrderedTurn();
    }

    internal void AbortAll()
    {
        foreach (var connection in _connections.ToArray())
            connection.Abort();
    }

    internal string Describe() =>
        $"reactor {Index}: {(HasPostedWork ? "posted work, " : "")}{(HasReadyWaiters ? "waiters, " : "")}{_runnableConnections.Count + _scheduledConnections.Count} of {ConnectionCount} connection(s) with work";

    private protected override void Wake() => _loop.Wake();

    private void RunOrderedTurn()
    {
        TurnCount++;
        UpdateNow();
        RunReadyWaiters();
        RunTimers();
        RunPosted();
        MoveScheduledToRunnable();
        for (var i = 0; i < _runnableConnections.Count; i++)
            Dispatch(_runnableConnections[i].Item);
        _runnableConnections.Clear();
        SendAll();
    }

    private void RunShuffledTurn()
    {
        TurnCount++;
        UpdateNow();
        for (var n = 1 + Random.Pick(3); n > 0; n--)
            RunRandomStep();
        SendAll();
    }

    private void RunRandomStep()
    {
        RunReadyWaiters();
        MoveScheduledToRunnable();
        switch (Random.Pick(2 + Math.Min(_runnableConnections.Count, 4)))
        {
            case 0:
                RunTimers();
                break;
            case 1:
                RunPosted(1 + Random.Pick(2));
                break;
            default:
                var index = Random.Pick(_runnableConnections.Count);
                var connection = _runnableConnections[index].Item;
                _runnableConnections.RemoveAt(index);
                Dispatch(connection);
                break;
        }
    }

    private void MoveScheduledToRunnable()
    {
        for (var n = _scheduledConnections.Count; n > 0 && _scheduledConnections.TryDequeue(out var connection); n--)
            _runnableConnections.Add(new(connection));
    }

    private void Dispatch(IMemoryConnection connection)
    {
        var homeReactor = connection.HomeReactor;
        if (homeReactor == this)
            connection.Process(Random);
        else
            homeReactor?.ScheduleWork(connection); // Null during a migration; the new reactor schedules the connection.
    }

    private void SendAll()
    {
        for (var i = 0; i < _queuedSends.Count; i++)
        {
            var index = i + Random.Pick(_queuedSends.Count - i);
            (_queuedSends[i], _queuedSends[index]) = (_queuedSends[index], _queuedSends[i]);
            _queuedSends[i].Item.SendQueuedOutput();
        }

        _queuedSends.Clear();
    }

    /// <summary>
    /// Avoids the array covariance check on each store, whose cost differs between builds and would distort instruction
    /// counts.
    /// </summary>
    private readonly record struct Slot<T>(T Item);
}
