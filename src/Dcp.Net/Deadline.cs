namespace Dcp.Net;

/// <summary>
/// Wakes the waiter of a signal after a time limit; <see cref="IsExpired"/> is then true. For the few waits with a
/// limit of their own (logins, cancel requests). A heartbeat checks the deadlines of sessions. Reactor thread.
/// </summary>
public sealed class Deadline : IDisposable
{
    private readonly Signal _signal;
    private readonly ReactorTimer? _timer;

    /// <param name="timeout">Null for none. Zero or less is over at once.</param>
    public Deadline(Signal signal, TimeSpan? timeout)
    {
        _signal = signal;
        if (timeout is { } time)
            _timer = signal.Reactor.Schedule(time, Expire);
    }

    public bool IsExpired { get; private set; }

    public void Dispose() => _timer?.Cancel();

    private void Expire()
    {
        IsExpired = true;
        _signal.Set();
    }
}
