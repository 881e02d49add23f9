namespace Dcp.Server.Pools;

/// <summary>
/// The recent requests of a pool at shared limits. They tell steady demand from a single request, which keeps the
/// number of reconnects low. Times are timestamps of the clock. Any thread: a stale value costs one reconnect at most.
/// </summary>
internal sealed class PlaceHistory(Turns turns)
{
    private const long Never = long.MinValue / 2;

    private long _closedAt = Never;
    private int _comebacks;
    private long _refusedSince = Never;
    private long _refusedAt = Never;

    /// <summary>
    /// The pool has repeatedly needed a server soon after its last one was closed. It keeps the next one for a whole
    /// turn, even between two requests.
    /// </summary>
    internal bool IsBusy => _comebacks >= 2;

    /// <summary>The pool has been refused again and again for a while.</summary>
    internal bool IsShort => _refusedAt - _refusedSince >= turns.Grace;

    internal void Closed(long now) => _closedAt = now;

    /// <summary>Notes that the pool has no server and needs one.</summary>
    internal void NeedsFirst(long now)
    {
        if (_closedAt != Never)
            _comebacks = now - _closedAt < turns.Length ? Math.Min(_comebacks + 1, 2) : 0;
        _closedAt = Never;
    }

    /// <summary>Notes a refusal. A pool with waiting clients asks at least three times a second.</summary>
    internal void Refused(long now)
    {
        if (now - _refusedAt > turns.Length / 2)
            _refusedSince = now;
        _refusedAt = now;
    }
}
