using System.Net;
using Dcp.Cluster.Config;
using Dcp.Server.Admin;
using Dcp.Server.Config;
using Dcp.Server.Telemetry;

namespace Dcp.Cluster.Pacemaker;

/// <summary>Asks Pacemaker on this host which node has which of the configured addresses.</summary>
/// <param name="addresses">The addresses in the order of the file, which is also that of their names.</param>
internal sealed class PacemakerManager(IReadOnlyList<IPAddress> addresses) : IClusterManager
{
    /// <summary>Null without [cluster].</summary>
    internal static PacemakerManager? From(DcpConfig config) =>
        config.ClusterNodes.Count > 0 && ClusterConfigReader.Read(config).Config is { } clusterConfig
            ? new PacemakerManager([.. clusterConfig.Vips.Select(vip => vip.Address)])
            : null;

    public async Task<ClusterManagerState?> QueryAsync(CancellationToken cancellation) =>
        await ClusterView.FindAsync(cancellation) is { } view ? From(view) : null;

    public ClusterHealth? ReadHealth() => StatusSnapshot.ReadRecent() is { } snapshot ? Summarize(snapshot) : null;

    public IReadOnlyList<Problem> ReadProblems() => [.. StatusSnapshot.ReadRecent()?.Findings.Select(ToProblem) ?? []];

    /// <summary>The severities are those of the cluster's alerts.</summary>
    internal static Problem ToProblem(ClusterFinding finding)
    {
        var isCritical = finding.Kind is ClusterFinding.Quorum or ClusterFinding.Vip or ClusterFinding.Fencing;
        return new Problem(ProblemKind.Cluster, isCritical ? Severity.Critical : Severity.Warning, finding.Text)
        {
            Summary = $"cluster: {finding.Text}",
            Remedy = $"Next step: {finding.Command}",
        };
    }

    internal static ClusterHealth Summarize(StatusSnapshot snapshot)
    {
        var view = ClusterView.Parse(snapshot.Status);
        return new ClusterHealth(
            ClusterFinding.Kinds.ToDictionary(
                kind => kind,
                kind => snapshot.Findings.Count(found => found.Kind == kind)
            ),
            view.Resources.Where(found => found.IsVip)
                .ToDictionary(found => found.Name, found => view.FindHost(found.Name))
        )
        {
            NodeFaults =
            [
                .. from node in view.Nodes
                where view.RunsPooler(node.Name)
                from kind in NodeFault.Kinds
                select (node.Name, kind, NodeFault.List(node).Any(fault => fault.Kind == kind)),
            ],
        };
    }

    internal ClusterManagerState From(ClusterView view) =>
        new(
            view.Coordinator,
            view.HasQuorum,
            view.IsFencingEnabled,
            view.IsInMaintenance,
            [
                .. view.Nodes.Select(node => new ManagedNode(
                    node.Name,
                    node.IsUnclean ? "unclean"
                        : node.IsOnline ? "online"
                        : "offline",
                    node.ReachesDatabase
                )),
            ],
            [.. addresses.Select((address, i) => GetAddress(view, ResourceNames.Vip(i), address.ToString()))]
        );

    private static ManagedAddress GetAddress(ClusterView view, string name, string address) =>
        view.Resources.FirstOrDefault(resource => resource.Name == name) switch
        {
            null => new ManagedAddress(name, address, null, "not configured in Pacemaker"),
            { HasFailed: true } failed => new ManagedAddress(
                name,
                address,
                view.FindHost(name),
                failed.Node is { } node ? $"failed on {node}" : "failed"
            ),
            { IsSettled: false, PendingAction: { } pendingAction } => new ManagedAddress(
                name,
                address,
                null,
                pendingAction.ToLowerInvariant()
            ),
            { IsActive: false } => new ManagedAddress(name, address, null, "not running on any node"),
            _ => new ManagedAddress(name, address, view.FindHost(name), ""),
        };
}
