namespace Dcp.Server.Targets;

/// <summary>
/// Finds a connection that should move to another target, when a recovered target has less than its share.
/// </summary>
internal static class Imbalance
{
    /// <summary>
    /// Finds the targets with the largest surplus and the largest deficit of connections. Returns null if they differ
    /// by at most one, so that rebalancing terminates.
    /// </summary>
    internal static RebalanceMove? Find(ReadOnlySpan<Candidate> candidates)
    {
        double totalWeight = 0;
        double totalConnections = 0;
        foreach (var candidate in candidates)
        {
            totalWeight += candidate.Weight;
            totalConnections += candidate.Target.ConnectionCount;
        }

        TargetState? source = null;
        TargetState? destination = null;
        var maxSurplus = 0.0;
        var minSurplus = 0.0;
        foreach (var candidate in candidates)
        {
            var surplus = candidate.Target.ConnectionCount - (totalConnections * candidate.Weight / totalWeight);
            if (surplus > maxSurplus)
                (maxSurplus, source) = (surplus, candidate.Target);
            if (surplus < minSurplus)
                (minSurplus, destination) = (surplus, candidate.Target);
        }

        // The target that loses a connection must not have less afterwards than the other had before.
        return
            source is not null
            && destination is not null
            && maxSurplus - minSurplus > 1
            && maxSurplus >= 0.5
            && minSurplus <= -0.5
            && maxSurplus - 1 >= minSurplus
            ? new RebalanceMove(source, destination, Math.Max(1, (int)Math.Round(maxSurplus)))
            : null;
    }

    /// <summary>Finds connections that are farther away than necessary, and should all move.</summary>
    internal static RebalanceMove? FindDistant(TargetState[] targets, TargetState nearest) =>
        Array.Find(targets, target => target.Distance > nearest.Distance && target.ConnectionCount > 0)
            is { } distantTarget
            ? new RebalanceMove(distantTarget, nearest, distantTarget.ConnectionCount)
            : null;
}

/// <summary>A move of connections from the target furthest above its share to the one furthest below.</summary>
/// <param name="Surplus">The number of connections that <paramref name="From"/> has above its share; at least
/// 1.</param>
internal readonly record struct RebalanceMove(TargetState From, TargetState To, int Surplus);
