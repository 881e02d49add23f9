using Dcp.Terminal;
using Dcp.Workload.Connections;
using Npgsql;

namespace Dcp.Workload.Workloads;

/// <summary>
/// A workload: its tables and data, and what its clients do. One instance serves a process; everything that belongs to
/// a run is in <see cref="IWorkloadRun"/>, everything that belongs to a client in <see cref="IWorkloadClient"/>.
/// </summary>
internal interface IWorkload
{
    /// <summary>Name on the command line and in results.</summary>
    string Name { get; }

    string Description { get; }

    /// <summary>Arguments of a run.</summary>
    IReadOnlyList<WorkloadArgument> Arguments { get; }

    /// <summary>Arguments for creating the data, mainly its size.</summary>
    IReadOnlyList<WorkloadArgument> InitArguments { get; }

    /// <summary>The table on which the size of the data is noted; null for a workload that notes none.</summary>
    string? MainTable => null;

    /// <summary>Names of the transactions, in the order of a cycle.</summary>
    IReadOnlyList<string> Operations { get; }

    /// <summary>Those of them that a run with these arguments has; the others appear in no result of it.</summary>
    IReadOnlyList<string> OperationsOf(WorkloadArguments arguments) => Operations;

    /// <summary>
    /// Creates tables and data. Does nothing if they exist in this size, and creates them again if they exist in
    /// another one; tables of the same names that do not belong to this workload are not changed.
    /// </summary>
    /// <exception cref="WorkloadInputException">Such tables are in the way.</exception>
    Task InitializeAsync(
        NpgsqlConnection connection,
        Dialect dialect,
        WorkloadArguments arguments,
        IProgress<string> progress,
        CancellationToken cancellation
    );

    /// <summary>Looks at the data before a run; called once in each worker process.</summary>
    /// <exception cref="PostgresException">A table is missing (42P01).</exception>
    Task<IWorkloadRun> OpenAsync(
        NpgsqlConnection connection,
        Dialect dialect,
        WorkloadArguments arguments,
        bool autocommit,
        CancellationToken cancellation
    );

    /// <summary>
    /// Looks after a run, or during one, whether the data is as the workload's transactions leave it.
    /// </summary>
    /// <returns>The checks with their results.</returns>
    /// <exception cref="WorkloadInputException">This workload has nothing to check.</exception>
    /// <exception cref="PostgresException">A table is missing (42P01).</exception>
    Task<IReadOnlyList<WorkloadCheck>> VerifyAsync(
        NpgsqlConnection connection,
        Dialect dialect,
        CancellationToken cancellation
    ) => throw new WorkloadInputException($"workload '{Name}' has nothing to verify");
}

/// <summary>
/// A workload with its arguments and the facts about its data, shared by all clients of a process. Thread-safe.
/// </summary>
internal interface IWorkloadRun
{
    /// <param name="number">Number of the client in the whole run, from 0, over all workers.</param>
    /// <param name="random">Belongs to this client from now on.</param>
    IWorkloadClient CreateClient(int number, Random random, TimeProvider time);
}

/// <summary>The work of one client, cycle by cycle. Used by one task at a time.</summary>
internal interface IWorkloadClient
{
    /// <summary>
    /// Waits for this client's pause, then returns its next transactions. The pause is part of the cycle.
    /// </summary>
    /// <exception cref="OperationCanceledException"><paramref name="stop"/> was asked for while it waited.</exception>
    ValueTask<IReadOnlyList<WorkloadTransaction>> NextCycleAsync(CancellationToken stop);
}

/// <summary>Something that has to be true of a workload's data, and whether it is.</summary>
/// <param name="Claim">The rule, for the user: <c>every event has exactly one status</c>.</param>
/// <param name="Checked">Rows that were looked at.</param>
/// <param name="Wrong">Rows of which it is not true.</param>
/// <param name="Examples">Keys of some of these rows, with their errors.</param>
internal sealed record WorkloadCheck(string Claim, long Checked, long Wrong, IReadOnlyList<string> Examples);
