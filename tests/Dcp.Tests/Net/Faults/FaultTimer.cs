using Dcp.Net;

namespace Dcp.Tests.Net.Faults;

/// <summary>
/// The timer of a connection, set to the earliest requested time. It follows the connection to another reactor.
/// </summary>
internal sealed class FaultTimer(Action callback)
{
    private ReactorTimer? _timer;
    private long _dueAt = long.MaxValue;

    internal void Set(Reactor reactor, long dueAt)
    {
        if (dueAt >= _dueAt)
            return;
        _timer?.Cancel();
        _dueAt = dueAt;
        var waitTicks = dueAt - reactor.Clock.GetTimestamp();
        // Rounded up, because a timer that is early would find nothing to do, again and again.
        var delay = TimeSpan.FromTicks(
            Math.Max(
                0,
                (long)Math.Ceiling((double)waitTicks * TimeSpan.TicksPerSecond / reactor.Clock.TimestampFrequency)
            )
        );
        _timer = reactor.Schedule(delay, () =>
        {
            _dueAt = long.MaxValue;
            callback();
        });
    }

    internal void Cancel()
    {
        _timer?.Cancel();
        _dueAt = long.MaxValue;
    }
}
