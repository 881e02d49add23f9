namespace Dcp.Server.Pools;

/// <summary>
/// Estimates the time after which a pool's clients give up during an overload. Times are in ticks of the clock. Under
/// the pool's lock.
/// </summary>
/// <remarks>
/// Wasted work shows that the estimate is too short. Nothing shows that it is too long, as after a stall in which
/// clients with long timeouts gave up too. Those would keep timing out, although FIFO order would serve them. So the
/// estimate is lowered from time to time if most clients give up sooner.
/// </remarks>
internal sealed class OverloadTimeout
{
    private long _setAt;
    private long _lastTimeoutAt;

    /// <summary>The number of clients that have given up at about the timeout or later, since it was set.</summary>
    private int _timeoutCount;

    /// <summary>The number of those that have given up much sooner, and the sum of their waits.</summary>
    private (int Count, long TotalWait) _earlyAbandons;

    internal long Value { get; private set; }

    /// <summary>A client that has waited longer than this evidently has a longer timeout than the others.</summary>
    internal long LongWaitThreshold => Value + (Value / 16);

    /// <summary>Clients have timed out lately, so the overload continues.</summary>
    internal bool HasRecentTimeouts(long now) => now - _lastTimeoutAt < 2 * Value;

    /// <summary>Records that a client has given up this long after its request.</summary>
    internal void OnAbandoned(long waitTime, long now)
    {
        if (waitTime < Value - (Value / 4))
        {
            _earlyAbandons = (_earlyAbandons.Count + 1, _earlyAbandons.TotalWait + waitTime);
            return;
        }

        (_lastTimeoutAt, _timeoutCount) = (now, _timeoutCount + 1);
        if (now - _setAt >= 3 * Value)
            Set(_earlyAbandons.Count > _timeoutCount ? _earlyAbandons.TotalWait / _earlyAbandons.Count : Value, now);
    }

    internal void Set(long value, long now) =>
        (Value, _setAt, _lastTimeoutAt, _timeoutCount, _earlyAbandons) = (value, now, now, 0, default);
}
