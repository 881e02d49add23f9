using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>The charge for one copy of a catalog in the <see cref="MemoryBudget"/>. One thread at a time.</summary>
/// <param name="limit">The copy grows only while there is room for this use.</param>
internal sealed class CatalogMemory(MemoryBudget budget, MemoryUse limit)
{
    /// <summary>A smaller catalog is never refused: that would slow its clients, and free next to nothing.</summary>
    private const int MaxSmallBytes = 1024 * 1024;

    /// <summary>A graph grows by a few bytes at a time, and all threads share the budget.</summary>
    private const int StepBytes = 64 * 1024;

    private long _chargedBytes;

    /// <summary>The catalog of a removed database takes memory until it is collected.</summary>
    ~CatalogMemory() => Set(0);

    /// <summary>The result of a read that has found no room.</summary>
    internal static ErrorFields FullError { get; } =
        ErrorFields.Error(SqlState.OutOfMemory, "they do not fit into dcp's memory limit");

    /// <summary>Raises the charge to at least this size.</summary>
    /// <exception cref="InsufficientMemoryException">There is no room.</exception>
    internal void Reserve(long bytes)
    {
        if (bytes <= _chargedBytes)
            return;

        if (bytes > MaxSmallBytes && !budget.HasRoom(limit, bytes - _chargedBytes))
            throw new InsufficientMemoryException();

        Set(bytes + StepBytes);
    }

    /// <summary>Replaces the charge, after a read has ended.</summary>
    internal void Set(long bytes)
    {
        budget.ChargeCatalog(bytes - _chargedBytes);
        _chargedBytes = bytes;
    }
}
