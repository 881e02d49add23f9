using System.Threading.Tasks.Sources;

namespace Dcp.Net;

/// <summary>
/// The place where one async method waits for events on its reactor: bytes arrived, output was sent, a server was
/// assigned, a deadline passed. Setting it several times has the same effect as once, and the waiter itself checks what
/// has changed. Everything is on the reactor's thread; other threads use <see cref="Reactor.Post(Action)"/>. Waiting
/// does not allocate, and the waiter resumes directly on the reactor (no thread pool, no context).
/// </summary>
public sealed class Signal(Reactor reactor) : IValueTaskSource, IConnectionOwner
{
    private Action<object?>? _continuation;
    private object? _continuationState;
    private short _token;
    private bool _isSet;
    private bool _isAwaited;

    public Reactor Reactor => reactor;

    /// <summary>The next one in the reactor's chain of ready waiters.</summary>
    internal Signal? NextReady { get; set; }

    /// <summary>
    /// Wakes the waiter, or lets the next wait return at once. The waiter runs when the current work has returned to
    /// the reactor.
    /// </summary>
    public void Set()
    {
        if (_isSet)
            return;
        _isSet = true;
        if (_isAwaited)
            reactor.EnqueueReady(this);
    }

    /// <summary>Completes if <see cref="Set"/> was called since the last wait. One waiter at a time.</summary>
    public ValueTask WaitAsync()
    {
        if (_isAwaited)
            throw new InvalidOperationException("A signal has one waiter.");
        if (!_isSet)
            return new ValueTask(this, _token);
        _isSet = false;
        return ValueTask.CompletedTask;
    }

    /// <summary>
    /// Waits with a callback instead of await: <paramref name="resume"/> is called once, when the wait is over.
    /// The callback must call <see cref="Reset"/> first.
    /// </summary>
    public void Wait(Action<object?> resume, object? state)
    {
        if (_isAwaited)
            throw new InvalidOperationException("A signal has one waiter.");
        _isAwaited = true;
        // A session always passes the same callback and state, and comparing a reference is cheaper than storing it.
        if (!ReferenceEquals(_continuationState, state))
            _continuationState = state;
        if (!ReferenceEquals(_continuation, resume))
            _continuation = resume;
        if (_isSet)
            reactor.EnqueueReady(this);
    }

    /// <summary>Clears the signal, before the waiter checks what has changed.</summary>
    public void Reset() => _isSet = false;

    void IConnectionOwner.OnActivity(Connection connection) => Set();

    /// <summary>Runs the waiter; called by the reactor.</summary>
    internal void ResumeWaiter()
    {
        if (!_isAwaited)
            return;
        _isAwaited = false;
        _continuation!(_continuationState);
    }

    ValueTaskSourceStatus IValueTaskSource.GetStatus(short token) =>
        token != _token ? throw new InvalidOperationException("This wait is over.")
        : _isSet ? ValueTaskSourceStatus.Succeeded
        : ValueTaskSourceStatus.Pending;

    void IValueTaskSource.GetResult(short token)
    {
        if (token != _token)
            throw new InvalidOperationException("This wait is over.");
        _token++;
        _isSet = false;
        _continuationState = null;
    }

    void IValueTaskSource.OnCompleted(
        Action<object?> continuation,
        object? state,
        short token,
        ValueTaskSourceOnCompletedFlags flags
    ) => Wait(continuation, state);
}
