using System.Text;
using System.Xml.Linq;
using Dcp.Cluster.Config;
using Dcp.Cluster.Corosync;
using Dcp.Cluster.Pacemaker;
using Dcp.Cluster.Provisioning;
using Dcp.Server.Config;

namespace Dcp.Cluster.Distribution;

/// <summary>
/// The part of a push that changes [cluster]. It takes the steps of <c>apply</c> and <c>join</c>, in the order that
/// keeps the cluster running.
/// </summary>
internal sealed class ClusterSectionChange
{
    private readonly ClusterMember _member = new();
    private readonly ClusterConfig _cluster;
    private readonly ClusterBundle _bundle;

    /// <exception cref="ClusterInputException">The set has no valid [cluster].</exception>
    internal ClusterSectionChange(ConfigSet set)
    {
        _cluster = ReadCluster(set, ConfigDirectory.Default);
        var text = Encoding.UTF8.GetString(set.Files[ConfigSet.MainFile]);
        _bundle = ClusterBundle.Create(_cluster, text, _member.ReadKey(_cluster.Name));
    }

    private bool ChangesCorosync => _bundle.CorosyncConf != _member.ReadCorosyncConf();

    /// <summary>Reads [cluster] from the set, whatever the shared files on disk are now.</summary>
    /// <exception cref="ClusterInputException">The set has no valid [cluster].</exception>
    internal static ClusterConfig ReadCluster(ConfigSet set, ConfigDirectory directory)
    {
        var files = set.Files.ToDictionary(file => directory.GetPath(file.Key), file => file.Value);
        var (config, problems) = ConfigLoader.LoadCluster(directory.MainFile, files.GetValueOrDefault);
        ClusterConfig? cluster = null;
        if (config is not null)
            (cluster, problems) = ClusterConfigReader.Read(config);
        return cluster ?? throw new ClusterInputException(string.Join('\n', problems));
    }

    /// <inheritdoc cref="IClusterNode.PlanClusterAsync"/>
    internal async Task<ClusterPlan?> PlanAsync(bool isEdited, IReadOnlyCollection<string> nodes)
    {
        var conf = _member.ReadCorosyncConf() ?? "";
        var configuration = await ClusterControl.ReadConfigurationAsync();
        var differences = ClusterDrift.Find(_cluster, configuration, conf);
        if (!isEdited && differences.Count == 0 && !Cib.NeedsLongerStopTimeout(configuration, _cluster))
            return null;
        await CheckAsync(conf, nodes);

        // After the commit, it would be too late to refuse.
        CibUpdater.Reconcile(new XElement(configuration), XElement.Parse(_bundle.Cib).Element("configuration")!);
        return new ClusterPlan(
            ChangesCorosync,
            [.. NodeIds.Parse(conf).Keys.Except(_cluster.Nodes.Select(node => node.Name))],
            [.. ListWarnings(configuration, differences)]
        );
    }

    private IEnumerable<string> ListWarnings(XElement configuration, IReadOnlyList<string> differences)
    {
        var dependencies = OperatorConstraints.ReadDependencies(configuration);
        foreach (var (index, vip) in _cluster.Vips.Index())
        {
            var name = ResourceNames.Vip(index);
            if (!differences.Contains(name) || Cib.ReadAddress(configuration, name) is not { } address)
                continue;
            yield return $"Pacemaker restarts {name} for this change, which disconnects its clients";
            foreach (var resource in address == $"{vip.Address}" ? [] : dependencies[name])
                yield return $"{name} depends on {resource}, which you must change from {address} to {vip.Address}";
        }
    }

    internal Task<IReadOnlyList<string>> UpdatePacemakerAsync() => CibUpdater.ApplyAsync(_bundle, force: true);

    /// <summary>
    /// Runs on each node in turn, after it has installed the set. Returns a line for each saved edit.
    /// </summary>
    internal async Task<IReadOnlyList<string>> UpdateCorosyncAsync()
    {
        if (!ChangesCorosync)
            return [];
        var result = await _member.JoinAsync(_bundle, force: true, CancellationToken.None);
        return
        [
            .. from saved in result.SavedFiles
            where saved.Path.StartsWith(ConfigDirectory.Default.Root, StringComparison.Ordinal)
            select saved.Note,
        ];
    }

    private async Task CheckAsync(string conf, IReadOnlyCollection<string> nodes)
    {
        _member.RequireSameCluster(_bundle);
        if (NodeIds.ValidateChange(conf, _bundle.CorosyncConf) is { } conflict)
            throw new ClusterInputException(conflict);
        var currentNodes = NodeIds.Parse(conf).Keys.ToList();
        var desiredNodes = _cluster.Nodes.Select(node => node.Name).ToList();
        await MemberChange.RequireOfflineAsync(currentNodes.Except(desiredNodes));

        // An offline node gets dcp's files when it returns, but it needs Corosync's configuration to return.
        if (
            ChangesCorosync
            && currentNodes.Intersect(desiredNodes).Except(nodes).ToList() is { Count: > 0 } offlineNodes
        )
            throw new ClusterInputException(
                $"this change of [cluster] needs all nodes, but {string.Join(", ", offlineNodes)} is offline"
            );
        foreach (var device in _cluster.FenceDevices)
            await FenceMetadata.CheckAsync(device);
        await Watchdog.CheckAsync(_bundle, isClusterRunning: true);
        ClusterDaemons.CheckQuorumDevice(_bundle);
        await AddressCheck.CheckAsync(_bundle, isMember: true);
    }
}
