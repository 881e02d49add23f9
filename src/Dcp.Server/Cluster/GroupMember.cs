namespace Dcp.Server.Cluster;

/// <summary>A process in the group.</summary>
/// <param name="NodeId">The number of its host in Corosync.</param>
internal readonly record struct GroupMember(int NodeId, int ProcessId);
