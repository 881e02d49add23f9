using CsCheck;
using Dcp.Server.Pools;

namespace Dcp.Tests.Pools;

public sealed class FairSlotsTests
{
    private const long WaitExpiry = 10;

    [Theory]
    [InlineData(300, 50, 60, 2)]
    [InlineData(300, 100, 60, 5)]
    [InlineData(100, 50, 60, 1)]
    [InlineData(60, 50, 60, 0)]
    [InlineData(300, 0, 60, 0)]
    [InlineData(300, 50, 0, 0)]
    public void The_guarantee_is_a_part_of_an_even_share(int limit, int percent, int ownerCount, int guaranteed) =>
        Assert.Equal(guaranteed, FairSlots<int>.ComputeGuarantee(limit, percent, ownerCount));

    [Fact]
    public void A_single_owner_gets_all_slots_not_reserved_for_others()
    {
        var slots = CreateSlots(limit: 10, ownerCount: 4, guaranteed: 1);

        Assert.Equal(7, AcquireFreeSlots(slots, 0, 100));
        Assert.Equal(7, slots.GetMax(0));
        Assert.True(slots.TryAcquire(1, 0));
        Assert.False(slots.TryAcquire(1, 0));
    }

    [Fact]
    public void A_freed_slot_goes_to_the_waiting_owner_that_has_fewer()
    {
        var slots = CreateSlots(limit: 10, ownerCount: 0, guaranteed: 0);
        AcquireFreeSlots(slots, 0, 9);
        AcquireFreeSlots(slots, 1, 1);
        Assert.False(slots.TryAcquire(1, 0));
        slots.MarkWaiting(1, 0);
        Assert.True(slots.TryFindVictim(1, 0, out var victim));
        Assert.Equal(0, victim);
        Assert.False(slots.TryFindVictim(1, WaitExpiry - 1, out _));

        slots.Release(0);
        Assert.False(slots.TryAcquire(0, 1));
        Assert.Equal([1], slots.FindWaitingOwners(1));
        Assert.True(slots.TryAcquire(1, 1));
        Assert.Empty(slots.FindWaitingOwners(1));

        slots.MarkWaiting(1, 2);
        slots.Release(0);
        Assert.True(slots.TryAcquire(0, 2 + WaitExpiry), "an owner that asks no more is forgotten");
    }

    [Fact]
    public void No_schedule_exceeds_the_limit_or_takes_a_guaranteed_slot_away() =>
        Gen.Select(
                Gen.Int[1, 40],
                Gen.Int[0, 100],
                Gen.Int[1, 8],
                Gen.Select(Gen.Int[0, 9], Gen.Int[0, 3]).Array[0, 200]
            )
            .Seeded()
            .Sample(
                (limit, percent, ownerCount, operations) =>
                {
                    var guaranteed = FairSlots<int>.ComputeGuarantee(limit, percent, ownerCount);
                    var slots = CreateSlots(limit, ownerCount, guaranteed);
                    var counts = new int[10];
                    var now = 0L;
                    foreach (var (owner, operation) in operations)
                    {
                        now++;
                        if (operation == 0 && counts[owner] > 0)
                        {
                            slots.Release(owner);
                            counts[owner]--;
                        }
                        else if (operation == 1)
                        {
                            slots.MarkWaiting(owner, now);
                        }
                        else
                        {
                            var isGuaranteed = owner < ownerCount && counts[owner] < guaranteed;
                            var isAcquired = slots.TryAcquire(owner, now);
                            Assert.True(isAcquired || !isGuaranteed, "a guaranteed place was refused");
                            counts[owner] += isAcquired ? 1 : 0;
                        }

                        var reserved = Enumerable
                            .Range(0, ownerCount)
                            .Sum(index => Math.Max(0, guaranteed - counts[index]));
                        Assert.True(counts.Sum() + reserved <= limit, "places that are kept were given away");
                        Assert.Equal(counts[owner], slots.GetCount(owner));
                    }
                }
            );

    [Fact]
    public void Owners_with_unmet_demand_end_up_with_equal_shares() =>
        Gen.Select(Gen.Int[1, 40], Gen.Int[0, 100], Gen.Int[0, 60].Array[1, 8])
            .Seeded()
            .Sample(
                (limit, percent, demand) =>
                {
                    var guaranteed = FairSlots<int>.ComputeGuarantee(limit, percent, demand.Length);
                    var slots = CreateSlots(limit, demand.Length, guaranteed);
                    for (var round = 0; round < 200; round++)
                    {
                        var now = round * (WaitExpiry / 2);
                        for (var owner = 0; owner < demand.Length; owner++)
                            AcquireUpTo(slots, owner, demand[owner], now);
                    }

                    int[] counts = [.. Enumerable.Range(0, demand.Length).Select(slots.GetCount)];
                    for (var owner = 0; owner < demand.Length; owner++)
                    {
                        if (counts[owner] == demand[owner])
                            continue;
                        Assert.All(counts, count => Assert.True(count <= Math.Max(counts[owner] + 1, guaranteed)));
                        Assert.Equal(limit, counts.Sum() + counts.Sum(count => Math.Max(0, guaranteed - count)));
                    }
                }
            );

    /// <summary>Acquires the wanted slots, and asks another owner to return one if none is free.</summary>
    private static void AcquireUpTo(FairSlots<int> slots, int owner, int demand, long now)
    {
        while (slots.GetCount(owner) < demand)
        {
            if (slots.TryAcquire(owner, now))
                continue;
            slots.MarkWaiting(owner, now);
            if (slots.TryFindVictim(owner, now, out var victim))
                slots.Release(victim);
            if (!slots.TryAcquire(owner, now))
                return;
        }
    }

    private static FairSlots<int> CreateSlots(int limit, int ownerCount, int guaranteed)
    {
        FairSlots<int> slots = new(new ConnectionLimit(limit), WaitExpiry, owner => owner < ownerCount);
        slots.Configure(ownerCount, guaranteed);
        return slots;
    }

    private static int AcquireFreeSlots(FairSlots<int> slots, int owner, int demand)
    {
        while (slots.GetCount(owner) < demand && slots.TryAcquire(owner, 0)) { }
        return slots.GetCount(owner);
    }
}
