using System.Net;
using Dcp.Cluster;
using Dcp.Cluster.Pacemaker;

namespace Dcp.Lab;

/// <summary>The hosts of an existing lab.</summary>
internal sealed class LabHosts
{
    /// <exception cref="ClusterInputException">There is no such lab.</exception>
    internal LabHosts(LabDirectory lab)
    {
        Lab = lab;
        Info = lab.ReadInfo();
        Nodes = [.. LabPlan.NodeNames(Info.Nodes).Select(name => new LabHost(lab, name))];
    }

    internal LabDirectory Lab { get; }

    internal LabInfo Info { get; }

    /// <summary>Members of the cluster.</summary>
    internal IReadOnlyList<LabHost> Nodes { get; }

    internal IReadOnlyList<IPAddress> Vips => LabPlan.GetVips(Info);

    /// <summary>The first VIP, which the drill uses.</summary>
    internal IPAddress Vip => Vips[0];

    internal string VipInterface => LabNetwork.List(Info)[^1].Interface;

    internal LabHost Client => new(Lab, LabPlan.ClientHost);

    internal LabDatabase Database => new(Lab, Info);

    /// <exception cref="ClusterInputException">No host has that name.</exception>
    internal LabHost Find(string name) =>
        Database.Hosts.Append(Client).FirstOrDefault(host => host.Name == name) ?? FindNode(name);

    /// <inheritdoc cref="Find"/>
    internal LabHost FindNode(string name) =>
        Nodes.FirstOrDefault(host => host.Name == name)
        ?? throw new ClusterInputException(
            $"unknown cluster host '{name}'; available: {string.Join(", ", Nodes.Select(host => host.Name))}"
        );

    /// <summary>
    /// The hosts that have the VIP on an interface. There can be more than one while a host is isolated.
    /// </summary>
    internal IReadOnlyList<LabHost> GetVipHolders() => [.. Nodes.Where(host => host.HasAddress(Vip))];

    /// <summary>The cluster state according to the first host that responds; null if none does.</summary>
    internal async Task<ClusterView?> QueryClusterAsync(CancellationToken cancellation = default)
    {
        foreach (var host in Nodes)
        {
            if (await host.QueryClusterAsync(cancellation) is { Coordinator: not null } view)
                return view;
        }

        return null;
    }

    /// <summary>
    /// Describes the first problem. Returns null if every host is a member, runs dcp and can serve clients, every
    /// fence device is started, and exactly one host holds the VIP.
    /// </summary>
    internal async Task<string?> FindProblemAsync(CancellationToken cancellation = default)
    {
        // Check the hosts directly first, because Pacemaker takes a moment to notice a failure.
        foreach (var host in Nodes)
        {
            if (host.InitPid is null)
                return $"{host.Name} is powered off";
            if (host.FindPoolerPid() is { } poolerPid && LabProcesses.IsFrozen(poolerPid))
                return $"dcp is frozen on {host.Name}";
        }

        if (await QueryClusterAsync(cancellation) is not { } view)
            return "no coordinator has been elected";
        if (!view.HasQuorum)
            return "no quorum";
        foreach (var host in Nodes)
        {
            if (
                view.Nodes.FirstOrDefault(node => node.Name == host.Name)
                is not { IsOnline: true, IsUnclean: false } node
            )
                return $"{host.Name} is not a cluster member";
            if (node.ReachabilityAttribute != "1")
                return $"{host.Name} cannot reach any database";
            if (NodeFault.List(node).FirstOrDefault() is { } fault)
                return fault.Text;
            if (
                !view.Resources.Any(resource =>
                    resource.IsPooler
                    && resource.Node == host.Name
                    && resource is { IsActive: true, HasFailed: false, IsSettled: true }
                )
            )
                return $"dcp is not running on {host.Name}";
            if (view.FindHost(ResourceNames.Fence(host.Name)) is null)
                return $"{host.Name} cannot be fenced";
        }

        for (var i = 0; i < Vips.Count; i++)
        {
            if (view.FindHost(ResourceNames.Vip(i)) is null)
                return $"no host holds {ResourceNames.Vip(i)}";
            if (Nodes.Count(host => host.HasAddress(Vips[i])) is var holderCount && holderCount != 1)
                return $"{holderCount} hosts hold {ResourceNames.Vip(i)}";
        }

        return null;
    }

    /// <exception cref="ClusterException">The cluster still has a problem when the timeout expires; the message
    /// describes it.</exception>
    internal async Task WaitUntilStableAsync(TimeSpan timeout, CancellationToken cancellation = default)
    {
        for (var startedAt = TimeProvider.System.GetTimestamp(); await FindProblemAsync(cancellation) is { } problem; )
        {
            if (TimeProvider.System.GetElapsedTime(startedAt) > timeout)
                throw new ClusterException($"the cluster did not settle within {timeout.TotalSeconds} s: {problem}");
            await Task.Delay(200, cancellation);
        }
    }
}
