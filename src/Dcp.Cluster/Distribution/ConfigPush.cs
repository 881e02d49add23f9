using Dcp.Cluster.Agents;
using Dcp.Cluster.Config;
using Dcp.Server.Config;
using Dcp.Server.Config.Schema;

namespace Dcp.Cluster.Distribution;

/// <summary>
/// Gives all nodes one set of files. Every node tries the set first, which changes nothing. <see cref="VersionCommit"/>
/// is the only point of decision. After it, nothing is undone, and the nodes install the set even if this process ends.
/// </summary>
/// <param name="print">Receives the progress, line by line.</param>
internal sealed class ConfigPush(IClusterNode node, Action<string> print, bool force, bool isDryRun)
{
    internal const string UnchangedMessage = "nothing was changed";

    private ConfigVersion? _currentVersion;

    /// <summary>Pushes this node's files.</summary>
    /// <exception cref="ClusterInputException">A node cannot use them. Nothing was changed.</exception>
    /// <exception cref="ClusterException">A step has failed. The message says whether the version is
    /// committed.</exception>
    internal Task PushAsync(CancellationToken cancellation) =>
        RunAsync(_ => Task.FromResult(ReadLocalSet()), cancellation);

    /// <summary>Pushes the files that the cluster served before the last push.</summary>
    /// <inheritdoc cref="PushAsync"/>
    internal Task RollbackAsync(CancellationToken cancellation) =>
        RunAsync(
            async session =>
                _currentVersion?.PreviousDigest is { } digest
                    ? await session.FetchAsync(digest, cancellation)
                        ?? throw new ClusterException("no node that is online has the previous version")
                    : throw new ClusterInputException(
                        "there is no previous version, because no push has changed anything"
                    ),
            cancellation
        );

    private async Task RunAsync(Func<PushSession, Task<ConfigSet>> chooseSet, CancellationToken cancellation)
    {
        using var session = await BeforeCommitAsync(() => PushSession.OpenAsync(node));
        var (version, set, needsAllNodes) = await BeforeCommitAsync(async () =>
        {
            _currentVersion = await node.ReadVersionAsync();
            await session.DescribeAsync(cancellation);
            var chosenSet = await chooseSet(session);
            return await PrepareAsync(session, chosenSet, cancellation);
        });
        if (isDryRun)
            return;

        // From here on, an interruption would only hide the result.
        cancellation.ThrowIfCancellationRequested();
        await VersionCommit.RunAsync(node, _currentVersion, version);
        await new Rollout(node, session, print).RunAsync(version, set, needsAllNodes);
    }

    private static async Task<T> BeforeCommitAsync<T>(Func<Task<T>> step)
    {
        try
        {
            return await step();
        }
        catch (ClusterInputException e)
        {
            throw new ClusterInputException($"{e.Message}\n{UnchangedMessage}", e);
        }
        catch (Exception e) when (ExpectedErrors.Includes(e))
        {
            throw new ClusterException($"{e.Message}\n{UnchangedMessage}", e);
        }
    }

    private ConfigSet ReadLocalSet()
    {
        // This comes first, because the helper may install the version at any moment.
        if (_currentVersion is not null && node.Store.Installed.IsBehind(_currentVersion) && !force)
            throw new ClusterInputException(
                $"this node does not have version {_currentVersion.Number} yet; push from another node, or use --force"
            );
        var directory = node.Directory;
        var file = PoolerFile.ReadForTrial(directory.MainFile);
        if ((file.LoadError ?? file.Fault) is { } problem)
            throw new ClusterInputException(problem);
        var set = directory.ReadSharedFiles(file.Config!);
        if (directory.ListShared(file.Config!).Except(set.Files.Keys).FirstOrDefault() is { } oversizedFile)
            throw new ClusterInputException(
                $"{oversizedFile} exceeds the limit of {ConfigSet.MaxSize >> 20} MB for all files; move it out of "
                    + $"{directory.Root}, and copy it to the nodes yourself"
            );
        if (!set.Files.ContainsKey(ConfigSet.MainFile))
            throw new ClusterInputException($"{directory.MainFile} is a symbolic link, so the nodes do not share it");

        // Each node's trial finds the files that its account cannot read.
        foreach (var warning in DeploymentChecks.Run(file.Config!, node.Clock.GetUtcNow()))
            print(warning.ToString());

        // The operator may not know that another push has replaced the edit that this one was meant for.
        var installed = node.Store.Installed;
        foreach (var line in installed.SavedCopies ?? [])
            print($"version {installed.Version} has replaced an edit on this node, and {line}");
        foreach (var path in directory.ListLocal(file.Config!))
            print($"{path} is not copied, because it is a symbolic link or outside {directory.Root}");
        foreach (var path in ConfigFiles.Named(file.Config!, FileRole.Credential).Distinct())
            print($"{path} is not copied, because each node renews its own");
        return set;
    }

    /// <summary>Shows and checks the changes, and returns the version to commit.</summary>
    private async Task<(ConfigVersion Version, ConfigSet Set, bool NeedsAllNodes)> PrepareAsync(
        PushSession session,
        ConfigSet set,
        CancellationToken cancellation
    )
    {
        var oldSet = await FindReplacedSetAsync(session, set, cancellation);
        foreach (var line in oldSet is null ? ["no file changes"] : ConfigDiff.Describe(oldSet, set))
            print(line);

        // The number also rises if nothing changes, so that a node with other files on disk installs these again.
        var lastNumber = session.Descriptions.Select(reply => reply.Version).Append(_currentVersion?.Number ?? 0).Max();
        await CheckAsync(session, set, cancellation);
        var wasPending = _currentVersion is { IsClusterPending: true };
        var isEdited = wasPending || (oldSet is not null && ConfigDiff.ChangesCluster(oldSet, set));
        var plan = await node.PlanClusterAsync(set, isEdited, session.Nodes);
        session.RemovedNodes = plan?.RemovedNodes ?? [];
        foreach (var warning in plan?.Warnings ?? [])
            print(warning);
        print($"valid on {string.Join(", ", session.Nodes)}");
        if (isDryRun)
        {
            foreach (var awayNode in session.AwayNodes)
                print($"{awayNode} is away, and has not checked the files");
        }
        else
        {
            if (oldSet is not null)
                node.Store.Add(oldSet);
            node.Store.Add(set);
        }

        var previousDigest = oldSet?.Digest ?? _currentVersion?.PreviousDigest;
        ConfigVersion version = new(lastNumber + 1, set.Digest, previousDigest, IsClusterPending: plan is not null);
        return (version, set, wasPending || plan is { ChangesCorosync: true });
    }

    /// <summary>
    /// The set that the new one replaces; null if all nodes have the new one. Prefers the last pushed version. This
    /// node's set is tried last, because dcp may have been reloaded here after the edit.
    /// </summary>
    private async Task<ConfigSet?> FindReplacedSetAsync(
        PushSession session,
        ConfigSet set,
        CancellationToken cancellation
    )
    {
        var localName = await node.GetNameAsync();
        var digests = session
            .Descriptions.Where(reply => reply.Version >= (_currentVersion?.Number ?? 0))
            .OrderBy(reply => reply.Digest != _currentVersion?.Digest)
            .ThenBy(reply => reply.From == localName)
            .Select(reply => reply.Digest)
            .Append(_currentVersion?.Digest);
        foreach (var digest in digests.OfType<string>().Distinct().Except([set.Digest]).ToList())
        {
            if (await session.FetchAsync(digest, cancellation) is { } found)
                return found;
        }

        return null;
    }

    private async Task CheckAsync(PushSession session, ConfigSet set, CancellationToken cancellation)
    {
        SyncMessage request = new(Guid.NewGuid(), SyncAction.Check)
        {
            Set = set,
            KnownHashes = node.Store.ListKnownHashes(),
            Force = force,
            IsDryRun = isDryRun,
        };
        var replies = await session.RequestAsync(request, PushSession.StepTimeout, cancellation);
        if (PushSession.DescribeErrors(replies) is { } refusals)
            throw new ClusterInputException(refusals);
        if (!await session.HasQuorumAsync())
            throw new ClusterException("this node has lost quorum; see 'dcp cluster status'");
        if (replies.Count == 0)
            throw new ClusterException("no node has checked the files; see 'journalctl -t dcp-cluster'");
    }
}
