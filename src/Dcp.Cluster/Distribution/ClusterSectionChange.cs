using Dcp.Cluster.Config;
using Dcp.Cluster.Corosync;
using Dcp.Cluster.Provisioning;
using Dcp.Server.Config;

namespace Dcp.Cluster.Distribution;

/// <summary>
/// The part of a push that changes [cluster]. It takes the steps of <c>apply</c> and <c>join</c>, in the order that
/// keeps the cluster running.
/// </summary>
internal sealed class ClusterSectionChange(ClusterConfig cluster)
{
    private readonly ClusterMember _member = new();

    /// <summary>Corosync's node list differs from that of the new configuration.</summary>
    internal bool ChangesNodes =>
        !NodeIds
            .Parse(_member.ReadCorosyncConf() ?? "")
            .Keys.ToHashSet()
            .SetEquals(cluster.Nodes.Select(node => node.Name));

    internal bool ChangesCorosync => CreateBundle().CorosyncConf != _member.ReadCorosyncConf();

    /// <exception cref="ClusterInputException">The text has no valid [cluster].</exception>
    internal static ClusterSectionChange From(string poolerConfigText)
    {
        var (config, problems) = ConfigLoader.LoadText(poolerConfigText, ClusterBundle.PoolerConfigPath);
        ClusterConfig? cluster = null;
        if (config is not null)
            (cluster, problems) = ClusterConfigReader.Read(config);
        return new ClusterSectionChange(cluster ?? throw new ClusterInputException(string.Join('\n', problems)));
    }

    /// <param name="nodes">The nodes that take part in the push.</param>
    /// <exception cref="ClusterInputException">The cluster cannot make this change now.</exception>
    internal async Task CheckAsync(IReadOnlyCollection<string> nodes)
    {
        var bundle = CreateBundle();
        _member.RequireSameCluster(bundle);
        var conf = _member.ReadCorosyncConf()!;
        if (NodeIds.ValidateChange(conf, bundle.CorosyncConf) is { } conflict)
            throw new ClusterInputException(conflict);
        var currentNodes = NodeIds.Parse(conf).Keys.ToList();
        var desiredNodes = cluster.Nodes.Select(node => node.Name).ToList();
        await MemberChange.RequireOfflineAsync(currentNodes.Except(desiredNodes)).ConfigureAwait(false);

        // An offline node gets dcp's files when it returns, but it needs Corosync's configuration to return.
        if (
            ChangesCorosync
            && currentNodes.Intersect(desiredNodes).Except(nodes).ToList() is { Count: > 0 } offlineNodes
        )
            throw new ClusterInputException(
                $"this change of [cluster] needs all nodes, but {string.Join(", ", offlineNodes)} is offline"
            );
        foreach (var device in cluster.FenceDevices)
            await FenceMetadata.CheckAsync(device).ConfigureAwait(false);
        await Watchdog.CheckAsync(bundle, isClusterRunning: true).ConfigureAwait(false);
        ClusterDaemons.CheckQuorumDevice(bundle);
        await AddressCheck.CheckAsync(bundle, isMember: true).ConfigureAwait(false);
    }

    internal Task<IReadOnlyList<string>> UpdatePacemakerAsync() => CibUpdater.ApplyAsync(CreateBundle(), force: true);

    /// <summary>Runs on each node in turn, after it has installed the configuration.</summary>
    internal static async Task UpdateCorosyncAsync(CancellationToken cancellation)
    {
        var text = await File.ReadAllTextAsync(ClusterBundle.PoolerConfigPath, cancellation).ConfigureAwait(false);
        var change = From(text);
        if (change.ChangesCorosync)
            await change._member.JoinAsync(change.CreateBundle(text), force: true, cancellation).ConfigureAwait(false);
    }

    private ClusterBundle CreateBundle(string poolerConfigText = "") =>
        ClusterBundle.Create(cluster, poolerConfigText, _member.ReadKey(cluster.Name));
}
