using CsCheck;
using Dcp.Server.Pools;

namespace Dcp.Tests.Pools;

public sealed class SharedPlacesTests
{
    private const long Memory = 10;

    [Theory]
    [InlineData(300, 50, 60, 2)]
    [InlineData(300, 100, 60, 5)]
    [InlineData(100, 50, 60, 1)]
    [InlineData(60, 50, 60, 0)]
    [InlineData(300, 0, 60, 0)]
    [InlineData(300, 50, 0, 0)]
    public void The_guarantee_is_a_part_of_an_even_share(int limit, int percent, int owners, int each) =>
        Assert.Equal(each, SharedPlaces<int>.PartOf(limit, percent, owners));

    [Fact]
    public void An_owner_alone_gets_all_that_is_not_kept_for_others()
    {
        var places = Create(limit: 10, owners: 4, each: 1);

        Assert.Equal(7, Fill(places, 0, 100));
        Assert.Equal(7, places.MostOf(0));
        Assert.True(places.TryTake(1, 0));
        Assert.False(places.TryTake(1, 0));
    }

    [Fact]
    public void An_owner_with_more_waits_for_one_with_fewer_that_was_refused()
    {
        var places = Create(limit: 10, owners: 0, each: 0);
        Fill(places, 0, 9);
        Fill(places, 1, 1);
        Assert.False(places.TryTake(1, 0));
        places.Want(1, 0);
        Assert.True(places.TryFindLender(1, 0, out var lender));
        Assert.Equal(0, lender);
        Assert.False(places.TryFindLender(1, Memory - 1, out _));

        places.Give(0);
        Assert.False(places.TryTake(0, 1));
        Assert.Equal([1], places.FindWanting(1));
        Assert.True(places.TryTake(1, 1));
        Assert.Empty(places.FindWanting(1));

        places.Want(1, 2);
        places.Give(0);
        Assert.True(places.TryTake(0, 2 + Memory), "an owner that asks no more is forgotten");
    }

    [Fact]
    public void No_schedule_exceeds_the_limit_or_takes_a_guaranteed_place_away() =>
        Gen.Select(
                Gen.Int[1, 40],
                Gen.Int[0, 100],
                Gen.Int[1, 8],
                Gen.Select(Gen.Int[0, 9], Gen.Int[0, 3]).Array[0, 200]
            )
            .Seeded()
            .Sample(
                (limit, percent, owners, deeds) =>
                {
                    var each = SharedPlaces<int>.PartOf(limit, percent, owners);
                    var places = Create(limit, owners, each);
                    var counts = new int[10];
                    var now = 0L;
                    foreach (var (owner, deed) in deeds)
                    {
                        now++;
                        if (deed == 0 && counts[owner] > 0)
                        {
                            places.Give(owner);
                            counts[owner]--;
                        }
                        else if (deed == 1)
                        {
                            places.Want(owner, now);
                        }
                        else
                        {
                            var isSure = owner < owners && counts[owner] < each;
                            var isTaken = places.TryTake(owner, now);
                            Assert.True(isTaken || !isSure, "a guaranteed place was refused");
                            counts[owner] += isTaken ? 1 : 0;
                        }

                        var kept = Enumerable.Range(0, owners).Sum(one => Math.Max(0, each - counts[one]));
                        Assert.True(counts.Sum() + kept <= limit, "places that are kept were given away");
                        Assert.Equal(counts[owner], places.CountOf(owner));
                    }
                }
            );

    [Fact]
    public void Owners_that_want_more_end_with_the_same_number_each() =>
        Gen.Select(Gen.Int[1, 40], Gen.Int[0, 100], Gen.Int[0, 60].Array[1, 8])
            .Seeded()
            .Sample(
                (limit, percent, wanted) =>
                {
                    var each = SharedPlaces<int>.PartOf(limit, percent, wanted.Length);
                    var places = Create(limit, wanted.Length, each);
                    for (var round = 0; round < 200; round++)
                    {
                        var now = round * (Memory / 2);
                        for (var owner = 0; owner < wanted.Length; owner++)
                            Work(places, owner, wanted[owner], now);
                    }

                    int[] counts = [.. Enumerable.Range(0, wanted.Length).Select(places.CountOf)];
                    for (var owner = 0; owner < wanted.Length; owner++)
                    {
                        if (counts[owner] == wanted[owner])
                            continue;
                        Assert.All(counts, count => Assert.True(count <= Math.Max(counts[owner] + 1, each)));
                        Assert.Equal(limit, counts.Sum() + counts.Sum(count => Math.Max(0, each - count)));
                    }
                }
            );

    /// <summary>Takes the wanted places, and asks another owner to return one if none is free.</summary>
    private static void Work(SharedPlaces<int> places, int owner, int wanted, long now)
    {
        while (places.CountOf(owner) < wanted)
        {
            if (places.TryTake(owner, now))
                continue;
            places.Want(owner, now);
            if (places.TryFindLender(owner, now, out var lender))
                places.Give(lender);
            if (!places.TryTake(owner, now))
                return;
        }
    }

    private static SharedPlaces<int> Create(int limit, int owners, int each)
    {
        SharedPlaces<int> places = new(new Budget(limit), Memory, owner => owner < owners);
        places.Configure(owners, each);
        return places;
    }

    private static int Fill(SharedPlaces<int> places, int owner, int wanted)
    {
        while (places.CountOf(owner) < wanted && places.TryTake(owner, 0)) { }
        return places.CountOf(owner);
    }
}
