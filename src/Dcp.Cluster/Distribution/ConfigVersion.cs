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
    internal const string PropertyName = "dcp-config-version";

    private const string NoPreviousWord = "-";
    private const string PendingWord = "pending";

    /// <summary>Null if nothing was ever pushed.</summary>
    /// <exception cref="ClusterException">Pacemaker does not answer.</exception>
    internal static async Task<ConfigVersion?> ReadAsync() => Parse(await ClusterProperty.ReadAsync(PropertyName));

    /// <summary>Later versions of dcp may add words.</summary>
    internal static ConfigVersion? Parse(string? text) =>
        text?.Split(' ') is [var numberText, var digest, var previousDigest, .. var rest]
        && int.TryParse(numberText, NumberStyles.None, CultureInfo.InvariantCulture, out var parsed)
            ? new ConfigVersion(
                parsed,
                digest,
                previousDigest == NoPreviousWord ? null : previousDigest,
                rest.Contains(PendingWord)
            )
            : null;

    public override string ToString() =>
        $"{Number} {Digest} {PreviousDigest ?? NoPreviousWord}{(IsClusterPending ? $" {PendingWord}" : "")}";

    /// <summary>Both come from the same push, whether or not it has finished with [cluster].</summary>
    internal bool IsSamePush(ConfigVersion? other) => Number == other?.Number && Digest == other.Digest;
}
