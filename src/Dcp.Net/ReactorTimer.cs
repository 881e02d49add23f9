namespace Dcp.Net;

/// <summary>
/// A callback that runs once on its reactor, unless <see cref="Cancel"/> prevents it. Reactor thread only.
/// </summary>
public sealed class ReactorTimer
{
    private Action? _callback;

    public bool IsPending => _callback is not null;

    /// <summary>The timer is in its reactor's queue, where a canceled one may stay until it is due.</summary>
    internal bool IsQueued { get; private set; }

    internal void Start(Action callback) => (_callback, IsQueued) = (callback, true);

    public void Cancel() => _callback = null;

    internal void Fire()
    {
        var callback = _callback;
        (_callback, IsQueued) = (null, false);
        callback?.Invoke();
    }
}
