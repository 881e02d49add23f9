namespace Dcp.Server.Admin;

/// <summary>A summary of <c>dcp cluster status</c>, for metrics.</summary>
/// <param name="Problems">The number of problems of each kind, including kinds without any.</param>
/// <param name="Vips">The node of each VIP; null if it runs nowhere.</param>
internal sealed record ClusterHealth(
    IReadOnlyDictionary<string, int> Problems,
    IReadOnlyDictionary<string, string?> Vips
);
