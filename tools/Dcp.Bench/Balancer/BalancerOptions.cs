namespace Dcp.Bench.Balancer;

/// <summary>Options for the benchmark of dcp against HAProxy.</summary>
internal sealed record BalancerOptions
{
    internal const string Haproxy = "haproxy";
    internal const string Dcp = "dcp";

    /// <summary>HAProxy in front of two PgBouncers.</summary>
    internal const string HaproxyStack = "haproxy + 2 pgbouncer";

    public IReadOnlyList<int> Clients { get; init; } = [];

    public int Rounds { get; init; }

    /// <summary>Duration of each run.</summary>
    public int Seconds { get; init; }

    public int Scale { get; init; }

    /// <summary>Total number of server connections across all poolers of a stack.</summary>
    public int Pool { get; init; }

    /// <summary>HAProxy's thread count; 0 uses its default of one per core.</summary>
    public int HaproxyThreads { get; init; }

    /// <summary>The parts to run, a subset of <see cref="AllParts"/>.</summary>
    public IReadOnlyList<string> Parts { get; init; } = [];

    internal const string PassthroughPart = "passthrough";
    internal const string ConnectionsPart = "connections";
    internal const string OutagePart = "outage";
    internal const string FullStackPart = "front";

    internal static readonly string[] AllParts = [PassthroughPart, ConnectionsPart, OutagePart, FullStackPart];
}
