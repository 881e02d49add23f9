namespace Dcp.Server.Pools;

/// <summary>
/// The time after which a pool's clients give up, learned from those that do. Times are timestamps of the clock. Under
/// the pool's lock.
/// </summary>
internal sealed class Patience(PoolTime time)
{
    /// <summary>Number of clients that have to give up. A single Ctrl-C is no overload.</summary>
    private const int Evidence = 3;

    /// <summary>
    /// Time for which the shortest and the longest wait count. It is short, so that the long waits of an outage do not
    /// decide the order after it.
    /// </summary>
    private readonly long _memory = time.Ticks(TimeSpan.FromSeconds(2));

    /// <summary>Least time for which an overload lasts after a client has given up.</summary>
    private readonly long _hold = time.Ticks(TimeSpan.FromSeconds(10));

    private (long Waited, long At) _last;
    private (long Waited, long At) _shortest;
    private (long Waited, long At) _longest;
    private int _count;

    /// <summary>Several clients have given up lately.</summary>
    internal bool IsExhausted(long now) => _count >= Evidence && IsRecent(now);

    internal long Shortest(long now) => now - _shortest.At < _memory ? _shortest.Waited : _last.Waited;

    internal long Longest(long now) => now - _longest.At < _memory ? _longest.Waited : _last.Waited;

    /// <summary>Notes that a client has given up this long after its request.</summary>
    internal void GaveUp(long waited, long now)
    {
        _count = IsRecent(now) ? Math.Min(_count + 1, Evidence) : 1;
        _last = (waited, now);
        if (_count == 1 || now - _shortest.At >= _memory || waited <= _shortest.Waited)
            _shortest = _last;
        if (_count == 1 || now - _longest.At >= _memory || waited >= _longest.Waited)
            _longest = _last;
    }

    private bool IsRecent(long now) => now - _last.At < Math.Max(_hold, 2 * _last.Waited);
}
