namespace Dcp.Bench.Overload;

/// <summary>A kind of clients. Each of their jobs keeps a server for <see cref="Work"/>.</summary>
internal sealed record OverloadCase(string Name)
{
    internal const int Pool = 8;

    /// <summary>Seconds. The statements sleep, so that the capacity does not depend on the machine.</summary>
    internal const double Work = 0.05;

    /// <summary>Jobs a second that the pool can answer.</summary>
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

    /// <summary>Seconds after which an attempt is given up. Each job has one of these.</summary>
    internal double[] Patience { get; private init; } = [1];

    /// <summary>The share of jobs that give up by a cancel request. The others close their connection.</summary>
    internal double Cancelling { get; private init; } = 0.5;

    /// <summary>The event loops of dcp. PgBouncer has one, and is left out of a case with more.</summary>
    internal int Reactors { get; private init; } = 1;
}
