using System.Data;
using Dcp.Workload.Connections;

namespace Dcp.Workload.Workloads;

/// <summary>One step of a cycle, timed under its name.</summary>
/// <param name="RunAsync">
/// Does the work on a connection, and must be safe to retry from the start. Null if this cycle skips the step, which is
/// counted separately.
/// </param>
/// <param name="IsExplicit">The runner wraps the step in an explicit transaction, even in autocommit mode.</param>
/// <param name="MaxRetries">Maximum number of retries; null for the runner's default.</param>
/// <param name="Isolation">
/// The isolation level of the explicit transaction. If unspecified, Npgsql requests READ COMMITTED.
/// </param>
/// <param name="SkipsAfterFailure">Skips the step if an earlier one failed.</param>
/// <param name="GetLocation">Returns the file and line of a script's current command.</param>
internal readonly record struct WorkloadTransaction(
    string Name,
    Func<WorkloadConnection, CancellationToken, Task>? RunAsync,
    bool IsExplicit = false,
    int? MaxRetries = null,
    IsolationLevel Isolation = IsolationLevel.Unspecified,
    bool SkipsAfterFailure = false,
    Func<string>? GetLocation = null
)
{
    /// <summary>The isolation level that a plain BEGIN gets on this kind of database.</summary>
    public static IsolationLevel DefaultIsolation(Dialect dialect) =>
        dialect == Dialect.CockroachDb ? IsolationLevel.Serializable : IsolationLevel.Unspecified;
}
