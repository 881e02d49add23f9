namespace Dcp.Cluster.Pacemaker;

/// <summary>
/// Finds hosts that are certainly powered off, according to Pacemaker, which would itself start their resources
/// elsewhere.
/// </summary>
internal static class FencedNodes
{
    /// <summary>Empty if Pacemaker is missing, does not answer, or cannot know.</summary>
    internal static async Task<IReadOnlyCollection<string>> FindAsync(CancellationToken cancellation) =>
        await ClusterView.FindAsync(cancellation) is { } view ? From(view) : [];

    /// <summary>
    /// A lost host is "unclean" until fencing has succeeded. Without fencing or quorum, none ever counts as off. In
    /// maintenance mode, a host leaves cleanly although its dcp keeps running.
    /// </summary>
    internal static IReadOnlyCollection<string> From(ClusterView view) =>
        view is { IsFencingEnabled: true, HasQuorum: true, IsInMaintenance: false }
            ?
            [
                .. from node in view.Nodes
                where node is { IsOnline: false, IsUnclean: false, IsInMaintenance: false }
                select node.Name,
            ]
            : [];
}
