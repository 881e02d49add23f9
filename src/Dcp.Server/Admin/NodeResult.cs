namespace Dcp.Server.Admin;

/// <summary>A node's answer to a command for all nodes.</summary>
internal sealed record NodeResult(string Node, bool Ok, string Text);
