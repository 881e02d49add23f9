using CsCheck;
using Dcp.Server.Config;
using Dcp.Server.Targets;

namespace Dcp.Tests.Targets;

public sealed class PolicyTests
{
    private static readonly Gen<int[]> s_weights = Gen.Int[1, 10].Array[1, 8];

    [Fact]
    public void Round_robin_picks_each_target_by_its_weight_in_every_cycle() =>
        s_weights
            .Seeded()
            .Sample(weights =>
            {
                var candidates = TestTargets.Candidates(weights);
                for (var cycle = 0; cycle < 3; cycle++)
                {
                    var chosen = Enumerable
                        .Range(0, weights.Sum())
                        .Select(_ => Choose(BalanceKind.RoundRobin, candidates))
                        .ToList();
                    Assert.Equal(
                        weights,
                        candidates.Select(candidate => chosen.Count(target => target == candidate.Target))
                    );
                }
            });

    [Fact]
    public void Round_robin_begins_with_the_first_and_continues_in_order()
    {
        var candidates = TestTargets.Candidates(1, 1, 1);

        Assert.Equal(
            "s0 s1 s2 s0",
            string.Join(' ', Enumerable.Range(0, 4).Select(_ => Choose(BalanceKind.RoundRobin, candidates).Name))
        );
    }

    [Fact]
    public void Round_robin_mixes_a_heavy_target_with_light_ones()
    {
        var candidates = TestTargets.Candidates(5, 1, 1);
        var order = string.Concat(
            Enumerable.Range(0, 7).Select(_ => Choose(BalanceKind.RoundRobin, candidates).Name[1])
        );

        Assert.DoesNotContain("0000", order, StringComparison.Ordinal);
    }

    [Fact]
    public void Leastconn_always_picks_a_least_loaded_target_as_connections_close() =>
        Gen.Select(Gen.Int[2, 6], Gen.Int[0, 1000].Array[1, 200])
            .Seeded()
            .Sample(
                (count, picks) =>
                {
                    var candidates = TestTargets.Candidates([.. Enumerable.Repeat(1, count)]);
                    var order = 0L;
                    foreach (var pick in picks)
                    {
                        var minActive = candidates.Min(candidate => candidate.Target.ConnectionCount);
                        var chosen = Choose(BalanceKind.LeastConn, candidates);
                        Assert.Equal(minActive, chosen.ConnectionCount);
                        chosen.Acquire(++order);
                        var pickedTarget = candidates[pick % count].Target;
                        if (pick % 3 == 0 && pickedTarget.ConnectionCount > 0)
                            pickedTarget.Release();
                    }
                }
            );

    [Fact]
    public void Leastconn_fills_by_weight() =>
        s_weights
            .Seeded()
            .Sample(weights =>
            {
                var candidates = TestTargets.Candidates(weights);
                for (var i = 1; i <= 10 * weights.Sum(); i++)
                    Choose(BalanceKind.LeastConn, candidates).Acquire(i);

                Assert.All(candidates, candidate =>
                    Assert.InRange(
                        candidate.Target.ConnectionCount,
                        (int)(9 * candidate.Weight),
                        (int)(11 * candidate.Weight) + 1
                    )
                );
            });

    [Fact]
    public void Source_keeps_a_client_on_its_target_and_moves_only_those_whose_target_is_removed() =>
        Gen.Select(Gen.Int[2, 8], Gen.ULong.Array[50, 50], Gen.Int[0, 7])
            .Seeded()
            .Sample(
                (count, clientHashes, removedIndex) =>
                {
                    var candidates = TestTargets.Candidates([.. Enumerable.Repeat(1, count)]);
                    var originalTargets = clientHashes
                        .Select(client => Choose(BalanceKind.Source, candidates, client))
                        .ToList();
                    Assert.Equal(
                        originalTargets,
                        clientHashes.Select(client => Choose(BalanceKind.Source, candidates, client))
                    );
                    var remaining = candidates.Where((_, i) => i != removedIndex % count).ToArray();
                    for (var i = 0; i < clientHashes.Length; i++)
                    {
                        if (remaining.Any(candidate => candidate.Target == originalTargets[i]))
                            Assert.Same(originalTargets[i], Choose(BalanceKind.Source, remaining, clientHashes[i]));
                    }
                }
            );

    [Fact]
    public void Source_spreads_clients_by_weight()
    {
        var candidates = TestTargets.Candidates(1, 3);
        var heavyTargetCount = Enumerable
            .Range(0, 4000)
            .Count(i => Choose(BalanceKind.Source, candidates, (ulong)i * 0x9E3779B97F4A7C15).Name == "s1");

        Assert.InRange(heavyTargetCount, 2800, 3200);
    }

    [Fact]
    public void The_first_policy_picks_the_first_target() =>
        Assert.Equal("s0", Choose(BalanceKind.First, TestTargets.Candidates(1, 9)).Name);

    [Fact]
    public void Random_draws_by_weight_and_takes_the_less_loaded_of_two()
    {
        var candidates = TestTargets.Candidates(1, 1, 1);
        Random random = new(1);
        for (var i = 1; i <= 900; i++)
            Choose(BalanceKind.Random, candidates, random: random).Acquire(i);

        Assert.All(candidates, candidate => Assert.InRange(candidate.Target.ConnectionCount, 290, 310));
    }

    [Fact]
    public void Disable_stays_with_the_target_that_was_reached_last()
    {
        var candidates = TestTargets.Candidates(1, 1, 1);
        Assert.Equal("s0", Choose(BalanceKind.Disable, candidates).Name);
        candidates[2].Target.LastReachedOrder = 5;

        Assert.Equal("s2", Choose(BalanceKind.Disable, candidates).Name);
    }

    [Fact]
    public void Moving_one_connection_at_a_time_gives_every_target_its_share() =>
        Gen.Select(s_weights, Gen.Int[0, 40].Array[8, 8])
            .Seeded()
            .Sample(
                (weights, activeCounts) =>
                {
                    Candidate[] candidates =
                    [
                        .. weights.Select(
                            (weight, i) => new Candidate(TestTargets.Create(i, weight, activeCounts[i]), weight)
                        ),
                    ];
                    var total = candidates.Sum(candidate => candidate.Target.ConnectionCount);
                    var moves = 0;
                    while (Imbalance.Find(candidates) is var (from, to, surplus))
                    {
                        Assert.InRange(surplus, 1, from.ConnectionCount);
                        from.Release();
                        to.Acquire(0);
                        Assert.True(++moves <= total, "connections are moved in circles");
                    }

                    Assert.Equal(total, candidates.Sum(candidate => candidate.Target.ConnectionCount));
                    foreach (var candidate in candidates)
                        Assert.InRange(
                            candidate.Target.ConnectionCount - (total * candidate.Weight / weights.Sum()),
                            -candidates.Length,
                            candidates.Length
                        );
                }
            );

    private static TargetState Choose(
        BalanceKind kind,
        Candidate[] candidates,
        ulong sourceHash = 0,
        Random? random = null
    ) => BalancePolicies.Choose(new BalanceChoice(kind), candidates, sourceHash, random ?? Random.Shared);
}
