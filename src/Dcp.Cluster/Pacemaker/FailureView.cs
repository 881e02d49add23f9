namespace Dcp.Cluster.Pacemaker;

/// <summary>An action that failed and that Pacemaker still remembers.</summary>
/// <param name="Reason">The agent's own words, or the meaning of its exit code.</param>
internal sealed record FailureView(string Resource, string Node, string Operation, string Reason)
{
    /// <summary>Pacemaker keeps the resource off that node until the failure expires or is cleaned up.</summary>
    internal bool ExcludesNode { get; init; }
}
