using System.Xml.Linq;
using Dcp.Cluster.Agents;
using Dcp.Cluster.Corosync;
using Dcp.Cluster.Pacemaker;
using Dcp.Cluster.Processes;

namespace Dcp.Cluster.Provisioning;

/// <summary>
/// Checks the order of steps when hosts are added to or removed from a running cluster. In the wrong order, the others
/// would have a host in their list that they can neither reach nor fence. They would stop all resources until an
/// administrator intervenes.
/// </summary>
internal static class MemberChange
{
    private static readonly TimeSpan s_rejoinTimeout = TimeSpan.FromSeconds(60);

    /// <summary>Checks that a running member can switch to the bundle's configuration.</summary>
    /// <returns>True if hosts are removed.</returns>
    /// <exception cref="ClusterInputException">Another step has to come first. The message names it.</exception>
    internal static async Task<bool> CheckJoinAsync(string corosyncConf, ClusterBundle bundle)
    {
        if (NodeIds.ValidateChange(corosyncConf, bundle.CorosyncConf) is { } problem)
            throw new ClusterInputException(problem);
        var currentNodes = NodeIds.Parse(corosyncConf).Keys.ToList();
        var desiredNodes = NodeIds.Parse(bundle.CorosyncConf).Keys.ToList();
        var removedNodes = currentNodes.Except(desiredNodes).ToList();
        await RequireOfflineAsync(removedNodes);

        var devices = GetFenceDevices(XElement.Parse(bundle.Cib));
        var missingDevices = desiredNodes
            .Except(currentNodes)
            .Select(ResourceNames.Fence)
            .Where(devices.Contains)
            .ToList();
        if (missingDevices.Count > 0)
            missingDevices.RemoveAll(GetFenceDevices(await ReadResourcesAsync()).Contains);
        if (missingDevices.Count > 0)
            throw new ClusterInputException(
                "run 'dcp cluster apply' with this bundle on one node first: the cluster has no "
                    + $"{string.Join(", ", missingDevices)} yet, and losing a node that cannot be fenced would stop "
                    + "everything"
            );
        return removedNodes.Count > 0;
    }

    /// <summary>Checks hosts before their fence devices are removed.</summary>
    /// <exception cref="ClusterInputException">One of them is running, or may be.</exception>
    internal static async Task RequireOfflineAsync(IEnumerable<string> hosts)
    {
        var names = hosts.ToList();
        if (names.Count == 0)
            return;
        var view = await ClusterControl.GetViewAsync();
        foreach (var node in view.Nodes.Where(node => names.Contains(node.Name)))
        {
            if (node.IsOnline)
                throw new ClusterInputException(
                    $"{node.Name} is not in the bundle but is still a member; run 'dcp cluster leave' on "
                        + $"{node.Name} first"
                );
            if (node.IsUnclean)
                throw new ClusterInputException(
                    $"{node.Name} is unclean (lost but not fenced). Make sure that it is powered off, then run: "
                        + $"stonith_admin --confirm {node.Name}"
                );
        }
    }

    /// <summary>
    /// Makes Pacemaker forget removed hosts. Its controller remembers them while it runs, and adds them again when the
    /// coordinator changes. They would then count as never seen and impossible to fence, and everything would wait for
    /// them. So the controller is restarted, while the resources here continue.
    /// </summary>
    internal static async Task PurgeRemovedAsync(ClusterBundle bundle, string node, CancellationToken cancellation)
    {
        var isInMaintenance = (await ClusterControl.GetViewAsync()).IsInMaintenance;
        if (!isInMaintenance)
            await ClusterControl.SetMaintenanceAsync(true);
        try
        {
            await ClusterDaemons.RestartPacemakerAsync();
            var view = await WaitForRejoinAsync(node, cancellation);
            foreach (
                var removedNode in view.Nodes.Where(known => bundle.Members.All(member => member.Name != known.Name))
            )
                await ExternalTool.GetOutputAsync(["crm_node", "--force", "--remove", removedNode.Name], cancellation);

            // Without a report about its database, this host would lose its addresses to others.
            await HostReporter
                .ForThisHost()
                .ReportAsync(PoolerFile.Read(ClusterBundle.PoolerConfigPath, false), force: true);
            await Task.Delay(HostReporter.SettleTime, cancellation);
        }
        finally
        {
            if (!isInMaintenance)
                await Polling.RetryAsync(() => ClusterControl.SetMaintenanceAsync(false));
        }
    }

    private static async Task<ClusterView> WaitForRejoinAsync(string node, CancellationToken cancellation)
    {
        ClusterView? view = null;
        return await Polling.UntilAsync(HasRejoinedAsync, s_rejoinTimeout, cancellation)
            ? view!
            : throw new ClusterException("Pacemaker did not rejoin the cluster after its restart");

        async Task<bool> HasRejoinedAsync()
        {
            view = await ClusterControl.GetViewAsync();
            return view.Coordinator is not null && view.Nodes.Any(found => found.Name == node && found.IsOnline);
        }
    }

    /// <exception cref="ClusterException">Pacemaker does not answer here.</exception>
    internal static async Task<XElement> ReadResourcesAsync() =>
        XElement.Parse(await ClusterControl.QueryAsync(["cibadmin", "--query", "--scope", "resources"]));

    internal static HashSet<string> GetFenceDevices(XElement cib) =>
        [
            .. cib.Descendants("primitive")
                .Where(primitive => primitive.Attribute("class")?.Value == "stonith")
                .Select(primitive => primitive.Attribute("id")?.Value ?? ""),
        ];
}
