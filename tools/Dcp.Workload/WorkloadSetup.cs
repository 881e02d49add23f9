using Dcp.Terminal;
using Dcp.Workload.Connections;
using Dcp.Workload.Workloads;

namespace Dcp.Workload;

/// <summary>Makes a workload's tables and data in a database.</summary>
internal sealed class WorkloadSetup(TimeProvider time)
{
    private const string Name = "dcp workload init";

    /// <summary>Creates the data again, in the same size.</summary>
    /// <param name="runArguments">Those of the run, of which the data may need some.</param>
    /// <exception cref="WorkloadInputException">There is none of this workload.</exception>
    /// <exception cref="WorkloadFailedException">The database cannot be reached, or refused something.</exception>
    public async Task RunAgainAsync(
        string workloadName,
        string uri,
        IReadOnlyDictionary<string, string> runArguments,
        CancellationToken cancellation
    )
    {
        var workload = WorkloadRegistry.Find(workloadName);
        IReadOnlyDictionary<string, string> arguments = runArguments
            .Where(given => workload.InitArguments.Any(known => known.Name == given.Key))
            .ToDictionary();
        if (workload.MainTable is string table)
        {
            var data = await ConnectionFactory.VisitAsync(
                PostgresUri.Parse(uri),
                Name,
                null,
                (connection, _) => LoadedData.ReadAsync(connection, table, cancellation),
                cancellation
            );
            arguments = data?.InitArguments
                ?? throw new WorkloadInputException(
                    $"there is no data to make again{WorkloadRegistry.HintForMissingTable(workloadName)}"
                );
        }

        await RunAsync(workloadName, uri, arguments, Silent, cancellation);
    }

    /// <param name="arguments">Of the workload's <see cref="IWorkload.InitArguments"/>, those that differ from the
    /// default.</param>
    /// <param name="progress">Gets a message for each step.</param>
    /// <returns>Duration of the initialization.</returns>
    /// <exception cref="WorkloadInputException">The workload, URI or an argument is wrong, or other tables are in the
    /// way.</exception>
    /// <exception cref="WorkloadFailedException">The database cannot be reached, or refused something.</exception>
    public async Task<TimeSpan> RunAsync(
        string workloadName,
        string uri,
        IReadOnlyDictionary<string, string> arguments,
        IProgress<string> progress,
        CancellationToken cancellation
    )
    {
        var workload = WorkloadRegistry.Find(workloadName);
        var checkedArguments = WorkloadArguments.Check(workload.InitArguments, arguments);
        var target = PostgresUri.Parse(uri);
        if (target.Ignored.Count > 0)
            progress.Report($"ignored of the URI: {string.Join(", ", target.Ignored)}");
        var began = time.GetTimestamp();
        await ConnectionFactory.VisitAsync(
            target,
            Name,
            null,
            (connection, server) =>
                workload.InitializeAsync(connection, server.Dialect, checkedArguments, progress, cancellation),
            cancellation
        );
        return time.GetElapsedTime(began);
    }

    private static IProgress<string> Silent { get; } = new Progress<string>();
}
