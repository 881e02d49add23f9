namespace Dcp.Server.Pools;

/// <summary>
/// Counts the slots of several owners under one limit. Some owners have a guarantee: a number of slots that stays free
/// for each of them. Any owner may use the remaining slots. The caller provides the locking.
/// </summary>
/// <param name="totalLimit">The count and limit of all slots.</param>
/// <param name="hasGuarantee">The owner has a guarantee.</param>
internal sealed class GuaranteedSlots<T>(ConnectionLimit totalLimit, Func<T, bool> hasGuarantee)
    where T : notnull
{
    private sealed class Allocation
    {
        internal required int GuaranteedCount { get; set; }

        internal int Count { get; set; }
    }

    private readonly Dictionary<T, Allocation> _allocations = [];
    private int _ownerCount;
    private int _guaranteedPerOwner;

    /// <summary>Number of guaranteed slots that their owners have taken.</summary>
    private int _guaranteedInUse;

    /// <summary>Owners that have slots.</summary>
    internal IEnumerable<T> Owners => _allocations.Keys;

    /// <summary>Number of free slots that are reserved for owners with fewer than their guarantee.</summary>
    private int ReservedCount => (_ownerCount * _guaranteedPerOwner) - _guaranteedInUse;

    /// <summary>
    /// Guarantee of each owner: a percentage of an equal share, but at least one if there are enough slots.
    /// </summary>
    internal static int ComputeGuarantee(int limit, int percent, int ownerCount) =>
        percent == 0 || ownerCount == 0 || ownerCount >= limit
            ? 0
            : (int)Math.Max(1, (long)limit * percent / 100 / ownerCount);

    /// <param name="ownerCount">Number of owners with a guarantee, including those without slots.</param>
    /// <param name="guaranteedPerOwner">Number of slots for each; their sum must not exceed the limit.</param>
    internal void Configure(int ownerCount, int guaranteedPerOwner)
    {
        (_ownerCount, _guaranteedPerOwner) = (ownerCount, guaranteedPerOwner);
        foreach (var (owner, entry) in _allocations)
            entry.GuaranteedCount = GetGuaranteedCount(owner);
        _guaranteedInUse = _allocations.Values.Sum(entry => Math.Min(entry.Count, entry.GuaranteedCount));
    }

    internal int GetGuaranteedCount(T owner) => hasGuarantee(owner) ? _guaranteedPerOwner : 0;

    internal int GetCount(T owner) => _allocations.GetValueOrDefault(owner)?.Count ?? 0;

    /// <summary>Maximum number of slots that an owner can ever have: all that are not reserved for others.</summary>
    internal int GetMax(T owner) => totalLimit.Max - ((_ownerCount * _guaranteedPerOwner) - GetGuaranteedCount(owner));

    /// <summary>The smallest limit that meets these demands, and keeps all guarantees.</summary>
    internal int GetRequiredLimit(IEnumerable<(T Owner, int Count)> demands) =>
        (_ownerCount * _guaranteedPerOwner)
        + demands.Sum(demand => Math.Max(0, demand.Count - GetGuaranteedCount(demand.Owner)));

    /// <summary>The number of free slots that are not guaranteed to an owner.</summary>
    internal int FreeCount => totalLimit.Max - totalLimit.Count - ReservedCount;

    internal bool HasRoom(T owner) =>
        FreeCount > 0 || (GetCount(owner) < GetGuaranteedCount(owner) && !totalLimit.IsReached);

    /// <summary>Takes a slot, regardless of the limits.</summary>
    internal void Acquire(T owner)
    {
        if (!_allocations.TryGetValue(owner, out var allocation))
            _allocations[owner] = allocation = new Allocation { GuaranteedCount = GetGuaranteedCount(owner) };
        if (allocation.Count < allocation.GuaranteedCount)
            _guaranteedInUse++;
        allocation.Count++;
        totalLimit.ForceAcquire();
    }

    internal void Release(T owner)
    {
        var allocation = _allocations[owner];
        if (allocation.Count <= allocation.GuaranteedCount)
            _guaranteedInUse--;
        totalLimit.Release();
        if (--allocation.Count == 0)
            _allocations.Remove(owner);
    }
}
