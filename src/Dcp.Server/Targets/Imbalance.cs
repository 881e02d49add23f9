namespace Dcp.Server.Targets;

/// <summary>
/// Finds a connection that should move to another target, after one has come back and the others still have its share.
/// </summary>
internal static class Imbalance
{
    /// <summary>
    /// The target with the largest surplus and the one that lacks most, if the first can lose a connection and the
    /// second has capacity for it. Null if all have their share, with a difference of at most one. So moving
    /// connections one at a time comes to an end.
    /// </summary>
    internal static RebalanceMove? Find(ReadOnlySpan<Candidate> candidates)
    {
        double totalWeight = 0;
        double connections = 0;
        foreach (var candidate in candidates)
        {
            totalWeight += candidate.Weight;
            connections += candidate.Target.ActiveCount;
        }

        TargetState? from = null;
        TargetState? to = null;
        var maxSurplus = 0.0;
        var minSurplus = 0.0;
        foreach (var candidate in candidates)
        {
            var surplus = candidate.Target.ActiveCount - (connections * candidate.Weight / totalWeight);
            if (surplus > maxSurplus)
                (maxSurplus, from) = (surplus, candidate.Target);
            if (surplus < minSurplus)
                (minSurplus, to) = (surplus, candidate.Target);
        }

        // The target that loses a connection must not have less afterwards than the other had before.
        return
            from is not null
            && to is not null
            && maxSurplus - minSurplus > 1
            && maxSurplus >= 0.5
            && minSurplus <= -0.5
            && maxSurplus - 1 >= minSurplus
            ? new RebalanceMove(from, to, Math.Max(1, (int)Math.Round(maxSurplus)))
            : null;
    }

    /// <summary>Finds connections that are farther away than necessary, and should all move.</summary>
    internal static RebalanceMove? FindDistant(TargetState[] targets, TargetState nearest) =>
        Array.Find(targets, target => target.Distance > nearest.Distance && target.ActiveCount > 0) is { } distant
            ? new RebalanceMove(distant, nearest, distant.ActiveCount)
            : null;
}
