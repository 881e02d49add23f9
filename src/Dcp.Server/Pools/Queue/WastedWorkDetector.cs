using System.Numerics;

namespace Dcp.Server.Pools;

/// <summary>
/// Detects that a pool's servers work for clients that time out because of the queue. Only then does reordering the
/// queue help. Times are in ticks of the clock. Under the pool's lock.
/// </summary>
/// <remarks>
/// A transaction is wasted if its client gave up after spending most of its time in the queue, and if it could have
/// finished without that wait. One that has run longer than nearly all successful ones, such as one blocked by a lock,
/// is stuck instead. Serving stuck clients sooner would only let each hold a server for its whole timeout.
/// </remarks>
internal sealed class WastedWorkDetector(PoolTime time)
{
    /// <summary>An overload wastes at least one of this many transactions.</summary>
    private const int WastedOneIn = 8;

    /// <summary>A duration is usual if at least one of this many successful transactions reaches it.</summary>
    private const int UsualOneIn = 16;

    private readonly long _minWindow = time.ToClockTicks(TimeSpan.FromMilliseconds(250));

    /// <summary>For each wasted transaction of the window, the time after which its client gave up.</summary>
    private readonly List<long> _wastedTimeouts = [];

    /// <summary>
    /// The number of successful transactions by the binary logarithm of their duration. Each window halves it.
    /// </summary>
    private readonly float[] _durationHistogram = new float[64];

    private long _windowStart;
    private int _endedCount;

    /// <summary>The number of the window's transactions that were given up after an unusually long time.</summary>
    private int _stuckCount;

    /// <summary>
    /// The time in which nearly all successful transactions finish; null if none has succeeded lately.
    /// </summary>
    internal long? MaxUsualDuration
    {
        get
        {
            var (totalCount, longerCount) = (_durationHistogram.Sum(), 0f);
            for (var i = _durationHistogram.Length - 1; i >= 0 && totalCount >= 1; i--)
            {
                if ((longerCount += _durationHistogram[i]) * UsualOneIn >= totalCount)
                    return 2L << i;
            }

            return null;
        }
    }

    /// <summary>Counts a transaction that completed before its client gave up.</summary>
    internal void AddSuccess(long duration) => _durationHistogram[BitOperations.Log2((ulong)duration)]++;

    /// <summary>Counts a transaction that its client has given up.</summary>
    /// <param name="waitTime">The time in the queue.</param>
    /// <param name="duration">The time on the server.</param>
    internal void AddAbandoned(long waitTime, long duration)
    {
        if (duration > MaxUsualDuration)
            _stuckCount++;
        else if (waitTime > duration)
            _wastedTimeouts.Add(waitTime + duration);
    }

    /// <summary>
    /// Counts an ended transaction. Returns the clients' timeout if there is an overload now; otherwise null.
    /// </summary>
    /// <param name="serverCount">The number of the pool's servers. A deploy may disconnect that many clients at
    /// once.</param>
    internal long? Evaluate(int serverCount, long now)
    {
        if (++_endedCount == 1)
            _windowStart = now;
        if (now - _windowStart < _minWindow)
            return null;
        var isOverload =
            _wastedTimeouts.Count > Math.Max(serverCount, _stuckCount)
            && _wastedTimeouts.Count * WastedOneIn >= _endedCount;
        return isOverload || _endedCount > serverCount * WastedOneIn ? EndWindow(isOverload) : null;
    }

    private long? EndWindow(bool isOverload)
    {
        _wastedTimeouts.Sort();
        long? median = isOverload ? _wastedTimeouts[_wastedTimeouts.Count / 2] : null;
        _wastedTimeouts.Clear();
        _endedCount = _stuckCount = 0;
        foreach (ref var count in _durationHistogram.AsSpan())
            count /= 2;
        return median;
    }
}
