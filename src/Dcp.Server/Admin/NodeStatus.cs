namespace Dcp.Server.Admin;

/// <summary>A node of the cluster, for SHOW NODES.</summary>
/// <param name="Id">The node's number in Corosync.</param>
/// <param name="State">The state: self, member, absent (no contact), off (certain to hold nothing), or unknown (this
/// node has no contact itself).</param>
/// <param name="ProcessId">The process id of its dcp; 0 if it is not a member.</param>
/// <param name="Detail">The problem, or empty.</param>
internal sealed record NodeStatus(string Name, int Id, string State, int ProcessId, string Version, string Detail);
