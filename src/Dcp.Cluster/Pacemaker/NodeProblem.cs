using Dcp.Server.Telemetry;

namespace Dcp.Cluster.Pacemaker;

/// <summary>A row of a node's SHOW PROBLEMS. It is only displayed, and moves no VIP: clients can cause some.</summary>
internal sealed record NodeProblem(string Severity, string Kind, string Subject, string Summary, string Remedy)
{
    private static readonly string s_critical = Server.Telemetry.Severity.Critical.ToLabel();

    /// <summary>An operator keeps the node from serving clients.</summary>
    internal bool IsPause => Is(ProblemKind.Paused) || Is(ProblemKind.Disabled);

    /// <summary>Clients of this node would not be served.</summary>
    internal bool FailsStatus => Severity == s_critical || IsPause;

    internal static NodeProblem CreateCritical(ProblemKind kind, string subject, string summary, string remedy) =>
        new(s_critical, kind.ToLabel(), subject, summary, remedy);

    internal bool Is(ProblemKind kind) => Kind == kind.ToLabel();

    internal ClusterFinding ToFinding(string node) =>
        new($"dcp on {node}: {Summary.TrimEnd('.')}", Remedy.TrimEnd('.'), ClusterFinding.Node);
}
