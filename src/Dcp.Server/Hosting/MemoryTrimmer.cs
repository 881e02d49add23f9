namespace Dcp.Server.Hosting;

/// <summary>
/// Returns memory after a burst of logins. Transactions allocate nothing, so without this, the memory from logins would
/// stay in use for the life of the process: half of the memory for each idle client. This causes one pause of some
/// milliseconds, after the burst and not during it.
/// </summary>
internal sealed class MemoryTrimmer
{
    private const long BurstBytes = 8 << 20;
    private const long QuietBytes = 256 << 10;

    /// <summary>
    /// A burst is over when RequiredQuietCalls calls in a row find less than its peak rate divided by QuietDivisor.
    /// With steady logins at a low rate, the memory would only be allocated again.
    /// </summary>
    private const int RequiredQuietCalls = 3,
        QuietDivisor = 8;

    private long _lastAllocated;
    private long _allocatedAtTrim;
    private long _peakRate;
    private int _quietCallCount;

    /// <summary>Checks the allocations since the last call. Any single thread, called regularly.</summary>
    internal void OnHeartbeat()
    {
        if (IsBurstOver(GC.GetTotalAllocatedBytes()))
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
    }

    /// <param name="allocatedBytes">The number of bytes that the process has allocated so far.</param>
    internal bool IsBurstOver(long allocatedBytes)
    {
        var recentBytes = allocatedBytes - _lastAllocated;
        (_lastAllocated, _peakRate) = (allocatedBytes, Math.Max(_peakRate, recentBytes));
        _quietCallCount = recentBytes < Math.Min(QuietBytes, _peakRate / QuietDivisor) ? _quietCallCount + 1 : 0;
        if (_quietCallCount < RequiredQuietCalls || allocatedBytes - _allocatedAtTrim < BurstBytes)
            return false;
        (_allocatedAtTrim, _peakRate) = (allocatedBytes, 0);
        return true;
    }
}
