using Dcp.Terminal;
using Dcp.Workload.Connections;
using Dcp.Workload.Workloads;

namespace Dcp.Workload;

/// <summary>Checks a workload's data in a database.</summary>
internal static class WorkloadVerification
{
    /// <exception cref="WorkloadInputException">The workload or URI is wrong, or there is nothing to check.</exception>
    /// <exception cref="WorkloadFailedException">The database cannot be reached, or refused something.</exception>
    public static Task<IReadOnlyList<WorkloadCheck>> RunAsync(
        string workloadName,
        string uri,
        CancellationToken cancellation
    )
    {
        var workload = WorkloadRegistry.Find(workloadName);
        return ConnectionFactory.VisitAsync(
            PostgresUri.Parse(uri),
            "dcp workload verify",
            workloadName,
            (connection, server) => workload.VerifyAsync(connection, server.Dialect, cancellation),
            cancellation
        );
    }
}
