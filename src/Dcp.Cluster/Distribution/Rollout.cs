namespace Dcp.Cluster.Distribution;

/// <summary>
/// The steps of a push after its commit. They only speed up and report what the helpers would do anyway, so a failure
/// undoes nothing.
/// </summary>
internal sealed class Rollout(IClusterNode node, PushSession session, Action<string> print)
{
    private static readonly TimeSpan s_corosyncTimeout = TimeSpan.FromMinutes(5);

    /// <summary>Applies [cluster] for a push that has ended before it could. The result goes to the log.</summary>
    internal static async Task FinishAsync(IClusterNode node, CancellationToken cancellation)
    {
        List<string> lines = [];
        try
        {
            using var session = await PushSession.OpenAsync(node);
            if (await node.ReadVersionAsync() is not { IsClusterPending: true } version)
                return;
            await session.DescribeAsync(cancellation);
            Rollout rollout = new(node, session, lines.Add);
            var set = await rollout.FetchAsync(version);
            await rollout.RunAsync(version, set, needsAllNodes: true);
        }
        catch (Exception e) when (ExpectedErrors.Includes(e))
        {
            lines.Add(e.Message);
        }

        foreach (var line in lines)
            await node.LogAsync($"finishing a push: {line}");
    }

    /// <param name="needsAllNodes">[cluster] stays pending until every node has updated Corosync.</param>
    /// <exception cref="ClusterException">A node has failed, or this one has lost the others.</exception>
    internal async Task RunAsync(ConfigVersion version, ConfigSet set, bool needsAllNodes)
    {
        var replies = await InstallAsync(version);
        print($"version {version.Number} is committed");

        var byVersion = replies.Where(reply => reply.Error is null).ToLookup(reply => reply.Digest == set.Digest);
        if (byVersion[true].Any())
            print(
                $"version {version.Number} is active on {string.Join(", ", byVersion[true].Select(reply => reply.From))}"
            );
        foreach (var reply in byVersion[false])
            print($"{reply.From} already has version {reply.Version} from another push");
        foreach (var awayNode in session.AwayNodes)
            print($"{awayNode} is away, and will catch up when it returns");
        try
        {
            if (PushSession.DescribeErrors(replies) is { } errors)
                throw new ClusterException(errors);
            if (byVersion[false].Any())
                return;
            if (version.IsClusterPending)
                await UpdateClusterAsync(version, set, needsAllNodes);
            foreach (var finding in await node.WaitForReportsAsync(set))
                print(finding.ToString());
        }
        catch (Exception e) when (ExpectedErrors.Includes(e))
        {
            throw new ClusterException(
                $"{e.Message}\nversion {version.Number} stays committed, and the nodes keep trying. See 'dcp cluster "
                    + "status', or undo it with 'dcp cluster rollback'",
                e
            );
        }
    }

    /// <summary>Pacemaker also accepts a change on an isolated node, so only quorum proves the commit.</summary>
    private async Task<IReadOnlyList<SyncMessage>> InstallAsync(ConfigVersion version)
    {
        try
        {
            SyncMessage request = new(Guid.NewGuid(), SyncAction.Install) { Version = version.Number };
            var replies = await RequestAsync(request, PushSession.StepTimeout);
            if (!await session.HasQuorumAsync())
                throw new ClusterException("this node has lost quorum");

            // An earlier push that applies [cluster] writes back the version that it has read. Any node that has
            // installed this one restores it.
            var isLost =
                replies.All(reply => reply.Error is not null)
                && ((await node.ReadVersionAsync())?.Number ?? 0) < version.Number;
            return isLost
                ? throw new ClusterException("another change of Pacemaker has overwritten the version")
                : replies;
        }
        catch (ClusterException e)
        {
            throw VersionCommit.CreateUnknownOutcome(version, e.Message);
        }
    }

    private async Task UpdateClusterAsync(ConfigVersion version, ConfigSet set, bool needsAllNodes)
    {
        if (!await UpdatePacemakerAsync(version, set))
            return;
        foreach (var name in session.Nodes)
        {
            SyncMessage request = new(Guid.NewGuid(), SyncAction.UpdateCorosync) { To = name };
            if (PushSession.DescribeErrors(await RequestAsync(request, s_corosyncTimeout)) is { } error)
                throw new ClusterException(error);
        }

        // Nodes that were just removed, or have not joined yet, need no update.
        var view = await node.GetViewAsync();
        var missingNodes = session.AwayNodes.Intersect(view.Members.Select(member => member.Name)).ToList();
        if (needsAllNodes && missingNodes.Count > 0)
            print($"the change of [cluster] will be completed when {string.Join(", ", missingNodes)} returns");
        else
            await node.TryReplaceVersionAsync(version, version with { IsClusterPending = false });
    }

    /// <summary>
    /// False if another push has followed. Its [cluster] is applied again, in case this one undid it.
    /// </summary>
    private async Task<bool> UpdatePacemakerAsync(ConfigVersion version, ConfigSet set)
    {
        for (var applied = version; ; )
        {
            foreach (var line in await node.UpdatePacemakerAsync(set))
                print($"Pacemaker: {line}");
            if (await node.ReadVersionAsync() is not { } latest || latest.IsSamePush(applied))
                return applied == version;
            (applied, set) = (latest, await FetchAsync(latest));
        }
    }

    private async Task<ConfigSet> FetchAsync(ConfigVersion version) =>
        await session.FetchAsync(version.Digest)
        ?? throw new ClusterException($"no node that is online has version {version.Number}");

    private async Task<IReadOnlyList<SyncMessage>> RequestAsync(SyncMessage request, TimeSpan timeout)
    {
        var replies = await session.RequestAsync(request, timeout);
        foreach (var reply in replies)
        {
            foreach (var note in reply.Notes ?? [])
                print($"{reply.From}: {note}");
        }

        return replies;
    }
}
