using System.Numerics;
using Dcp.Server.Config;

namespace Dcp.Server.Targets;

/// <summary>
/// Chooses a target from one or more candidates, given in configuration order. Policies keep their state in the
/// targets, so the caller holds the target set's lock.
/// </summary>
internal static class BalancePolicies
{
    /// <param name="sourceHash">A hash of the client, for the policy that keeps a client on its target.</param>
    internal static TargetState Choose(
        BalanceChoice choice,
        ReadOnlySpan<Candidate> candidates,
        ulong sourceHash,
        Random random
    ) =>
        choice.Kind switch
        {
            BalanceKind.LeastConn => LeastConn(candidates),
            BalanceKind.First => candidates[0].Target,
            BalanceKind.Source => BySourceHash(candidates, sourceHash),
            BalanceKind.Random => BestOfRandom(candidates, choice.DrawCount, random),
            BalanceKind.Disable => Sticky(candidates),
            _ => RoundRobin(candidates),
        };

    /// <summary>
    /// Chooses the target with the fewest connections relative to its weight. Among equals, the one that was chosen
    /// longest ago.
    /// </summary>
    internal static TargetState LeastConn(ReadOnlySpan<Candidate> candidates)
    {
        var best = candidates[0];
        foreach (var candidate in candidates)
        {
            if (
                candidate.Load < best.Load
                || (candidate.Load == best.Load && candidate.Target.LastChosenOrder < best.Target.LastChosenOrder)
            )
                best = candidate;
        }

        return best.Target;
    }

    /// <summary>
    /// Chooses targets in turn, as often as their weights say, and evenly mixed. Each target gains credit equal to its
    /// weight at each choice. The one with the most credit is chosen, and pays the total that all have gained.
    /// </summary>
    private static TargetState RoundRobin(ReadOnlySpan<Candidate> candidates)
    {
        var best = candidates[0].Target;
        var totalWeight = 0.0;
        foreach (var candidate in candidates)
        {
            candidate.Target.RoundRobinCredit += candidate.Weight;
            totalWeight += candidate.Weight;
            if (candidate.Target.RoundRobinCredit > best.RoundRobinCredit)
                best = candidate.Target;
        }

        best.RoundRobinCredit -= totalWeight;
        return best;
    }

    /// <summary>
    /// Stays with the target that was last reached, as long as it is available (PgBouncer's
    /// <c>load_balance_hosts=disable</c>).
    /// </summary>
    private static TargetState Sticky(ReadOnlySpan<Candidate> candidates)
    {
        var best = candidates[0].Target;
        foreach (var candidate in candidates)
        {
            if (candidate.Target.LastReachedOrder > best.LastReachedOrder)
                best = candidate.Target;
        }

        return best;
    }

    /// <summary>
    /// Sends the same client to the same target. A hash of client and target gives each target a number, scaled by its
    /// weight, and the best one is chosen (rendezvous hashing). If a target fails, only its own clients go elsewhere,
    /// and they return with it.
    /// </summary>
    private static TargetState BySourceHash(ReadOnlySpan<Candidate> candidates, ulong sourceHash)
    {
        var best = candidates[0].Target;
        var bestScore = double.PositiveInfinity;
        foreach (var candidate in candidates)
        {
            var score = -Math.Log(HashToUnitInterval(sourceHash, candidate.Target.HashKey)) / candidate.Weight;
            if (score >= bestScore)
                continue;
            bestScore = score;
            best = candidate.Target;
        }

        return best;
    }

    /// <summary>A number between 0 and 1 that looks random, but is always the same for these values.</summary>
    private static double HashToUnitInterval(ulong sourceHash, ulong key)
    {
        var mixed = sourceHash ^ BitOperations.RotateLeft(key, 32) ^ (key * 0x9E3779B97F4A7C15);
        mixed = (mixed ^ (mixed >> 30)) * 0xBF58476D1CE4E5B9;
        mixed = (mixed ^ (mixed >> 27)) * 0x94D049BB133111EB;
        return (((mixed ^ (mixed >> 31)) >> 11) + 0.5) / (1UL << 53);
    }

    /// <summary>
    /// Draws a few targets at random, according to their weights, and chooses the one with the least load. Nearly as
    /// even as leastconn, but many clients at once do not all choose the same target.
    /// </summary>
    private static TargetState BestOfRandom(ReadOnlySpan<Candidate> candidates, int drawCount, Random random)
    {
        var totalWeight = 0.0;
        foreach (var candidate in candidates)
            totalWeight += candidate.Weight;
        var best = PickWeighted(candidates, totalWeight, random);
        for (var i = 1; i < drawCount; i++)
        {
            var other = PickWeighted(candidates, totalWeight, random);
            if (other.Load < best.Load)
                best = other;
        }

        return best.Target;
    }

    private static Candidate PickWeighted(ReadOnlySpan<Candidate> candidates, double totalWeight, Random random)
    {
        var remaining = random.NextDouble() * totalWeight;
        foreach (var candidate in candidates)
        {
            remaining -= candidate.Weight;
            if (remaining < 0)
                return candidate;
        }

        return candidates[^1];
    }
}

/// <summary>A target that can be chosen, with its current weight, which is above 0.</summary>
internal readonly record struct Candidate(TargetState Target, double Weight)
{
    /// <summary>Connections relative to the weight, after one more connection.</summary>
    internal double Load => (Target.ConnectionCount + 1) / Weight;
}
