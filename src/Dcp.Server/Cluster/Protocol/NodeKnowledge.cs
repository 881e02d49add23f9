namespace Dcp.Server.Cluster.Protocol;

/// <summary>A member's knowledge of another node's connections.</summary>
/// <param name="IsShareUnknown">The node may hold any number of connections.</param>
/// <param name="IsOff">The node holds nothing, because it has said goodbye or was powered off.</param>
internal readonly record struct NodeKnowledge(bool IsShareUnknown, bool IsOff);
