using Dcp.Workload.Running;

namespace Dcp.Workload.Sampling;

/// <summary>Sources that are sampled each second during a run.</summary>
internal sealed record SamplingOptions
{
    /// <summary>
    /// A direct connection to the database, as a user who can see other sessions (<c>pg_monitor</c> or admin).
    /// </summary>
    public required string DatabaseUri { get; init; }

    /// <summary>The run to sample. Only the statements of its user are recorded.</summary>
    public required RunOptions Run { get; init; }

    /// <summary>The pooler's admin console; null if there is none.</summary>
    public string? ConsoleUri { get; init; }

    /// <summary>
    /// The postmaster's process ID; null to find the local process that listens on the database's port.
    /// </summary>
    public int? DatabasePid { get; init; }

    /// <summary>The pooler's process ID; null to find the local process that listens on the console's port.</summary>
    public int? PoolerPid { get; init; }

    /// <summary>Receives the process ID of the sampler's own PostgreSQL session, as its host numbers it.</summary>
    public Func<int, Task>? SessionOpened { get; init; }

    /// <summary>HTTP addresses of the CockroachDB nodes; null for port 8080 on each database host.</summary>
    public IReadOnlyList<Uri>? CockroachNodes { get; init; }
}
