using System.Text;
using Dcp.Cluster.Agents;
using Dcp.Cluster.Pacemaker;
using Dcp.Cluster.Processes;
using Dcp.Cluster.Provisioning;
using Dcp.Server.Config;

namespace Dcp.Cluster.Distribution;

/// <summary>
/// Gives all nodes one set of files. Every node tries the set first. Then a single change of <see
/// cref="ConfigVersion"/> commits it, after which the nodes install it even if this process ends.
/// </summary>
/// <param name="print">Receives the progress, line by line.</param>
internal sealed class ConfigPush(Action<string> print, bool force, bool isDryRun) : IDisposable
{
    private static readonly TimeSpan s_describeTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan s_stepTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_corosyncTimeout = TimeSpan.FromMinutes(5);
    private static readonly TimeSpan s_statusTimeout = TimeSpan.FromSeconds(15);

    private readonly ConfigStore _store = ConfigStore.Default;
    private SyncChannel? _channel;
    private ConfigVersion? _currentVersion;
    private string _localNode = "";

    /// <summary>The nodes that take part, with the set and version that each has.</summary>
    private IReadOnlyList<SyncMessage> _participantReplies = [];

    private string[] ParticipantNames => [.. _participantReplies.Select(node => node.From!)];

    /// <summary>Pushes this node's files.</summary>
    /// <exception cref="ClusterInputException">A node cannot use them. Nothing was changed.</exception>
    /// <exception cref="ClusterException">The cluster is not available, or a step has failed.</exception>
    internal async Task PushAsync(CancellationToken cancellation)
    {
        await ConnectAsync(cancellation).ConfigureAwait(false);
        var directory = ConfigDirectory.Default;
        var file = PoolerFile.Read(directory.MainFile, isForStart: false);
        if ((file.LoadError ?? file.Fault) is { } problem)
            throw new ClusterInputException($"{problem}; nothing was changed");
        var set = directory.ReadSharedFiles(file.Config!);
        if (directory.ListShared(file.Config!).Except(set.Files.Keys).FirstOrDefault() is { } oversizedFile)
            throw new ClusterInputException(
                $"{oversizedFile} exceeds the limit of {ConfigSet.MaxSize >> 20} MB for all files; move it out of "
                    + $"{directory.Root}, and copy it to the nodes yourself"
            );
        if (!set.Files.ContainsKey(ConfigSet.MainFile))
            throw new ClusterInputException($"{directory.MainFile} is a symbolic link, so the nodes do not share it");
        if (_currentVersion is not null && _store.Installed.IsBehind(_currentVersion) && !force)
            throw new ClusterInputException(
                $"this node does not have version {_currentVersion.Number} yet; push from another node, or use --force"
            );
        foreach (var path in directory.ListLocal(file.Config!))
            print($"{path} is not copied, because it is a symbolic link or outside {directory.Root}");
        await DistributeAsync(set, cancellation).ConfigureAwait(false);
    }

    /// <summary>Pushes the files that the cluster served before the last push.</summary>
    /// <inheritdoc cref="PushAsync"/>
    internal async Task RollbackAsync(CancellationToken cancellation)
    {
        await ConnectAsync(cancellation).ConfigureAwait(false);
        if (_currentVersion?.PreviousDigest is not { } digest)
            throw new ClusterInputException("there is no previous version, because no push has changed anything");
        var set = await FetchAsync(digest, cancellation).ConfigureAwait(false)
            ?? throw new ClusterException("no node that is online has the previous version");
        await DistributeAsync(set, cancellation).ConfigureAwait(false);
    }

    public void Dispose() => _channel?.Dispose();

    private async Task ConnectAsync(CancellationToken cancellation)
    {
        var view = await ClusterControl.GetViewAsync().ConfigureAwait(false);
        if (!view.HasQuorum || view.Coordinator is null)
            throw new ClusterException("the cluster has no quorum or no coordinator; see 'dcp cluster status'");
        _localNode = await ClusterControl.GetNodeNameAsync().ConfigureAwait(false);
        _currentVersion = await ConfigVersion.ReadAsync().ConfigureAwait(false);
        _channel = new SyncChannel();
        string[] onlineNodes = [.. view.Nodes.Where(node => node.IsOnline).Select(node => node.Name)];

        // A helper that is only starting misses a request.
        await Polling.UntilAsync(HaveAllAnsweredAsync, s_describeTimeout, cancellation).ConfigureAwait(false);
        if (
            onlineNodes.Except(ParticipantNames).Where(node => node == _localNode || view.RunsPooler(node)).ToList()
            is [_, ..] unresponsiveNodes
        )
            throw new ClusterException(
                $"no response from {string.Join(", ", unresponsiveNodes)}; nothing was changed. If an older dcp is installed "
                    + "there, upgrade it first"
            );
        foreach (var offlineNode in view.Nodes.Select(node => node.Name).Except(ParticipantNames))
            print($"{offlineNode} is away, and will catch up before its dcp starts");

        async Task<bool> HaveAllAnsweredAsync()
        {
            _participantReplies = await _channel
                .RequestAsync(CreateRequest(SyncAction.Describe), onlineNodes, s_describeTimeout / 5, cancellation)
                .ConfigureAwait(false);
            return !onlineNodes.Except(ParticipantNames).Any();
        }
    }

    private async Task DistributeAsync(ConfigSet set, CancellationToken cancellation)
    {
        var oldSet = await FindReplacedSetAsync(set, cancellation).ConfigureAwait(false);
        foreach (var line in oldSet is null ? ["no file changes"] : ConfigDiff.Describe(oldSet, set))
            print(line);
        var sectionChange = ClusterSectionChange.From(Encoding.UTF8.GetString(set.Files[ConfigSet.MainFile]));
        var wasClusterPending = _currentVersion is { IsClusterPending: true };
        var changesCluster =
            wasClusterPending
            || sectionChange.ChangesNodes
            || (oldSet is not null && ConfigDiff.ChangesCluster(oldSet, set));
        if (changesCluster)
            await sectionChange.CheckAsync(ParticipantNames).ConfigureAwait(false);
        await CheckAsync(set, cancellation).ConfigureAwait(false);
        if (isDryRun)
            return;

        // From here on, an interruption would only hide the result.
        cancellation.ThrowIfCancellationRequested();
        if (oldSet is not null)
            _store.Add(oldSet);
        _store.Add(set);
        var version = await CommitAsync(set.Digest, oldSet?.Digest, changesCluster).ConfigureAwait(false);
        if (await InstallAsync(version).ConfigureAwait(false) is { } failure)
            throw new ClusterException(
                $"{failure}\n{await RevertAsync(set, oldSet, wasClusterPending).ConfigureAwait(false)}"
            );
        if (changesCluster)
            await UpdateClusterAsync(sectionChange, version).ConfigureAwait(false);
        print($"version {version.Number} is active on {string.Join(", ", ParticipantNames)}");
        await PrintRemainingStepsAsync(set).ConfigureAwait(false);
    }

    /// <summary>
    /// The set that the new one replaces; null if all nodes have the new one. Prefers the last pushed version. This
    /// node's set is tried last, because dcp may have been reloaded here after the edit.
    /// </summary>
    private async Task<ConfigSet?> FindReplacedSetAsync(ConfigSet set, CancellationToken cancellation)
    {
        var digests = _participantReplies
            .OrderBy(node => node.Digest != _currentVersion?.Digest)
            .ThenBy(node => node.From == _localNode)
            .Select(node => node.Digest)
            .Append(_currentVersion?.Digest);
        foreach (var digest in digests.OfType<string>().Distinct().Except([set.Digest]))
        {
            if (await FetchAsync(digest, cancellation).ConfigureAwait(false) is { } found)
                return found;
        }

        return null;
    }

    private async Task<ConfigSet?> FetchAsync(string digest, CancellationToken cancellation)
    {
        if (_store.Find(digest) is { } localSet)
            return localSet;
        var replies = await _channel!
            .RequestAsync(
                CreateRequest(SyncAction.Fetch) with
                {
                    Digest = digest,
                },
                ParticipantNames,
                s_stepTimeout,
                cancellation
            )
            .ConfigureAwait(false);
        return replies.Select(reply => reply.Set).FirstOrDefault(set => set?.Digest == digest);
    }

    private async Task CheckAsync(ConfigSet set, CancellationToken cancellation)
    {
        var request = CreateRequest(SyncAction.Check) with
        {
            Set = set,
            KnownHashes = _store.ListKnownHashes(),
            Force = force,
        };
        if (
            await RunOnNodesAsync(request, ParticipantNames, s_stepTimeout, cancellation).ConfigureAwait(false) is
            { } failure
        )
            throw new ClusterInputException($"{failure}\nno node has loaded these files");
        print($"valid on {string.Join(", ", ParticipantNames)}");
    }

    private async Task<ConfigVersion> CommitAsync(string digest, string? previousDigest, bool changesCluster)
    {
        // The number also rises if nothing changes, so that a node with other files on disk installs these again.
        var lastNumber = _participantReplies.Select(node => node.Version).Append(_currentVersion?.Number ?? 0).Max();
        ConfigVersion version = new(
            lastNumber + 1,
            digest,
            previousDigest ?? _currentVersion?.PreviousDigest,
            changesCluster
        );
        await version.CommitAsync(_currentVersion).ConfigureAwait(false);
        return _currentVersion = version;
    }

    private Task<string?> InstallAsync(ConfigVersion version) =>
        RunOnNodesAsync(
            CreateRequest(SyncAction.Install) with
            {
                Version = version.Number,
            },
            ParticipantNames,
            s_stepTimeout,
            default
        );

    /// <summary>Returns all nodes to the replaced set, and describes the result.</summary>
    private async Task<string> RevertAsync(ConfigSet failedSet, ConfigSet? oldSet, bool isClusterPending)
    {
        if (oldSet is null)
            return "see 'dcp cluster status'";
        var request = CreateRequest(SyncAction.Check) with { Set = oldSet, Force = true };
        await _channel!.SendAsync(request, default).ConfigureAwait(false);
        var version = await CommitAsync(oldSet.Digest, failedSet.Digest, isClusterPending).ConfigureAwait(false);
        return await InstallAsync(version).ConfigureAwait(false) is { } failure
            ? $"returning to the previous files failed too: {failure}\nsee 'dcp cluster status'"
            : "all nodes have their previous files again; 'dcp cluster rollback' retries the new ones";
    }

    private async Task UpdateClusterAsync(ClusterSectionChange sectionChange, ConfigVersion version)
    {
        foreach (var line in await sectionChange.UpdatePacemakerAsync().ConfigureAwait(false))
            print($"Pacemaker: {line}");
        foreach (var node in ParticipantNames)
        {
            var request = CreateRequest(SyncAction.UpdateCorosync) with { To = node };
            if (await RunOnNodesAsync(request, [node], s_corosyncTimeout, default).ConfigureAwait(false) is { } failure)
                throw new ClusterException($"{failure}\nfix this, then run 'dcp cluster push' again");
        }

        await (version with { IsClusterPending = false }).CommitAsync(version).ConfigureAwait(false);
    }

    /// <summary>Waits until the nodes report what they serve now, which may need a restart to be complete.</summary>
    private async Task PrintRemainingStepsAsync(ConfigSet set)
    {
        var digests = set.Files.ToDictionary(
            file => ConfigDirectory.Default.GetPath(file.Key),
            file => ConfigFingerprint.Digest(file.Value)
        );
        IReadOnlyList<ClusterFinding> findings = [];
        await Polling
            .UntilAsync(
                async () =>
                {
                    // In maintenance mode, no monitor runs that would update the reports.
                    var view = await ClusterControl.GetViewAsync().ConfigureAwait(false);
                    if (view.IsInMaintenance)
                        return true;
                    var isCurrent = view
                        .Nodes.Where(node => view.RunsPooler(node.Name))
                        .SelectMany(node => node.Report?.Digests ?? [])
                        .All(entry => digests.GetValueOrDefault(entry.Name, entry.Digest) == entry.Digest);
                    findings = isCurrent ? [.. ConfigDiagnosis.Analyze(view)] : [];
                    return isCurrent
                        && findings.All(finding =>
                            finding.Command.EndsWith(ConfigDiagnosis.RestartCommand, StringComparison.Ordinal)
                        );
                },
                s_statusTimeout
            )
            .ConfigureAwait(false);
        foreach (var finding in findings)
            print(finding.ToString());
    }

    /// <summary>Null if all these nodes have succeeded; otherwise a line for each that has not.</summary>
    private async Task<string?> RunOnNodesAsync(
        SyncMessage request,
        string[] nodes,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        var replies = await _channel!.RequestAsync(request, nodes, timeout, cancellation).ConfigureAwait(false);
        foreach (var reply in replies)
        {
            foreach (var note in reply.Notes ?? [])
                print($"{reply.From}: {note}");
        }

        string[] failures =
        [
            .. from node in nodes
            let reply = replies.FirstOrDefault(reply => reply.From == node)
            where reply is not { Error: null }
            select $"{node}: {reply?.Error ?? "no response"}",
        ];
        return failures.Length == 0 ? null : string.Join('\n', failures);
    }

    private static SyncMessage CreateRequest(SyncAction action) => new(Guid.NewGuid(), action);
}
