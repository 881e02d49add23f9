namespace Dcp.Server.Cluster;

/// <summary>A process in the group.</summary>
/// <param name="NodeId">The number of its host in Corosync.</param>
internal readonly record struct GroupMember(int NodeId, int ProcessId)
{
    /// <summary>The id of a membership, which is equal at all its members (FNV-1a).</summary>
    internal static long ComputeViewId(IReadOnlyList<GroupMember> members)
    {
        var hash = 14695981039346656037UL;
        foreach (var member in members.OrderBy(member => (member.NodeId, member.ProcessId)))
        {
            hash = (hash ^ (uint)member.NodeId) * 1099511628211UL;
            hash = (hash ^ (uint)member.ProcessId) * 1099511628211UL;
        }

        return (long)hash;
    }
}
