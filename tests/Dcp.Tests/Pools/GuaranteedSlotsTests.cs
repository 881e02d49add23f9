using CsCheck;
using Dcp.Server.Pools;

namespace Dcp.Tests.Pools;

public sealed class GuaranteedSlotsTests
{
    [Theory]
    [InlineData(300, 50, 60, 2)]
    [InlineData(300, 100, 60, 5)]
    [InlineData(100, 50, 60, 1)]
    [InlineData(60, 50, 60, 0)]
    [InlineData(300, 0, 60, 0)]
    [InlineData(300, 50, 0, 0)]
    public void The_guarantee_is_a_part_of_an_even_share(int limit, int percent, int ownerCount, int guaranteed) =>
        Assert.Equal(guaranteed, GuaranteedSlots<int>.ComputeGuarantee(limit, percent, ownerCount));

    [Fact]
    public void A_single_owner_gets_all_slots_not_reserved_for_others()
    {
        var slots = CreateSlots(limit: 10, ownerCount: 4, guaranteed: 1);

        Assert.Equal(7, AcquireFreeSlots(slots, 0, 100));
        Assert.Equal(7, slots.GetMax(0));
        Assert.True(TryAcquire(slots, 1));
        Assert.False(TryAcquire(slots, 1));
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
                    var guaranteed = GuaranteedSlots<int>.ComputeGuarantee(limit, percent, ownerCount);
                    var slots = CreateSlots(limit, ownerCount, guaranteed);
                    var counts = new int[10];
                    foreach (var (owner, operation) in operations)
                    {
                        if (operation == 0 && counts[owner] > 0)
                        {
                            slots.Release(owner);
                            counts[owner]--;
                        }
                        else
                        {
                            var isGuaranteed = owner < ownerCount && counts[owner] < guaranteed;
                            var isAcquired = TryAcquire(slots, owner);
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

    private static GuaranteedSlots<int> CreateSlots(int limit, int ownerCount, int guaranteed)
    {
        GuaranteedSlots<int> slots = new(new ConnectionLimit(limit), owner => owner < ownerCount);
        slots.Configure(ownerCount, guaranteed);
        return slots;
    }

    private static bool TryAcquire(GuaranteedSlots<int> slots, int owner)
    {
        if (!slots.HasRoom(owner))
            return false;
        slots.Acquire(owner);
        return true;
    }

    private static int AcquireFreeSlots(GuaranteedSlots<int> slots, int owner, int demand)
    {
        while (slots.GetCount(owner) < demand && TryAcquire(slots, owner)) { }
        return slots.GetCount(owner);
    }
}
