using System.Net;
using System.Net.NetworkInformation;
using System.Text;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using Dcp.Cluster.Agents;
using Dcp.Cluster.Distribution;
using Dcp.Cluster.Pacemaker;
using Dcp.Cluster.Processes;

namespace Dcp.Cluster.Provisioning;

/// <summary>Makes this host a member of a cluster, or removes it.</summary>
internal sealed partial class ClusterMember(string corosyncDirectory, string cibPath, string agentsDirectory)
{
    private static readonly TimeSpan s_peerTimeout = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan s_startTimeout = s_peerTimeout + HostReporter.SettleTime;
    private static readonly TimeSpan s_membershipTimeout = TimeSpan.FromSeconds(5);

    internal ClusterMember()
        : this("/etc/corosync", "/var/lib/pacemaker/cib/cib.xml", "/usr/lib/ocf/resource.d") { }

    private string CorosyncConfPath => $"{corosyncDirectory}/corosync.conf";

    private string KeyPath => $"{corosyncDirectory}/authkey";

    // A join writes this file, and a leave removes it last. So a leave can be repeated as long as it exists.
    private string JoinMarkerPath => $"{agentsDirectory}/dcp/{AgentProgram.VipAgentName}";

    /// <summary>
    /// Writes changed files, and starts the daemons if they are not running or if their configuration has changed.
    /// </summary>
    /// <exception cref="ClusterInputException">The bundle does not fit this host.</exception>
    /// <exception cref="ClusterException">A step has failed. The files are as before.</exception>
    internal async Task<JoinResult> JoinAsync(ClusterBundle bundle, bool force, CancellationToken cancellation)
    {
        var node = RequireLocalNode(bundle);
        BundlePlan plan = new(ConfigStore.Default, bundle.CreatedAt, force);
        var conf = Encoding.UTF8.GetBytes(bundle.CorosyncConf);
        if (!plan.Accept(CorosyncConfPath, conf, isOwnedByBundle: true, isExample: !IsSameCluster(bundle)))
            bundle = bundle with { CorosyncConf = ReadCorosyncConf()! };
        PoolerFiles poolerFiles = new(bundle, plan);
        var isRunning = await ClusterDaemons.AreRunningAsync();

        // Packages of some distributions start a cluster of their own, with only this host and no resources.
        var isMember = isRunning && IsSameCluster(bundle);
        await Watchdog.CheckAsync(bundle, isMember);
        ClusterDaemons.CheckQuorumDevice(bundle);
        var removesHosts = isMember && await MemberChange.CheckJoinAsync(ReadCorosyncConf()!, bundle);
        var areVipsInUse = await AddressCheck.CheckAsync(bundle, isMember);
        // A member waits for peers unless Corosync reports it as the only host. A new host waits if the cluster is in
        // use.
        var mustWaitForPeers = isMember ? await CountOnlineAsync() != 1 : areVipsInUse;
        ClusterFiles files = new();
        DaemonChange daemonChange = new(isRunning);
        IReadOnlyList<string> notes;
        try
        {
            plan.SaveCopies();
            notes = await poolerFiles.WriteAsync(files);
            if (!isMember && !HasResources(bundle))
            {
                // Pacemaker writes its configuration again when it ends, and reads copies of it when it starts.
                await daemonChange.StopAsync();
                foreach (var cibCopy in ListCibFiles())
                    files.Remove(cibCopy);
            }

            await WriteFilesAsync(files, bundle, cancellation);
            cancellation.ThrowIfCancellationRequested();
            await UpdateDaemonsAsync(daemonChange, files, bundle, isMember);
            if (mustWaitForPeers && daemonChange.HasChanged)
                await WaitForPeersAsync(isMember, cancellation);
        }
        catch
        {
            await RollbackAsync(files, daemonChange);
            throw;
        }

        plan.RecordInstalled();
        await ServiceUnit.DisableAsync();
        if (removesHosts)
            await MemberChange.PurgeRemovedAsync(bundle, node, cancellation);
        string[] steps =
        [
            $"this host is node {node}",
            .. files.ChangedPaths.Select(path => $"wrote {path}"),
            .. plan.Notes,
            .. notes,
            daemonChange.Description,
            .. await poolerFiles.ReloadAsync(files),
            .. await CompleteJoinAsync(bundle, isMember ? null : node, cancellation),
        ];
        return new JoinResult(steps, plan.SavedFiles);
    }

    private async Task UpdateDaemonsAsync(
        DaemonChange daemonChange,
        ClusterFiles files,
        ClusterBundle bundle,
        bool isMember
    )
    {
        if (!bundle.HasQuorumDevice && files.ChangedPaths.Contains(CorosyncConfPath))
            await ClusterDaemons.SetQuorumDeviceEnabledAsync(false);
        if (!isMember || files.ChangedPaths.Contains(KeyPath))
            await daemonChange.StartAsync();
        else if (files.ChangedPaths.Contains(CorosyncConfPath))
            await daemonChange.ReloadAsync();
        if (bundle.HasQuorumDevice && daemonChange.HasChanged)
            await ClusterDaemons.SetQuorumDeviceEnabledAsync(true);
    }

    /// <summary>This host's name in the bundle, which must be that of the host's cluster if it has one.</summary>
    private string RequireLocalNode(ClusterBundle bundle)
    {
        var node = FindLocalNode(bundle, GetLocalAddresses())
            ?? throw new ClusterInputException(
                $"this host has none of the cluster's addresses: {string.Join("; ", bundle.Members.Select(member => $"{member.Name} {string.Join(' ', member.Addresses)}"))}"
            );
        if (FindForeignCluster(bundle) is { } otherCluster)
            throw new ClusterInputException(
                $"this host is already a member of cluster '{otherCluster}' ({CorosyncConfPath}); run 'dcp cluster leave' first"
            );
        if (ReadKey(ReadClusterName(bundle.CorosyncConf)) is { } key && !key.AsSpan().SequenceEqual(bundle.AuthKey))
            throw new ClusterInputException(
                "this bundle has a different key than the cluster, and would cut this node off; nothing was changed. "
                    + "Run 'dcp cluster init' on a member for a bundle with the right key"
            );
        return node;
    }

    /// <summary>Corosync's configuration on this host; null if there is none.</summary>
    internal string? ReadCorosyncConf() => File.Exists(CorosyncConfPath) ? File.ReadAllText(CorosyncConfPath) : null;

    /// <summary>The installed key; null if this host is not a member of this cluster.</summary>
    internal byte[]? ReadKey(string? clusterName) =>
        CurrentClusterName == clusterName && File.Exists(KeyPath) ? File.ReadAllBytes(KeyPath) : null;

    /// <summary>The installed key, whichever cluster this host is a member of.</summary>
    /// <exception cref="IOException">This host is not a member.</exception>
    internal byte[] ReadKey() => File.ReadAllBytes(KeyPath);

    /// <summary>Restores the old files, and the previous state of the daemons.</summary>
    private async Task RollbackAsync(ClusterFiles files, DaemonChange daemonChange)
    {
        var hadWatchdog = Watchdog.IsManaged;
        files.Rollback();
        if (hadWatchdog && !Watchdog.IsManaged)
            await ClusterDaemons.DisableWatchdogAsync();
        await SetCibOwnerAsync();
        await daemonChange.RollbackAsync();
    }

    private async Task WriteFilesAsync(ClusterFiles files, ClusterBundle bundle, CancellationToken cancellation)
    {
        files.Write(CorosyncConfPath, Encoding.UTF8.GetBytes(bundle.CorosyncConf), ClusterFiles.WorldReadable);
        files.Write(KeyPath, bundle.AuthKey, ClusterFiles.OwnerOnly);
        await Watchdog.WriteAsync(files, bundle, ClusterFiles.WorldReadable);
        foreach (var agent in new[] { AgentProgram.PoolerAgentName, AgentProgram.VipAgentName })
            files.Write(
                $"{agentsDirectory}/dcp/{agent}",
                Encoding.UTF8.GetBytes(AgentScripts.CreateScript(agent)),
                AgentScripts.ExecutableMode
            );

        // Corosync does not start without the directory for its log, which some distributions do not create.
        Directory.CreateDirectory(Corosync.CorosyncConf.LogDirectory);

        // Only before Pacemaker's first start. Later, the configuration belongs to the cluster and not to this host.
        if (File.Exists(cibPath))
            return;
        var cib = XElement.Parse(bundle.Cib);
        NewNodes.Write(cib, [.. bundle.Members.Select(member => member.Name)]);
        files.Write(cibPath, Encoding.UTF8.GetBytes(cib.ToString()), ClusterFiles.OwnerOnly);
        cancellation.ThrowIfCancellationRequested();
        await SetCibOwnerAsync();
    }

    /// <summary>
    /// Completes the steps that need running daemons. A failure here is no reason to undo the others.
    /// </summary>
    /// <param name="newNode">This node's name if its daemons have just started.</param>
    private static async Task<IReadOnlyList<string>> CompleteJoinAsync(
        ClusterBundle bundle,
        string? newNode,
        CancellationToken cancellation
    )
    {
        List<string> messages = [.. await ReportMissingHostsAsync(bundle, cancellation)];
        var areAllOnline = messages.Count == 0;
        if (await CibUpdater.TryInitializeAsync(bundle, cancellation))
            messages.Add("the cluster had no resources; created them from the bundle");

        // Otherwise a status that follows at once would report every resource that is still starting.
        if (
            newNode is not null
            && areAllOnline
            && !await Polling.UntilAsync(HasStartedAsync, s_startTimeout, cancellation)
        )
            messages.Add("not all resources have started yet; see 'dcp cluster status'");
        return messages;

        async Task<bool> HasStartedAsync() =>
            await ClusterView.FindAsync(cancellation) is { } view
            && (
                view.IsInMaintenance
                || (
                    view.RunsPooler(newNode)
                    && view.HasFirstReports
                    && view.Resources.All(resource =>
                        resource.IsActive || resource.IsDisabled || !resource.IsManagedByDcp
                    )
                )
            );
    }

    /// <summary>
    /// Returns true if this host's CIB has resources of this cluster. Throws if it has resources of another.
    /// </summary>
    private bool HasResources(ClusterBundle bundle)
    {
        if (!File.Exists(cibPath))
            return false;
        var text = File.ReadAllText(cibPath);
        if (!text.Contains("<primitive", StringComparison.Ordinal))
            return false;
        if (!IsSameCluster(bundle) && !text.Contains($"\"{ResourceNames.PoolerClone}\"", StringComparison.Ordinal))
            throw new ClusterInputException(
                $"Pacemaker on this node has resources that dcp did not create ({cibPath}); if you do not need "
                    + "them, stop Pacemaker and move that file away"
            );
        return true;
    }

    private string[] ListCibFiles() =>
        Path.GetDirectoryName(cibPath) is { } directory && Directory.Exists(directory)
            ? Directory.GetFiles(directory, "cib*")
            : [];

    private async Task SetCibOwnerAsync()
    {
        foreach (var file in ListCibFiles())
            await ExternalTool.GetOutputAsync(["chown", "hacluster:haclient", file]);
    }

    /// <summary>
    /// Reports missing hosts. A two-node cluster starts no resource until both nodes are online, and a larger one until
    /// a majority is.
    /// </summary>
    private static async Task<IReadOnlyList<string>> ReportMissingHostsAsync(
        ClusterBundle bundle,
        CancellationToken cancellation
    )
    {
        var onlineCount = 0;
        var areAllOnline = await Polling.UntilAsync(
            async () => (onlineCount = await CountOnlineAsync()) >= bundle.Members.Count,
            s_membershipTimeout,
            cancellation
        );
        if (areAllOnline)
            return [];
        return
        [
            $"{onlineCount} of {bundle.Members.Count} nodes are online so far; run 'dcp cluster join' on the others. "
                + "A node that has joined but is not counted has a different key or is unreachable (UDP 5405 to 5412)",
        ];
    }

    /// <summary>Waits until other running hosts are visible with the new configuration.</summary>
    private static async Task WaitForPeersAsync(bool isMember, CancellationToken cancellation)
    {
        var seesPeers = await Polling.UntilAsync(async () => await CountOnlineAsync() > 1, s_peerTimeout, cancellation);
        if (!seesPeers)
            throw new ClusterException(
                isMember
                    ? "this bundle cuts the node off from the others: its addresses differ from theirs. "
                        + "All changes were rolled back"
                    : "the cluster is already running, but its nodes do not know this one; add it to [cluster] on a "
                        + "member and run 'dcp cluster push' first. If you already did, they have a different "
                        + "key or are unreachable. All changes were rolled back"
            );
    }

    /// <summary>The number of hosts that this one sees, itself included; 0 if Corosync does not answer.</summary>
    private static async Task<int> CountOnlineAsync()
    {
        var result = await ExternalTool.RunAsync(["corosync-quorumtool", "-l"], TimeSpan.FromSeconds(5));

        // Each member has one line with its number, votes and name. A quorum device has number 0.
        return result.Output.Split('\n').Count(line => line.TrimStart() is [>= '1' and <= '9', ..]);
    }

    /// <summary>
    /// Lets Pacemaker move all resources away, stops the daemons, and removes the files that <see cref="JoinAsync"/>
    /// has written.
    /// </summary>
    /// <exception cref="ClusterInputException"><see cref="JoinAsync"/> did not make this host a member. Nothing was
    /// changed.</exception>
    internal async Task LeaveAsync(bool force = false)
    {
        // A configuration that dcp has not written belongs to another cluster, or is the distribution's example.
        if (!File.Exists(JoinMarkerPath))
            throw new ClusterInputException(
                $"this host did not join with 'dcp cluster join' ({JoinMarkerPath} is missing), so there is nothing to leave"
            );
        await LeaveCheck.CheckAndMarkAsync(force);
        await ClusterDaemons.StopAsync();
        Watchdog.RemoveSettings();
        await ServiceUnit.RemoveDropInAsync();
        PoolerAccount.Remove(new ClusterFiles());
        ConfigStore.Default.Clear();

        // Pacemaker keeps copies of its configuration, and would use them again.
        foreach (
            var path in ListCibFiles()
                .Concat([CorosyncConfPath, KeyPath, $"{agentsDirectory}/dcp/{AgentProgram.PoolerAgentName}"])
        )
            File.Delete(path);
        File.Delete(JoinMarkerPath);
    }

    /// <summary>Returns the name of the node that has one of these addresses.</summary>
    internal static string? FindLocalNode(ClusterBundle bundle, IReadOnlyCollection<string> addresses) =>
        bundle
            .Members.Where(member => member.Addresses.Any(addresses.Contains))
            .Select(member => member.Name)
            .FirstOrDefault();

    /// <exception cref="ClusterInputException">This host is not in a cluster, or in another one than the
    /// bundle's.</exception>
    internal void RequireSameCluster(ClusterBundle bundle)
    {
        if (!File.Exists(CorosyncConfPath))
            throw new ClusterInputException(
                $"this host is not in a cluster ({CorosyncConfPath} is missing); run 'dcp cluster join' first"
            );
        if (FindForeignCluster(bundle) is { } otherCluster)
            throw new ClusterInputException(
                $"this host is a member of cluster '{otherCluster}', but the bundle is for '{ReadClusterName(bundle.CorosyncConf)}'"
            );
    }

    /// <summary>The name of the cluster in this host's configuration of Corosync; null if there is none.</summary>
    private string? CurrentClusterName => ReadClusterName(ReadCorosyncConf() ?? "");

    private bool IsSameCluster(ClusterBundle bundle) =>
        CurrentClusterName is { } name && name == ReadClusterName(bundle.CorosyncConf);

    /// <summary>
    /// Returns the name of another cluster that this host belongs to, if any. Ignores Debian's example configuration.
    /// </summary>
    private string? FindForeignCluster(ClusterBundle bundle) =>
        CurrentClusterName is { } name and not "debian" && name != ReadClusterName(bundle.CorosyncConf) ? name : null;

    internal static string? ReadClusterName(string conf) =>
        ClusterNamePattern().Match(conf) is { Success: true } match ? match.Groups[1].Value : null;

    internal static HashSet<string> GetLocalAddresses() =>
        [
            .. NetworkInterface
                .GetAllNetworkInterfaces()
                .SelectMany(nic => nic.GetIPProperties().UnicastAddresses)
                .Select(unicast => unicast.Address)
                .Where(address => !IPAddress.IsLoopback(address))
                .Select(address => address.ToString()),
        ];

    [GeneratedRegex(@"^\s*cluster_name:\s*(\S+)", RegexOptions.Multiline)]
    private static partial Regex ClusterNamePattern();
}

/// <summary>The steps of a join, as lines for the operator.</summary>
/// <param name="SavedFiles">The replaced files of which it kept a copy, each with its line.</param>
internal sealed record JoinResult(IReadOnlyList<string> Steps, IReadOnlyList<(string Path, string Note)> SavedFiles);
