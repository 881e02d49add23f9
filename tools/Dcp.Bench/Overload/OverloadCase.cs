namespace Dcp.Bench.Overload;

/// <summary>A type of client behavior. Each job occupies a server connection for <see cref="JobSeconds"/>.</summary>
internal sealed record OverloadCase(string Name)
{
    internal const int PoolSize = 8;

    /// <summary>In seconds. The statements sleep, so that capacity does not depend on the machine.</summary>
    internal const double JobSeconds = 0.05;

    /// <summary>Jobs per second that the pool can complete.</summary>
    internal const double CapacityPerSecond = PoolSize / JobSeconds;

    internal static IReadOnlyList<OverloadCase> All { get; } =
    [
        new("plain"),
        new("transactions") { Statements = ["begin", "select pg_sleep(0.025)", "select pg_sleep(0.025)", "commit"] },
        new("mixed-patience") { TimeoutsSeconds = [0.3, 1, 2] },
        new("close") { CancelFraction = 0 },
        new("cancel") { CancelFraction = 1 },
        new("four-loops") { ReactorCount = 4 },
    ];

    internal string[] Statements { get; private init; } = ["select pg_sleep(0.05)"];

    /// <summary>Client timeouts per attempt, in seconds. Each job uses one of them.</summary>
    internal double[] TimeoutsSeconds { get; private init; } = [1];

    /// <summary>Fraction of jobs that send a cancel request on timeout. The others disconnect.</summary>
    internal double CancelFraction { get; private init; } = 0.5;

    /// <summary>dcp's number of event loops. PgBouncer has only one, so it skips cases with more.</summary>
    internal int ReactorCount { get; private init; } = 1;
}
