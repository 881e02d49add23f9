using Dcp.Server.Telemetry;

namespace Dcp.Server.Pools;

/// <summary>
/// One database's part of the entries that all copies of columns may have together, including those being read. One
/// thread at a time.
/// </summary>
internal sealed class ColumnQuota(MemoryBudget budget)
{
    /// <summary>
    /// The heap limit allows one entry for this many bytes, so that all reads take a few percent at most. Clients and
    /// catalogs need the room more: without a copy, only a migration pays.
    /// </summary>
    private const int HeapBytesPerEntry = 4096;

    private long _count;

    /// <summary>The copies of a removed database take memory until they are collected.</summary>
    ~ColumnQuota() => Set(0);

    /// <summary>Takes up to this many further entries, and returns their number.</summary>
    internal long Take(long count)
    {
        var excess = Math.Clamp(budget.AddColumnEntries(count) - (budget.Limit / HeapBytesPerEntry), 0, count);
        _count += count;
        Set(_count - excess);
        return count - excess;
    }

    internal void Set(long count)
    {
        budget.AddColumnEntries(count - _count);
        _count = count;
    }
}
