using Dcp.Terminal;
using Dcp.Workload.Connections;
using Npgsql;

namespace Dcp.Workload.Workloads;

/// <summary>
/// A workload: its tables, its data and its clients' behavior. One instance serves a whole process. Per-run state is in
/// <see cref="IWorkloadRun"/>, and per-client state in <see cref="IWorkloadClient"/>.
/// </summary>
internal interface IWorkload
{
    /// <summary>Name on the command line and in results.</summary>
    string Name { get; }

    string Description { get; }

    /// <summary>Arguments of a run.</summary>
    IReadOnlyList<WorkloadArgument> Arguments { get; }

    /// <summary>Further arguments that a run accepts as text. They have no default.</summary>
    IEnumerable<string> OptionalArguments => [];

    /// <summary>Arguments for creating the data, mainly its size.</summary>
    IReadOnlyList<WorkloadArgument> InitArguments { get; }

    /// <summary>The table whose comment records the data size; null if the workload records none.</summary>
    string? MainTable => null;

    /// <summary>Names of the transactions, in cycle order.</summary>
    IReadOnlyList<string> Operations { get; }

    /// <summary>The operations that these arguments enable. The others do not appear in the results.</summary>
    IReadOnlyList<string> GetEnabledOperations(WorkloadArguments arguments) => Operations;

    /// <summary>
    /// Creates the tables and loads the data. Does nothing if they already exist at this size, and recreates them if
    /// the size differs. Never changes unrelated tables that have the same names.
    /// </summary>
    /// <exception cref="BadInputException">Unrelated tables have the same names.</exception>
    Task InitializeAsync(
        NpgsqlConnection connection,
        Dialect dialect,
        WorkloadArguments arguments,
        IProgress<string> progress,
        CancellationToken cancellation
    );

    /// <summary>Inspects the data before a run. Called once in each worker process.</summary>
    /// <exception cref="PostgresException">A table is missing (42P01).</exception>
    Task<IWorkloadRun> PrepareRunAsync(
        NpgsqlConnection connection,
        Dialect dialect,
        WorkloadArguments arguments,
        bool autocommit,
        CancellationToken cancellation
    );

    /// <summary>Checks that the data is consistent, during or after a run.</summary>
    /// <returns>The checks with their results.</returns>
    /// <exception cref="BadInputException">This workload has nothing to check.</exception>
    /// <exception cref="PostgresException">A table is missing (42P01).</exception>
    Task<IReadOnlyList<WorkloadCheck>> VerifyAsync(
        NpgsqlConnection connection,
        Dialect dialect,
        CancellationToken cancellation
    ) => throw new BadInputException($"workload '{Name}' has nothing to verify");
}

/// <summary>
/// A workload with its arguments and information about its data, shared by all clients of a process. Thread-safe.
/// </summary>
internal interface IWorkloadRun
{
    /// <param name="clientNumber">The client's zero-based number across all workers.</param>
    /// <param name="random">The client takes ownership of it.</param>
    IWorkloadClient CreateClient(int clientNumber, Random random, TimeProvider time);
}

/// <summary>Produces one client's cycles. Used by one task at a time.</summary>
internal interface IWorkloadClient
{
    /// <summary>
    /// Waits for the client's think time, which is part of the cycle, then returns its next transactions.
    /// </summary>
    /// <exception cref="OperationCanceledException"><paramref name="stop"/> was canceled during the wait.</exception>
    ValueTask<IReadOnlyList<WorkloadTransaction>> NextCycleAsync(CancellationToken stop);
}

/// <summary>A client that also sleeps within its transactions, as a script does with <c>\sleep</c>.</summary>
internal interface ISleepingClient : IWorkloadClient
{
    /// <summary>The timestamp at which its latest sleep ends or ended; 0 before the first. Thread-safe.</summary>
    long WakeTimestamp { get; }

    /// <summary>Lets <paramref name="cancellation"/> end its sleeps, but not its statements.</summary>
    void CancelSleepsWith(CancellationToken cancellation);
}

/// <summary>The result of checking one invariant of a workload's data.</summary>
/// <param name="Invariant">The invariant in words, such as <c>every event has exactly one status</c>.</param>
/// <param name="CheckedRows">Number of rows checked.</param>
/// <param name="ViolatingRows">Number of rows that violate it.</param>
/// <param name="Examples">Keys of some of these rows, with their errors.</param>
internal sealed record WorkloadCheck(
    string Invariant,
    long CheckedRows,
    long ViolatingRows,
    IReadOnlyList<string> Examples
);
