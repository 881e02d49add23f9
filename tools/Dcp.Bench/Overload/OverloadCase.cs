namespace Dcp.Bench.Overload;

/// <summary>A type of client behavior. Each job occupies a server connection for <see cref="Work"/>.</summary>
internal sealed record OverloadCase(string Name)
{
    internal const int Pool = 8;

    /// <summary>In seconds. The statements sleep, so that capacity does not depend on the machine.</summary>
    internal const double Work = 0.05;

    /// <summary>Jobs per second that the pool can complete.</summary>
    internal const double Capacity = Pool / Work;

    internal static IReadOnlyList<OverloadCase> All { get; } =
    [
        new("plain"),
        new("transactions") { Statements = ["begin", "select pg_sleep(0.025)", "select pg_sleep(0.025)", "commit"] },
        new("mixed-patience") { Patience = [0.3, 1, 2] },
        new("close") { Cancelling = 0 },
        new("cancel") { Cancelling = 1 },
        new("four-loops") { Reactors = 4 },
    ];

    internal string[] Statements { get; private init; } = ["select pg_sleep(0.05)"];

    /// <summary>Client timeouts per attempt, in seconds. Each job uses one of them.</summary>
    internal double[] Patience { get; private init; } = [1];

    /// <summary>Fraction of jobs that send a cancel request on timeout. The others disconnect.</summary>
    internal double Cancelling { get; private init; } = 0.5;

    /// <summary>dcp's number of event loops. PgBouncer has only one, so it skips cases with more.</summary>
    internal int Reactors { get; private init; } = 1;
}
