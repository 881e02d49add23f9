namespace Dcp.Cluster.Pacemaker;

/// <summary>A host according to Pacemaker.</summary>
/// <param name="IsUnclean">The host is lost, and perhaps still running.</param>
/// <param name="ReachabilityAttribute">1 if its dcp reaches a database, 0 if not, null if unknown.</param>
internal sealed record NodeView(string Name, bool IsOnline, bool IsUnclean, string? ReachabilityAttribute)
{
    /// <summary>Its dcp reaches a database; null if unknown.</summary>
    internal bool? ReachesDatabase =>
        ReachabilityAttribute switch
        {
            "1" => true,
            "0" => false,
            _ => null,
        };

    /// <summary>The port of its dcp; 0 if it could not serve clients completely.</summary>
    internal string? PortAttribute { get; init; }

    /// <summary>Its dcp would not start with the present files.</summary>
    internal bool HasInvalidConfig { get; init; }

    /// <summary>Null until its dcp has started.</summary>
    internal NodeReport? Report { get; init; }

    /// <summary>The problems of its dcp, which are out of date unless that is running.</summary>
    internal IReadOnlyList<NodeProblem> Problems => Report?.Problems ?? [];

    internal NodeProblem? Pause => Problems.FirstOrDefault(problem => problem.IsPause);

    /// <summary>The names of its attributes that are 0.</summary>
    internal string[] ZeroAttributes { get; init; } = [];

    /// <summary>
    /// The database rejects it. Its report shows a fault at once. The attribute follows with a delay, and decides
    /// whether a VIP would stay. So both count.
    /// </summary>
    internal bool IsRejected =>
        Report?.Rejection is not null || ZeroAttributes.Contains(ResourceNames.AdmissionAttribute);

    /// <summary>Each <see cref="Vip.Link"/> without a carrier, according to its report or its attributes.</summary>
    internal IEnumerable<string> DownLinks
    {
        get
        {
            var prefix = ResourceNames.LinkAttribute("");
            return ZeroAttributes
                .Where(name => name.StartsWith(prefix, StringComparison.Ordinal))
                .Select(name => name[prefix.Length..])
                .Union(Report?.DownLinks ?? []);
        }
    }

    /// <summary>The host is in the cluster, but not accepted by Pacemaker yet.</summary>
    internal bool IsStarting { get; init; }

    internal bool IsStandby { get; init; }

    /// <summary>An administrator has put this node alone into maintenance mode.</summary>
    internal bool IsInMaintenance { get; init; }

    internal Ban[] Bans { get; init; } = [];

    internal Ban? FindBan(string resource) => Bans.FirstOrDefault(ban => ban.Resource == resource);
}
