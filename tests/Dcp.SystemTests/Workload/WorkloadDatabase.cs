using Dcp.SystemTests.Support;
using Dcp.Workload;

namespace Dcp.SystemTests.Workload;

/// <summary>Makes a workload's tables.</summary>
internal static class WorkloadDatabase
{
    /// <returns>The progress messages.</returns>
    public static async Task<IReadOnlyList<string>> InitAsync(
        string workload,
        string uri,
        params (string Name, string Value)[] arguments
    )
    {
        ProgressLines progress = new();
        await new WorkloadSetup(TimeProvider.System).RunAsync(
            workload,
            uri,
            arguments.ToDictionary(a => a.Name, a => a.Value),
            progress,
            TestContext.Current.CancellationToken
        );
        return progress.Lines;
    }

    /// <summary>Creates a new database with a workload's tables.</summary>
    /// <returns>The database's name and URI.</returns>
    public static async Task<(string Database, string Uri)> CreateAsync(
        PostgresFixture postgres,
        string workload,
        params (string Name, string Value)[] arguments
    )
    {
        var database = await postgres.CreateDatabaseAsync();
        var uri = FlightsFixture.GetUri(postgres.Port, database);
        await InitAsync(workload, uri, arguments);
        return (database, uri);
    }

    private sealed class ProgressLines : IProgress<string>
    {
        public List<string> Lines { get; } = [];

        public void Report(string value) => Lines.Add(value);
    }
}
