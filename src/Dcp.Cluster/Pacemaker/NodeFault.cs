using Dcp.Cluster.Provisioning;

namespace Dcp.Cluster.Pacemaker;

/// <summary>A reason outside dcp why a node cannot serve clients, although its dcp is running.</summary>
/// <param name="Kind">One of <see cref="Kinds"/>, which are label values of a metric.</param>
internal sealed record NodeFault(string Kind, string Text, string Remedy)
{
    private const string NoLink = "no_link";
    private const string Unreachable = "database_unreachable";
    private const string Rejected = "rejected";
    private const string PrimaryLost = "primary_lost";

    internal static IReadOnlyList<string> Kinds { get; } = [NoLink, Unreachable, Rejected, PrimaryLost];

    /// <param name="link">The only <see cref="Vip.Link"/> that matters; null for all.</param>
    internal static IEnumerable<NodeFault> List(NodeView node, string? link = null)
    {
        foreach (var downLink in node.DownLinks.Where(downLink => link is null || downLink == link))
            yield return new(
                NoLink,
                $"{node.Name} has no link to the clients of {downLink}",
                $"check its cable and switch port; on {node.Name}: ip -brief address"
            );
        if (node.ReachesDatabase == false)
            yield return new(
                Unreachable,
                $"{node.Name} cannot reach any database",
                $"on {node.Name}: dcp admin --config {ClusterBundle.PoolerConfigPath} SHOW TARGETS"
            );
        else if (node.Report?.Rejection is { } error)
            yield return new(
                Rejected,
                $"the database rejects {node.Name} ({error})",
                $"admit {node.Name} in pg_hba.conf and reload the database, or renew the node's certificate"
            );
        else if (node.Report?.PrimaryLoss is { } loss)
            yield return new(
                PrimaryLost,
                $"only {node.Name} has lost a primary ({loss})",
                $"check the network from {node.Name} to that host, and the host's pg_hba.conf"
            );
        else if (node.IsRejected)
            yield return new(
                Rejected,
                $"{node.Name} could not use the database until a moment ago",
                "wait 10 s, then: dcp cluster status"
            );
    }
}
