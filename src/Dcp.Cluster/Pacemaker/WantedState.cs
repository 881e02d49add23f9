using System.Xml.Linq;
using Dcp.Cluster.Config;
using Dcp.Cluster.Distribution;
using Dcp.Cluster.Provisioning;
using Dcp.Server.Config;

namespace Dcp.Cluster.Pacemaker;

/// <summary>The operator's wishes, which the diagnosis compares with what runs.</summary>
internal sealed record WantedState
{
    /// <summary>The last pushed version; null if there is none.</summary>
    internal ConfigVersion? Version { get; init; }

    /// <summary>The nodes in Corosync's configuration, each of which has a vote.</summary>
    internal IReadOnlyList<string> Nodes { get; init; } = [];

    internal IReadOnlyDictionary<int, string> NodeNamesById { get; init; } = new Dictionary<int, string>();

    /// <summary>The parts of this node's [cluster] that Pacemaker or Corosync does not have.</summary>
    internal IReadOnlyList<string> Unapplied { get; init; } = [];

    /// <summary>A <see cref="PoolerStop"/> with this node's settings does not fit into Pacemaker's timeout.</summary>
    internal bool NeedsLongerStopTimeout { get; init; }

    /// <summary>Pacemaker's configuration has a watchdog's timeout, whether or not fencing is enabled.</summary>
    internal bool HasWatchdog { get; init; }

    /// <summary>The resources with the option <c>maintenance</c>. crm_mon 2.1.5 shows them only as unmanaged.</summary>
    internal IReadOnlyList<string> ResourcesInMaintenance { get; init; } = [];

    /// <inheritdoc cref="OperatorConstraints.ReadDependencies"/>
    internal ILookup<string, string> Dependencies { get; init; } = Array.Empty<string>().ToLookup(name => name);

    internal static WantedState Read(XElement cib)
    {
        var corosyncConf = new ClusterMember().ReadCorosyncConf() ?? "";

        // The agent reports a file that is invalid.
        var config = ConfigLoader.LoadCluster(ClusterBundle.PoolerConfigPath).Config;
        var cluster = config is null ? null : ClusterConfigReader.Read(config).Config;
        var nodeIds = Corosync.NodeIds.Parse(corosyncConf);
        return new WantedState
        {
            Version = ConfigVersion.Parse(ClusterProperty.Find(cib, ConfigVersion.PropertyName)),
            Nodes = [.. nodeIds.Keys],
            NodeNamesById = nodeIds.DistinctBy(node => node.Value).ToDictionary(node => node.Value, node => node.Key),
            Unapplied = cluster is null ? [] : ClusterDrift.Find(cluster, cib, corosyncConf),
            NeedsLongerStopTimeout = cluster is not null && Cib.NeedsLongerStopTimeout(cib, cluster),
            HasWatchdog = Cib.ReadWatchdogSeconds(cib) > 0,
            ResourcesInMaintenance =
            [
                .. from resource in cib.Elements("resources").Elements()
                where
                    resource
                        .Descendants("nvpair")
                        .Concat(cib.Elements("rsc_defaults").Descendants("nvpair"))
                        .Any(IsMaintenance)
                select (string?)resource.Attribute("id") ?? "",
            ],
            Dependencies = OperatorConstraints.ReadDependencies(cib),
        };
    }

    private static bool IsMaintenance(XElement option) =>
        (string?)option.Attribute("name") == "maintenance"
        && option.Attribute("value")?.Value.ToUpperInvariant() is "TRUE" or "ON" or "YES" or "Y" or "1";
}
