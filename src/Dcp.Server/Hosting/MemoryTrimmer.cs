namespace Dcp.Server.Hosting;

/// <summary>
/// Finds the end of a burst of logins, which is the time for a background collection. Transactions allocate nothing, so
/// the burst's garbage and buffers would otherwise stay for the life of the process.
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

    /// <summary>A compaction stops all event loops, for a time that grows with the heap's contents.</summary>
    private const long MaxCompactedBytes = 16 << 20;
    private const long MinGapBytes = 8 << 20;

    private long _lastAllocated;
    private long _allocatedAtTrim;
    private long _peakRate;
    private int _quietCallCount;

    /// <summary>
    /// The heap is small but for its gaps. Background collections never close them, and a steady flow of garbage
    /// between long-lived objects makes them grow without end.
    /// </summary>
    internal static bool IsWorthCompacting(long contentBytes, long gapBytes) =>
        contentBytes <= MaxCompactedBytes && gapBytes > Math.Max(contentBytes, MinGapBytes);

    /// <summary>Checks the allocations since the last call. Any single thread, called regularly.</summary>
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
