using System.Diagnostics.CodeAnalysis;

namespace Dcp.Server.Pools;

/// <summary>
/// Slots that several owners share fairly. Some owners have a guarantee: a number of slots that is reserved for each
/// of them. The remaining slots are lent to any owner. If none is free, the owner with the most returns one at a time
/// to owners with fewer. So owners that need more finally have equal numbers, and no slot is idle while an owner needs
/// it. The caller provides the time and the locking.
/// </summary>
/// <param name="totalLimit">The count and limit of all slots.</param>
/// <param name="priorityPeriod">Time for which a rejected owner has priority over those with more slots.</param>
/// <param name="hasGuarantee">The owner has a guarantee.</param>
internal sealed class FairSlots<T>(ConnectionLimit totalLimit, long priorityPeriod, Func<T, bool> hasGuarantee)
    where T : notnull
{
    private sealed class Allocation
    {
        internal required int GuaranteedCount { get; set; }

        internal int Count { get; set; }

        /// <summary>Time of the last rejection; null if the owner has got a slot since.</summary>
        internal long? WaitingSince { get; set; }

        /// <summary>
        /// Time when another owner was last asked to return a slot for this one; null if it has got one since.
        /// </summary>
        internal long? ReclaimRequestedAt { get; set; }
    }

    private readonly Dictionary<T, Allocation> _allocations = [];
    private int _ownerCount;
    private int _guaranteedPerOwner;

    /// <summary>Number of guaranteed slots that their owners have taken.</summary>
    private int _guaranteedInUse;
    private long _lastWaitAt = long.MinValue / 2;

    /// <summary>Owners that have slots or want one.</summary>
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

    /// <summary>The number of free slots that are not guaranteed to an owner.</summary>
    internal int FreeCount => totalLimit.Max - totalLimit.Count - ReservedCount;

    /// <param name="reserved">Number of slots that are reserved for other requests, and how many of these are the
    /// owner's.</param>
    /// <param name="isUrgent">Owners with fewer slots have no priority.</param>
    internal bool TryAcquire(T owner, long now, (int All, int Own) reserved = default, bool isUrgent = false)
    {
        var allocation = GetOrAdd(owner);
        var isGuaranteed = allocation.Count + reserved.Own < allocation.GuaranteedCount;
        if (
            (!isGuaranteed && (FreeCount <= reserved.All || (!isUrgent && MustYield(allocation, now))))
            || !totalLimit.TryAcquire()
        )
        {
            RemoveIfEmpty(owner, allocation);
            return false;
        }

        Increment(allocation);
        allocation.WaitingSince = allocation.ReclaimRequestedAt = null;
        return true;
    }

    /// <summary>Counts slots that are already in use, regardless of the limits.</summary>
    internal void ForceAcquire(T owner, int count)
    {
        var allocation = GetOrAdd(owner);
        for (var i = 0; i < count; i++)
        {
            _ = totalLimit.TryAcquire(0);
            Increment(allocation);
        }

        RemoveIfEmpty(owner, allocation);
    }

    internal void Release(T owner)
    {
        var allocation = _allocations[owner];
        if (allocation.Count <= allocation.GuaranteedCount)
            _guaranteedInUse--;
        allocation.Count--;
        totalLimit.Release();
        RemoveIfEmpty(owner, allocation);
    }

    /// <summary>Records that the owner was rejected and needs a slot.</summary>
    internal void MarkWaiting(T owner, long now)
    {
        GetOrAdd(owner).WaitingSince = now;
        _lastWaitAt = now;
    }

    internal bool IsWaiting(T owner, long now) =>
        _allocations.TryGetValue(owner, out var allocation) && IsWaiting(allocation, now);

    /// <summary>
    /// Finds the owner with the most slots, who must return one if it has at least two more than this owner. False if
    /// there is no such owner, or if a slot was requested a moment ago.
    /// </summary>
    internal bool TryFindVictim(T owner, long now, [MaybeNullWhen(false)] out T victim)
    {
        var allocation = GetOrAdd(owner);
        victim = default;
        if (allocation.ReclaimRequestedAt is { } since && now - since < priorityPeriod)
            return false;
        var highestCount = allocation.Count + 1;
        T? largestOwner = default;
        foreach (var (other, entry) in _allocations)
        {
            if (entry.Count > highestCount && entry.Count > entry.GuaranteedCount)
                (largestOwner, highestCount) = (other, entry.Count);
        }

        if (highestCount == allocation.Count + 1)
            return false;
        allocation.ReclaimRequestedAt = now;
        victim = largestOwner!;
        return true;
    }

    /// <summary>Owners that need a slot, those with the fewest first.</summary>
    internal IReadOnlyList<T> FindWaitingOwners(long now) =>
        now - _lastWaitAt >= priorityPeriod
            ? []
            :
            [
                .. _allocations
                    .Where(pair => IsWaiting(pair.Value, now))
                    .OrderBy(pair => pair.Value.Count)
                    .Select(pair => pair.Key),
            ];

    /// <summary>An owner with fewer slots needs one too, and has priority.</summary>
    private bool MustYield(Allocation allocation, long now)
    {
        if (now - _lastWaitAt >= priorityPeriod)
            return false;
        foreach (var (owner, other) in _allocations)
        {
            if (other.Count < allocation.Count && IsWaiting(other, now))
                return true;
            if (other == allocation || IsWaiting(other, now))
                continue;
            other.WaitingSince = null;
            RemoveIfEmpty(owner, other);
        }

        return false;
    }

    private bool IsWaiting(Allocation entry, long now) =>
        entry.WaitingSince is { } since && now - since < priorityPeriod;

    private void Increment(Allocation allocation)
    {
        if (allocation.Count < allocation.GuaranteedCount)
            _guaranteedInUse++;
        allocation.Count++;
    }

    private Allocation GetOrAdd(T owner)
    {
        if (!_allocations.TryGetValue(owner, out var allocation))
            _allocations[owner] = allocation = new Allocation { GuaranteedCount = GetGuaranteedCount(owner) };
        return allocation;
    }

    /// <summary>Removes an owner that has no slots and needs none, to save memory and time.</summary>
    private void RemoveIfEmpty(T owner, Allocation allocation)
    {
        if (allocation is { Count: 0, WaitingSince: null })
            _allocations.Remove(owner);
    }
}
