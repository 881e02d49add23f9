using Dcp.Workload;
using Dcp.Workload.Database;

namespace Dcp.Demo;

/// <summary>
/// A database that was already running; the demo uses it with one login and does not change its settings.
/// </summary>
internal sealed class ExternalDatabase(string uri) : IWorkloadDatabase
{
    public string Version => PostgresUri.Parse(uri).Destination;

    public string UserUri => uri;

    public string AdminUri => uri;

    public int? Pid => null;

    public ValueTask DisposeAsync() => ValueTask.CompletedTask;
}
