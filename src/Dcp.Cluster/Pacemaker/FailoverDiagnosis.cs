namespace Dcp.Cluster.Pacemaker;

/// <summary>The settings and failures in Pacemaker that prevent a failover, although everything is running.</summary>
internal static class FailoverDiagnosis
{
    internal static IEnumerable<ClusterFinding> Analyze(ClusterView view, WantedState wanted)
    {
        foreach (var node in view.Nodes.Where(node => node is { IsOnline: true, IsInMaintenance: true }))
            yield return new(
                $"{node.Name} is in maintenance mode, so no VIP can move to it or away from it",
                $"crm_attribute --node {node.Name} --name maintenance --delete",
                ClusterFinding.Node
            );
        foreach (var vip in view.Resources.Where(resource => resource is { IsVip: true, IsActive: true }))
        {
            foreach (var (reason, remedy) in ListObstacles(vip, view, wanted))
                yield return new($"{vip.Name} cannot fail over, because it {reason}", remedy, ClusterFinding.Other);
        }

        if (view.Resources.FirstOrDefault(found => found.IsPooler && IsUnmanagedItself(found, view)) is { } pooler)
            yield return new(
                $"dcp would not be restarted or stopped, because {ResourceNames.PoolerClone} is unmanaged",
                GetManageCommand(pooler, ResourceNames.PoolerClone, wanted),
                ClusterFinding.Other
            );
        if (view.IgnoresQuorum)
            yield return new(
                "no-quorum-policy is ignore: an isolated node keeps its VIPs, and can fence the healthy ones",
                GetResetCommand("no-quorum-policy"),
                ClusterFinding.Quorum
            );
    }

    /// <summary>The obstacles to a failover. A ban or a failure counts only if it leaves a VIP no other node.</summary>
    internal static IEnumerable<(string Reason, string Remedy)> ListObstacles(
        ResourceView vip,
        ClusterView view,
        WantedState wanted
    )
    {
        // Without a new probe, Pacemaker would not know of an address that was moved by hand, and start a second one.
        if (IsUnmanagedItself(vip, view))
            yield return (
                "is unmanaged",
                $"crm_resource --refresh --resource {vip.Name} && {GetManageCommand(vip, vip.Name, wanted)}"
            );
        if (view.HasOtherNodeFor(vip))
            yield break;
        foreach (var node in view.Nodes.Where(node => node.Name != vip.Node))
        {
            foreach (var ban in node.Bans.Where(ban => ban.Resource == vip.Name))
                yield return ($"is banned from {node.Name} by {ban.Id}", ban.Remedy);
            if (vip.IsActive && view.FindExclusion(vip.Name, node.Name) is { } failure)
                yield return (
                    $"has failed on {node.Name} ({failure.Reason})",
                    $"crm_resource --cleanup --resource {vip.Name} --node {node.Name}"
                );
        }
    }

    /// <summary>
    /// Returns cluster options to Pacemaker's defaults. Tools write them into different property sets, and
    /// crm_attribute refuses an option that is in two.
    /// </summary>
    internal static string GetResetCommand(params string[] options) =>
        "cibadmin --delete-all --force --xpath "
        + $"\"//crm_config//nvpair[{string.Join(" or ", options.Select(option => $"@name='{option}'"))}]\"";

    /// <summary>The maintenance mode of the cluster or a node has a finding of its own.</summary>
    private static bool IsUnmanagedItself(ResourceView resource, ClusterView view) =>
        resource.IsUnmanaged
        && !view.IsInMaintenance
        && !view.Nodes.Any(node => node.IsInMaintenance && node.Name == resource.Node);

    /// <summary>Without fencing, Pacemaker also stops managing a resource whose stop has failed.</summary>
    private static string GetManageCommand(ResourceView resource, string name, WantedState wanted) =>
        resource.IsBlocked ? $"crm_resource --cleanup --resource {name}"
        : wanted.ResourcesInMaintenance.Contains(name)
            ? $"crm_resource --resource {name} --meta --set-parameter maintenance --parameter-value false"
        : $"crm_resource --resource {name} --meta --set-parameter is-managed --parameter-value true";
}
