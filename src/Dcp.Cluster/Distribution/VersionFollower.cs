using Dcp.Cluster.Processes;

namespace Dcp.Cluster.Distribution;

/// <summary>
/// Brings a node to the cluster's version, whatever became of the push. The version comes from Pacemaker, and its
/// digest proves the files.
/// </summary>
internal sealed class VersionFollower(string nodeName, IClusterNode node, SyncChannel channel)
{
    /// <summary>After these, a new node asks for the version itself, because no node may have served it.</summary>
    private const int ServedFetchAttempts = 3;

    private static readonly TimeSpan s_reloadInterval = TimeSpan.FromSeconds(10);

    private readonly Guid _fetchRequestId = Guid.NewGuid();
    private int _fetchCount;
    private long? _reloadedAt;

    /// <summary>The cluster's version at the last read; null if nothing was ever pushed.</summary>
    internal ConfigVersion? Version { get; private set; }

    internal bool IsBehind => Version is not null && node.Store.Installed.IsBehind(Version);

    /// <exception cref="ClusterException">Pacemaker does not answer.</exception>
    internal async Task<ConfigVersion?> ReadVersionAsync() => Version = await node.ReadVersionAsync();

    /// <summary>
    /// Takes the next step towards the version. An isolated node waits, as the others may not have it.
    /// </summary>
    internal async Task CatchUpAsync()
    {
        if (!channel.HasQuorum)
            return;
        var installed = node.Store.Installed;
        if (installed.Version > (Version?.Number ?? 0))
            await RestoreVersionAsync(installed);
        else if (Version is not { } version || !installed.IsBehind(version))
            await RetryReloadAsync(installed);
        else if (node.Store.Find(version.Digest) is { } set)
            await InstallAsync(version, set);
        else
        {
            // A new node takes what the others serve, which may have been changed by other means since the last push.
            var isNew = installed.Version == 0 && _fetchCount++ < ServedFetchAttempts;
            SyncMessage request = new(_fetchRequestId, isNew ? SyncAction.FetchServed : SyncAction.Fetch)
            {
                Digest = version.Digest,
            };
            await channel.SendAsync(request, CancellationToken.None);
        }
    }

    internal async Task OnReplyAsync(SyncMessage reply)
    {
        if (reply.Id != _fetchRequestId || reply.Set is not { } set || Version is not { } version || !IsBehind)
            return;
        var isServedSet = reply.IsSigned && reply.Digest == version.Digest && node.Store.Installed.Version == 0;
        if (set.Digest == version.Digest || isServedSet)
            await InstallAsync(version, set);
    }

    /// <summary>Installs a version that was just committed, or a later one.</summary>
    internal async Task InstallNowAsync(int versionNumber)
    {
        var hasArrived = await Polling.UntilAsync(
            async () => (await ReadVersionAsync())?.Number >= versionNumber,
            ExternalTool.DefaultTimeout,
            node.Clock
        );
        if (!hasArrived || !channel.HasQuorum)
            throw new ClusterException($"version {versionNumber} has not arrived");
        if (IsBehind)
        {
            var set = node.Store.Find(Version!.Digest)
                ?? throw new ClusterException($"the files of version {Version.Number} have not arrived");
            await InstallAsync(Version, set);
        }
        else if (node.Store.IsReloadPending)
            await ReloadAsync();
    }

    private async Task InstallAsync(ConfigVersion version, ConfigSet set)
    {
        ConfigInstaller installer = new(node.Directory, node.Store, node.Account);
        var notes = installer.Install(version, set, node.Clock.GetUtcNow());
        foreach (var line in notes.Append($"installed version {version.Number} of the configuration"))
            await node.LogAsync(line);
        await ReloadAsync();
    }

    private async Task ReloadAsync()
    {
        _reloadedAt = node.Clock.GetTimestamp();
        await node.ReloadAsync();
        node.Store.IsReloadPending = false;
    }

    private async Task RetryReloadAsync(InstalledFiles installed)
    {
        if (!node.Store.IsReloadPending || (_reloadedAt is { } at && node.Clock.GetElapsedTime(at) < s_reloadInterval))
            return;

        // An edit that was made since must not take effect by itself.
        if (installed.Files.Keys.Any(IsEdited))
            _reloadedAt = node.Clock.GetTimestamp();
        else
            await ReloadAsync();

        bool IsEdited(string path) =>
            node.Directory.GetSharedName(path) is { } name
            && ConfigSet.Hash(node.Directory.ReadFile(name) ?? []) != installed.Files[path];
    }

    /// <summary>
    /// Commits this node's version again. When nodes meet, Pacemaker keeps the configuration with the most changes,
    /// which may be that of a node that missed a push.
    /// </summary>
    private async Task RestoreVersionAsync(InstalledFiles installed)
    {
        // A join may have replaced the version's files since, to begin a new cluster.
        if (
            node.Store.Find(installed.Digest)?.HashFiles() is not { } hashes
            || hashes.Any(file => installed.Files.GetValueOrDefault(node.Directory.GetPath(file.Key)) != file.Value)
        )
            return;

        // Until this node has joined, its copy of Pacemaker's configuration is only the one from its disk.
        var view = await node.GetViewAsync();
        if (
            view.Coordinator is null
            || !view.Nodes.Any(other => other.Name == nodeName && other is { IsOnline: true, IsStarting: false })
        )
            return;

        // The change of [cluster] was lost with the version.
        ConfigVersion version = new(
            installed.Version,
            installed.Digest,
            installed.PreviousDigest,
            IsClusterPending: true
        );
        if (await node.TryReplaceVersionAsync(Version, version))
            await node.LogAsync($"restored version {version.Number}, which Pacemaker had lost");
    }
}
