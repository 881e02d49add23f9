using Dcp.Cluster.Processes;

namespace Dcp.Cluster.Distribution;

/// <summary>
/// A push's point of decision: one compare-and-swap of the version in Pacemaker. A write that times out may still
/// happen, so the outcome is read back and never assumed.
/// </summary>
internal static class VersionCommit
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(60);

    /// <exception cref="ClusterException">Another push has won, or the outcome is unknown.</exception>
    internal static async Task RunAsync(IClusterNode node, ConfigVersion? expected, ConfigVersion version)
    {
        var current = expected;
        var isInDoubt = false;
        try
        {
            if (!await Polling.UntilAsync(TryDecideAsync, s_timeout, node.Clock))
                throw new ClusterException("Pacemaker does not accept the version");
        }
        catch (ClusterException e)
        {
            throw CreateUnknownOutcome(version, e.Message);
        }

        if (version.IsSamePush(current))
            return;

        // A later push may have built on this one. A rival with the same number cannot have.
        throw isInDoubt && current?.Number > version.Number
            ? CreateUnknownOutcome(version, "Pacemaker answered late, and another push has followed")
            : new ClusterException(
                $"another push has changed the cluster meanwhile. If it has replaced your edit, {node.Store.SavedDirectory} "
                    + $"has a copy\n{ConfigPush.UnchangedMessage} by this command"
            );

        async Task<bool> TryDecideAsync()
        {
            var wasInDoubt = isInDoubt;
            isInDoubt = true;
            var isReplaced = await node.TryReplaceVersionAsync(expected, version);
            isInDoubt = wasInDoubt;
            current = isReplaced ? version : await node.ReadVersionAsync();

            // The previous push may only have finished with [cluster].
            if (current != expected && expected?.IsSamePush(current) != true)
                return true;
            expected = current;
            return false;
        }
    }

    internal static ClusterException CreateUnknownOutcome(ConfigVersion version, string reason) =>
        new(
            $"{reason}\nit is unknown whether version {version.Number} is committed. All nodes will install it, or none. "
                + "'dcp cluster status' shows which, and a repeated push does no harm"
        );
}
