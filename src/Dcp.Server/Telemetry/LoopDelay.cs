using Dcp.Net;

namespace Dcp.Server.Telemetry;

/// <summary>
/// Measures how late a reactor runs a regular timer. A request that arrives at that moment waits as long, whatever the
/// cause: other work, a garbage collection, or a lack of CPU. Sampling adds nothing to the cost of a request.
/// </summary>
internal sealed class LoopDelay(Reactor reactor, PoolerLog log)
{
    /// <summary>A single stall, such as the migration of a virtual machine, needs no action.</summary>
    private const int MinStallCount = 5;

    private static readonly TimeSpan s_interval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_minStall = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan s_maxStall = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_windowLength = TimeSpan.FromSeconds(60);

    private (TimeSpan Max, int StallCount) _current;
    private (TimeSpan Max, int StallCount) _previous;
    private long _windowStartedAt = reactor.Now;
    private long _scheduledAt;

    /// <summary>The longest delay in this minute and the previous one. Any thread.</summary>
    internal TimeSpan RecentMax => _current.Max > _previous.Max ? _current.Max : _previous.Max;

    /// <summary>The timer is long overdue. Any thread.</summary>
    internal bool IsStuck =>
        Volatile.Read(ref _scheduledAt) is not 0 and var scheduledAt
        && reactor.Clock.GetElapsedTime(scheduledAt) > s_maxStall;

    private string Subject => $"event loop {reactor.Index}";

    /// <summary>On the reactor.</summary>
    internal void Start()
    {
        _scheduledAt = reactor.Clock.GetTimestamp();
        reactor.Schedule(s_interval, OnTimer);
    }

    internal void Record(TimeSpan delay)
    {
        if (reactor.Elapsed(_windowStartedAt, reactor.Now) >= s_windowLength)
        {
            (_previous, _current, _windowStartedAt) = (_current, default, reactor.Now);
            if (_previous.StallCount < MinStallCount)
                log.Problems.Resolve(ProblemKind.Delay, Subject);
        }

        if (delay > _current.Max)
            _current.Max = delay;
        if (delay < s_minStall || ++_current.StallCount < MinStallCount)
            return;
        log.AddProblem(
            new Problem(ProblemKind.Delay, Severity.Warning, Subject)
            {
                Summary =
                    $"Event loop {reactor.Index} has stalled {_current.StallCount} times within a minute, "
                    + $"and delayed its clients by up to {_current.Max.TotalMilliseconds:0} ms.",
                Remedy =
                    "Check for a CPU limit, a busy host or swapping. If the loop uses a whole core, raise reactors.",
            }
        );
    }

    private void OnTimer()
    {
        Record(reactor.Clock.GetElapsedTime(_scheduledAt) - s_interval);
        Start();
    }
}
