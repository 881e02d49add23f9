namespace Dcp.Server.Pools;

/// <summary>
/// The recent requests of a pool at shared limits. They tell steady demand from a single request, which keeps the
/// number of reconnects low. Times are timestamps of the clock. Any thread: a stale value costs one reconnect at most.
/// </summary>
internal sealed class SlotDemandHistory(SharedLimitQueue limitQueue)
{
    private const long Never = long.MinValue / 2;

    private long _serverClosedAt = Never;
    private int _quickReopenCount;
    private long _rejectedSince = Never;
    private long _lastRejectedAt = Never;

    /// <summary>
    /// The pool has repeatedly needed a server soon after its last one was closed. It keeps the next server for a whole
    /// time slice, even between two requests.
    /// </summary>
    internal bool IsBusy => _quickReopenCount >= 2;

    /// <summary>The pool has been rejected again and again for a while.</summary>
    internal bool IsStarved => _lastRejectedAt - _rejectedSince >= limitQueue.GracePeriod;

    internal void OnServerClosed(long now) => _serverClosedAt = now;

    /// <summary>Records that the pool has no server and needs one.</summary>
    internal void OnFirstServerNeeded(long now)
    {
        if (_serverClosedAt != Never)
            _quickReopenCount = now - _serverClosedAt < limitQueue.TimeSlice ? Math.Min(_quickReopenCount + 1, 2) : 0;
        _serverClosedAt = Never;
    }

    /// <summary>Records a rejection. A pool with waiting clients asks at least three times a second.</summary>
    internal void OnRejected(long now)
    {
        if (now - _lastRejectedAt > limitQueue.TimeSlice / 2)
            _rejectedSince = now;
        _lastRejectedAt = now;
    }
}
