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
    private readonly List<Slot<Connection>> _sends = [];
    private readonly ConcurrentQueue<IMemoryConnection> _incoming = new();
    private readonly List<Slot<IMemoryConnection>> _work = [];
    private readonly HashSet<Connection> _open = [];
    private readonly MemoryLoop _loop;

    internal MemoryReactor(MemoryTransport transport, int index, TimeProvider clock, MemoryChoices choices)
        : base(index, clock)
    {
        _transport = transport;
        Choices = choices;
        _loop = new MemoryLoop(this);
    }

    internal MemoryChoices Choices { get; }

    internal MemoryLoop Loop => _loop;

    /// <summary>True if work is pending. With threads, only the reactor's own thread may read this.</summary>
    internal bool IsRunnable =>
        HasPosted
        || HasReady
        || _sends.Count > 0
        || _work.Count > 0
        || !_incoming.IsEmpty
        || NextTimerAt <= Clock.GetTimestamp();

    /// <summary>The time of the next timer.</summary>
    internal long NextDue => NextTimerAt;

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

    internal override void QueueSend(Connection connection) => _sends.Add(new(connection));

    internal void Add(Connection connection)
    {
        _open.Add(connection);
        ConnectionCount++;
    }

    internal void Remove(Connection connection)
    {
        if (_open.Remove(connection))
            ConnectionCount--;
    }

    /// <summary>Schedules a connection's work. Any thread.</summary>
    internal void ScheduleWork(IMemoryConnection end)
    {
        _incoming.Enqueue(end);
        if (!IsCurrent)
            Wake();
    }

    /// <summary>Runs an action as this reactor, outside of its turns.</summary>
    internal void RunInContext(Action action)
    {
        using var scope = Enter();
        UpdateNow();
        action();
        RunReady();
    }

    /// <summary>Runs this reactor on the calling thread until <paramref name="stopped"/>.</summary>
    internal void RunUntil(Func<bool> stopped, Action sleep)
    {
        using var scope = Enter();
        while (!stopped())
        {
            RunOrderedTurn();
            if (!IsRunnable && !stopped())
                sleep();
        }
    }

    /// <summary>Runs one turn, which is the work of a real loop between two waits.</summary>
    internal void RunTurn()
    {
        using var scope = Enter();
        if (Choices.IsShuffled)
            RunShuffledTurn();
        else
            RunOrderedTurn();
    }

    internal void AbortAll()
    {
        foreach (var connection in _open.ToArray())
            connection.Abort();
    }

    internal string Describe() =>
        $"reactor {Index}: {(HasPosted ? "posted work, " : "")}{(HasReady ? "waiters, " : "")}{_work.Count + _incoming.Count} of {ConnectionCount} connection(s) with work";

    private protected override void Wake() => _loop.Wake();

    private void RunOrderedTurn()
    {
        TurnCount++;
        UpdateNow();
        RunReady();
        RunTimers();
        RunPosted();
        DrainIncoming();
        for (var i = 0; i < _work.Count; i++)
            Dispatch(_work[i].Item);
        _work.Clear();
        SendAll();
    }

    private void RunShuffledTurn()
    {
        TurnCount++;
        UpdateNow();
        for (var n = 1 + Choices.Pick(3); n > 0; n--)
            RunRandomStep();
        SendAll();
    }

    private void RunRandomStep()
    {
        RunReady();
        DrainIncoming();
        switch (Choices.Pick(2 + Math.Min(_work.Count, 4)))
        {
            case 0:
                RunTimers();
                break;
            case 1:
                RunPosted(1 + Choices.Pick(2));
                break;
            default:
                var index = Choices.Pick(_work.Count);
                var end = _work[index].Item;
                _work.RemoveAt(index);
                Dispatch(end);
                break;
        }
    }

    private void DrainIncoming()
    {
        for (var n = _incoming.Count; n > 0 && _incoming.TryDequeue(out var end); n--)
            _work.Add(new(end));
    }

    private void Dispatch(IMemoryConnection end)
    {
        var home = end.HomeReactor;
        if (home == this)
            end.Process(Choices);
        else
            home?.ScheduleWork(end); // Null if it has moved. In between, it is called on arrival.
    }

    private void SendAll()
    {
        for (var i = 0; i < _sends.Count; i++)
        {
            var index = i + Choices.Pick(_sends.Count - i);
            (_sends[i], _sends[index]) = (_sends[index], _sends[i]);
            _sends[i].Item.SendQueued();
        }

        _sends.Clear();
    }

    /// <summary>
    /// Spares a list the type check at each store. Its cost differs between builds and would blur instruction counts.
    /// </summary>
    private readonly record struct Slot<T>(T Item);
}
