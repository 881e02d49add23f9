using Dcp.Server.Telemetry;

namespace Dcp.Server.Admin;

/// <summary>Lists the cluster's problems among those of this process. On the first reactor.</summary>
internal sealed class ClusterMonitor(IPoolerControl control)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(2);

    private Task _sampleTask = Task.CompletedTask;
    private long _sampledAt;

    private ProblemGroup Listed => field ??= new(control.Host.Log.Problems);

    /// <summary>Called a few times a second.</summary>
    internal void OnHeartbeat()
    {
        var reactor = control.Host.Reactors[0];
        if (
            control.Cluster is null
            || !_sampleTask.IsCompleted
            || reactor.Elapsed(_sampledAt, reactor.Now) < s_interval
        )
            return;
        _sampledAt = reactor.Now;

        // Not on the reactor, because the manager's findings come from a file.
        _sampleTask = control.Host.Log.WatchAsync(Task.Run(Sample), "cluster problems");
    }

    /// <summary>
    /// The manager knows why a node is missing, so dcp's own contacts count only without its findings.
    /// </summary>
    private void Sample() =>
        Listed.Replace(
            control.ClusterManager?.ReadProblems() is [_, ..] problems ? problems : FindLostContacts(control.Cluster!)
        );

    private static Problem[] FindLostContacts(IClusterControl cluster) =>
        cluster.HasQuorum is null
            ? [Create(Severity.Critical, "corosync", "this node has no contact to the cluster")]
            :
            [
                .. from node in cluster.Nodes
                where node.State is not ("self" or "member") || node.Detail.Length > 0
                select Create(
                    cluster.HasQuorum == true ? Severity.Warning : Severity.Critical,
                    node.Name,
                    node.Detail.Length > 0
                        ? $"node {node.Name}: {node.Detail}"
                        : $"dcp on node {node.Name} is {node.State}"
                ),
            ];

    private static Problem Create(Severity severity, string subject, string summary) =>
        new(ProblemKind.Cluster, severity, subject)
        {
            Summary = summary,
            Remedy = "Run Corosync and one dcp on each node, with the same [cluster]. See 'dcp cluster status'.",
        };
}
