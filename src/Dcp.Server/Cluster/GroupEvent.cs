namespace Dcp.Server.Cluster;

/// <summary>An event from Corosync, in its order.</summary>
internal closed record GroupEvent
{
    /// <summary>The new list of members.</summary>
    internal sealed record MembershipChange(IReadOnlyList<GroupMember> Members) : GroupEvent;

    internal sealed record Message(GroupMember From, byte[] Bytes) : GroupEvent;

    internal sealed record Quorum(bool IsQuorate) : GroupEvent;
}
