using Dcp.Terminal;
using Dcp.Workload.Connections;
using Dcp.Workload.Workloads;

namespace Dcp.Workload;

/// <summary>Creates a workload's tables and loads its data.</summary>
internal sealed class WorkloadSetup(TimeProvider time)
{
    private const string ApplicationName = "dcp workload init";

    /// <summary>Reloads the data at the same size.</summary>
    /// <param name="runArguments">The run's arguments, some of which may apply to the data.</param>
    /// <exception cref="BadInputException">The workload's data has not been loaded.</exception>
    /// <exception cref="ExternalFailureException">The database is unreachable or returned an error.</exception>
    public async Task ReloadAsync(
        string workloadName,
        string uri,
        IReadOnlyDictionary<string, string> runArguments,
        CancellationToken cancellation
    )
    {
        var workload = WorkloadRegistry.Find(workloadName);
        var arguments = runArguments;
        if (workload.MainTable is string table)
        {
            var data = await ConnectionFactory.WithConnectionAsync(
                PostgresUri.Parse(uri),
                ApplicationName,
                null,
                (connection, _) => LoadedDataSize.ReadAsync(connection, table, cancellation),
                cancellation
            );
            arguments = data?.InitArguments
                ?? throw new BadInputException(
                    $"there is no data to reload{WorkloadRegistry.HintForMissingTable(workloadName)}"
                );
        }

        var known = arguments.IntersectBy(workload.InitArguments.Select(a => a.Name), pair => pair.Key).ToDictionary();
        await RunAsync(workloadName, uri, known, NoProgress, cancellation);
    }

    /// <param name="arguments">The <see cref="IWorkload.InitArguments"/> that differ from their defaults.</param>
    /// <param name="progress">Receives a message for each step.</param>
    /// <returns>Duration of the initialization.</returns>
    /// <exception cref="BadInputException">
    /// The workload, URI or an argument is invalid, or unrelated tables have the same names.
    /// </exception>
    /// <exception cref="ExternalFailureException">The database is unreachable or returned an error.</exception>
    public async Task<TimeSpan> RunAsync(
        string workloadName,
        string uri,
        IReadOnlyDictionary<string, string> arguments,
        IProgress<string> progress,
        CancellationToken cancellation
    )
    {
        var workload = WorkloadRegistry.Find(workloadName);
        var checkedArguments = WorkloadArguments.Validate(workload.InitArguments, arguments);
        var targetUri = PostgresUri.Parse(uri);
        var startedAt = time.GetTimestamp();
        await ConnectionFactory.WithConnectionAsync(
            targetUri,
            ApplicationName,
            null,
            async (connection, server) =>
            {
                await workload.InitializeAsync(connection, server.Dialect, checkedArguments, progress, cancellation);
                await FollowerReadBarrier.WaitAsync(connection, server.Dialect, workload.MainTable, time, cancellation);
            },
            cancellation
        );
        return time.GetElapsedTime(startedAt);
    }

    private static IProgress<string> NoProgress { get; } = new Progress<string>();
}
