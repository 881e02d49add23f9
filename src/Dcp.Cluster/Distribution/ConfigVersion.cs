using System.Globalization;
using Dcp.Cluster.Pacemaker;

namespace Dcp.Cluster.Distribution;

/// <summary>
/// The version of the configuration that all nodes must have. It is one property in Pacemaker's configuration, so
/// Pacemaker orders concurrent changes, and passes the result to nodes that were away.
/// </summary>
/// <param name="PreviousDigest">The set that <c>rollback</c> returns to; null if there is none.</param>
/// <param name="IsClusterPending">Corosync and Pacemaker may not have this version's [cluster] yet.</param>
internal sealed record ConfigVersion(int Number, string Digest, string? PreviousDigest, bool IsClusterPending = false)
{
    internal const string Property = "dcp-config-version";

    private const string NoPrevious = "-";
    private const string Pending = "pending";

    /// <summary>Null if nothing was ever pushed.</summary>
    /// <exception cref="ClusterException">Pacemaker does not answer.</exception>
    internal static async Task<ConfigVersion?> ReadAsync() =>
        Parse(await ClusterProperty.ReadAsync(Property).ConfigureAwait(false));

    /// <summary>Later versions of dcp may add words.</summary>
    internal static ConfigVersion? Parse(string? text) =>
        text?.Split(' ') is [var number, var digest, var previous, .. var rest]
        && int.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var parsed)
            ? new ConfigVersion(parsed, digest, previous == NoPrevious ? null : previous, rest.Contains(Pending))
            : null;

    public override string ToString() =>
        $"{Number} {Digest} {PreviousDigest ?? NoPrevious}{(IsClusterPending ? $" {Pending}" : "")}";

    /// <exception cref="ClusterException">The cluster's version is no longer the expected one.</exception>
    internal async Task CommitAsync(ConfigVersion? expected)
    {
        if (!await ClusterProperty.TryReplaceAsync(Property, expected?.ToString(), ToString()).ConfigureAwait(false))
            throw new ClusterException("another push has changed the cluster meanwhile; see 'dcp cluster status'");
    }
}
