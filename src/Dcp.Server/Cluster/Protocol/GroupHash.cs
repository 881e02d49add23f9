namespace Dcp.Server.Cluster.Protocol;

/// <summary>A hash that is the same on all nodes and in all versions (FNV-1a).</summary>
internal static class GroupHash
{
    internal static long Compute(IEnumerable<char> text) =>
        (long)text.Aggregate(14695981039346656037UL, (hash, letter) => (hash ^ letter) * 1099511628211UL);
}
