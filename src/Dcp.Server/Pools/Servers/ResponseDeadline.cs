using Dcp.Net;

namespace Dcp.Server.Pools;

/// <summary>The time limit for a response, without the time for which dcp does not read it. Reactor thread.</summary>
internal sealed class ResponseDeadline : IDisposable
{
    private readonly Signal _signal;
    private TimeSpan? _remaining;
    private long _resumedAt;
    private Deadline _deadline;

    /// <param name="timeout">Zero for no limit.</param>
    internal ResponseDeadline(Signal signal, TimeSpan timeout)
    {
        _signal = signal;
        _remaining = timeout > TimeSpan.Zero ? timeout : null;
        _deadline = Resume();
    }

    internal bool IsExpired => _deadline.IsExpired || _remaining <= TimeSpan.Zero;

    public void Dispose() => _deadline.Dispose();

    /// <summary>Stops the clock while dcp does this work.</summary>
    internal async Task ExcludeAsync(Func<Task> work)
    {
        _deadline.Dispose();
        _remaining -= _signal.Reactor.Clock.GetElapsedTime(_resumedAt);
        await work();
        _deadline = Resume();
    }

    private Deadline Resume()
    {
        _resumedAt = _signal.Reactor.Clock.GetTimestamp();
        return new(_signal, _remaining);
    }
}
