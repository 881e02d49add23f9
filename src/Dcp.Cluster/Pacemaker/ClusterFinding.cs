namespace Dcp.Cluster.Pacemaker;

/// <summary>A problem in one line, and the command that fixes it or shows more.</summary>
internal sealed record ClusterFinding(string Text, string Command);
