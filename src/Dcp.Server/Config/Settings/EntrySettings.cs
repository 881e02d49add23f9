using Dcp.Server.Config.Table;

namespace Dcp.Server.Config;

public sealed partial record PoolerSettings
{
    public int RetryTransactions { get; init; }

    /// <summary>Requests that a draining CockroachDB node has not begun run on another node.</summary>
    public bool RunsDrained { get; init; }

    /// <summary>Requests that a server has not begun, because it had ended while idle, run on another one.</summary>
    public bool RunsUnbegun { get; init; } = true;

    /// <summary>If a client's own server has to be closed, the client's whole session moves to another one.</summary>
    public bool MovesSessions { get; init; }

    public QualityOfService QualityOfService { get; init; }

    /// <summary>Percentage of the lifetime by which each server may be closed earlier.</summary>
    public int ServerLifetimeJitter { get; init; }

    /// <summary>A request that has failed, or was not begun by a node that drains, may run again.</summary>
    public bool RunsAgain => RetrySerialization > 0 || RetryTransactions > 0 || RunsDrained;
}

/// <summary>The priority of queries in dcp's queues, and on overloaded CockroachDB nodes.</summary>
public enum QualityOfService
{
    /// <summary>The database's own setting for the user.</summary>
    Usual,

    Background,
    Regular,
    Critical,
}

/// <summary>Settings that only entries of [databases] and [users] may have.</summary>
internal static class EntrySettings
{
    public static IEnumerable<Setting> All { get; } =
    [
        new TypedSetting<int>(
            "retry_transactions = 0",
            Kinds.Retries,
            s => s.RetryTransactions,
            (s, v) => s with { RetryTransactions = v },
            "How often a whole transaction that failed with 40001 runs again before its client gets the "
                + "error (0): see docs/retries.md."
        ).PerDatabaseAndUser(),
        new SwitchSetting(
            "retry_drained",
            s => s.RunsDrained,
            (s, v) => s with { RunsDrained = v, RunsUnbegun = v },
            "A request that a draining CockroachDB node has not begun runs on another node (1 with "
                + "flavor=cockroachdb). 0 also leaves the error to a client whose server ended while idle, on "
                + "any database: see docs/retries.md."
        ).PerDatabase(),
        new SwitchSetting(
            "move_sessions",
            s => s.MovesSessions,
            (s, v) => s with { MovesSessions = v },
            "A client that keeps its server moves to another node with its whole session when its node "
                + "drains or has too many (1 with flavor=cockroachdb): see docs/cockroachdb.md."
        ).PerDatabase(),
        new TypedSetting<QualityOfService>(
            "quality_of_service",
            Kinds.QualityOfService,
            s => s.QualityOfService,
            (s, v) => s with { QualityOfService = v },
            "`background` waits behind other clients at shared limits and during an overload: see "
                + "docs/overload.md. CockroachDB's nodes apply all three values too. Not set: they use the "
                + "cluster's value for the user."
        ).PerDatabaseAndUser(),
        new TypedSetting<int>(
            "server_lifetime_jitter",
            new PercentKind(),
            s => s.ServerLifetimeJitter,
            (s, v) => s with { ServerLifetimeJitter = v },
            "How much earlier a server may be closed, at random, so that they are not all closed at once (0%)."
        ).PerDatabase(),
    ];
}
