using Dcp.Wire.Authentication;

namespace Dcp.Workload.Database;

public sealed record ScratchPostgresOptions
{
    public string Database { get; init; } = "defaultdb";

    /// <summary>The unprivileged user who owns the database.</summary>
    public string User { get; init; } = "pgb";

    /// <summary>Connections available to the user. A few more are added for the administrator.</summary>
    public int MaxConnections { get; init; } = 100;

    /// <summary>
    /// Commits wait for the disk, as in production. Disable this when the database is not the system under test.
    /// </summary>
    public bool Durable { get; init; } = true;

    /// <summary>The cost of the user's password. Only clients pay it at a login.</summary>
    public int ScramIterations { get; init; } = ScramVerifier.DefaultIterations;

    public int SharedBuffersMb { get; init; } = 256;

    /// <summary>Additional PostgreSQL settings, which override the options above.</summary>
    public IReadOnlyDictionary<string, string> Settings { get; init; } = new Dictionary<string, string>();

    /// <summary>
    /// Files to create next to the data directory, by name. Settings refer to them as <c>../NAME</c>. Only the
    /// database's user can read them.
    /// </summary>
    public IReadOnlyDictionary<string, string> Files { get; init; } = new Dictionary<string, string>();

    /// <summary>Directory of <c>initdb</c> and <c>postgres</c>; null for the newest installed version.</summary>
    public string? ProgramDirectory { get; init; }
}
