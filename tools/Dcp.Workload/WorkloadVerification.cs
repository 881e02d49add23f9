using Dcp.Terminal;
using Dcp.Workload.Connections;
using Dcp.Workload.Workloads;

namespace Dcp.Workload;

/// <summary>Checks a workload's data for consistency.</summary>
internal static class WorkloadVerification
{
    /// <exception cref="BadInputException">
    /// The workload or URI is invalid, or there is nothing to check.
    /// </exception>
    /// <exception cref="ExternalFailureException">The database is unreachable or returned an error.</exception>
    public static Task<IReadOnlyList<WorkloadCheck>> RunAsync(
        string workloadName,
        string uri,
        CancellationToken cancellation
    )
    {
        var workload = WorkloadRegistry.Find(workloadName);
        return ConnectionFactory.WithConnectionAsync(
            PostgresUri.Parse(uri),
            "dcp workload verify",
            workloadName,
            (connection, server) => workload.VerifyAsync(connection, server.Dialect, cancellation),
            cancellation
        );
    }
}
