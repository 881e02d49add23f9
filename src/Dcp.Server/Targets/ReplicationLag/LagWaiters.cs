using Dcp.Net;

namespace Dcp.Server.Targets;

/// <summary>
/// The clients of one reactor that wait for an update from a <see cref="LagMonitor"/>. All are woken together, and
/// those that must keep waiting register again. They share one timer, so a wait allocates nothing. On that reactor.
/// </summary>
internal sealed class LagWaiters
{
    private readonly Reactor _reactor;
    private readonly Action _wake;
    private readonly List<Signal> _signals = [];
    private ReactorTimer? _timer;
    private long _dueAt;
    private int _hasAny;

    internal LagWaiters(Reactor reactor) => (_reactor, _wake) = (reactor, Wake);

    /// <summary>Any thread.</summary>
    internal bool HasAny => Volatile.Read(ref _hasAny) != 0;

    /// <summary>Sets the signal after the next update, and at this time at the latest.</summary>
    internal void Add(Signal signal, long deadline)
    {
        _signals.Add(signal);
        Interlocked.Exchange(ref _hasAny, 1);
        if (_timer is { IsPending: true } && _dueAt <= deadline)
            return;
        _timer?.Cancel();
        _timer = _reactor.Schedule(_reactor.Elapsed(_reactor.Now, _dueAt = deadline) + TimeSpan.FromTicks(1), _wake);
    }

    /// <summary>Any thread.</summary>
    internal void Notify()
    {
        if (Interlocked.Exchange(ref _hasAny, 0) == 0)
            return;
        if (_reactor.IsCurrent)
            Wake();
        else
            _reactor.Post(_wake);
    }

    private void Wake()
    {
        Volatile.Write(ref _hasAny, 0);
        foreach (var signal in _signals)
            signal.Set();
        _signals.Clear();
    }
}
