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
    /// A burst is over when QuietCalls calls in a row find less than its peak rate divided by QuietDivisor. Steady
    /// logins at a low rate would only fetch the memory back.
    /// </summary>
    private const int QuietCalls = 3,
        QuietDivisor = 8;

    private long _lastAllocated;
    private long _allocatedAtTrim;
    private long _peakRate;
    private int _quietCalls;

    /// <summary>Checks the allocations since the last call. Any single thread, called regularly.</summary>
    internal void OnHeartbeat()
    {
        if (IsBurstOver(GC.GetTotalAllocatedBytes()))
            GC.Collect(GC.MaxGeneration, GCCollectionMode.Aggressive, blocking: true, compacting: true);
    }

    /// <param name="allocated">The number of bytes that the process has allocated so far.</param>
    internal bool IsBurstOver(long allocated)
    {
        var recent = allocated - _lastAllocated;
        (_lastAllocated, _peakRate) = (allocated, Math.Max(_peakRate, recent));
        _quietCalls = recent < Math.Min(QuietBytes, _peakRate / QuietDivisor) ? _quietCalls + 1 : 0;
        if (_quietCalls < QuietCalls || allocated - _allocatedAtTrim < BurstBytes)
            return false;
        (_allocatedAtTrim, _peakRate) = (allocated, 0);
        return true;
    }
}
