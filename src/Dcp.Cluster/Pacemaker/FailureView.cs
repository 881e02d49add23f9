namespace Dcp.Cluster.Pacemaker;

/// <summary>An action that failed and that Pacemaker still remembers.</summary>
/// <param name="Reason">The agent's own words, or the meaning of its exit code.</param>
internal sealed record FailureView(string Resource, string Node, string Operation, string Reason);
