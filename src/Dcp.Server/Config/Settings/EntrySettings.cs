using Dcp.Server.Config.Schema;

namespace Dcp.Server.Config;

public sealed partial record PoolerSettings
{
    public int MaxTransactionRetries { get; init; }

    /// <summary>The value of retry_drained; null if it is not set.</summary>
    internal bool? RetryDrainedAsWritten { get; init; }

    /// <summary>Requests that a draining CockroachDB node has not begun run on another node.</summary>
    public bool RetriesDrained => RetryDrainedAsWritten == true;

    /// <summary>Reads, BEGINs and requests that a lost server has not begun run on another one.</summary>
    public bool RetriesUnstarted => RetryDrainedAsWritten != false;

    /// <summary>
    /// True to cancel the statement of a client that disconnects. If null, it is canceled only if other clients wait
    /// and it commits nothing.
    /// </summary>
    public bool? CancelsAbandoned { get; init; }

    /// <summary>If a client's own server has to be closed, the client's whole session moves to another one.</summary>
    public bool MigratesSessions { get; init; }

    public QualityOfService QualityOfService { get; init; }

    /// <summary>Percentage of the lifetime by which each server may be closed earlier.</summary>
    public int ServerLifetimeJitter { get; init; }

    /// <summary>A request that has failed, or was not begun by a node that drains, may run again.</summary>
    public bool HasRetries => MaxSerializationRetries > 0 || MaxTransactionRetries > 0 || RetriesDrained;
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
    internal static Setting RetryDrained { get; } =
        new TypedSetting<bool?>(
            "retry_drained",
            new OptionalSwitchKind(),
            s => s.RetryDrainedAsWritten,
            (s, v) => s with { RetryDrainedAsWritten = v },
            "By default, dcp retries reads and requests that never started after a server connection is lost. 0 turns "
                + "that off on any database. 1 is valid only with flavor=cockroachdb, where it is the default. "
                + "See docs/guarantees.md#retries."
        )
            .PerDatabase()
            .PgBouncerDefault("0");

    public static IEnumerable<Setting> All { get; } =
    [
        new TypedSetting<int>(
            "retry_transactions = 0",
            ValueKinds.Retries,
            s => s.MaxTransactionRetries,
            (s, v) => s with { MaxTransactionRetries = v },
            "Maximum retries of a transaction after a serialization failure (40001) or a lost server "
                + "connection. Default: 0. See docs/guarantees.md#retries."
        ).PerDatabaseAndUser(),
        RetryDrained,
        new TypedSetting<bool?>(
            "cancel_abandoned",
            new OptionalSwitchKind(),
            s => s.CancelsAbandoned,
            (s, v) => s with { CancelsAbandoned = v },
            "1 always cancels a disconnected client's running statement, and 0 never does. If unset, dcp cancels it "
                + "when other clients are waiting and it would commit nothing. See docs/overload.md."
        )
            .PerDatabase()
            .PgBouncerDefault("0"),
        new SwitchSetting(
            "move_sessions",
            s => s.MigratesSessions,
            (s, v) => s with { MigratesSessions = v },
            "Migrates pinned sessions away from a draining or overfull node. Default: 1 with flavor=cockroachdb. See "
                + "docs/cockroachdb.md."
        ).PerDatabase(),
        new TypedSetting<QualityOfService>(
            "quality_of_service",
            ValueKinds.QualityOfService,
            s => s.QualityOfService,
            (s, v) => s with { QualityOfService = v },
            "`background` clients queue last at shared limits and under overload. CockroachDB also applies all three "
                + "values, and defaults to its own value for the user. See docs/overload.md."
        ).PerDatabaseAndUser(),
        new TypedSetting<int>(
            "server_lifetime_jitter",
            new PercentKind(),
            s => s.ServerLifetimeJitter,
            (s, v) => s with { ServerLifetimeJitter = v },
            "Maximum random reduction of server_lifetime, so that connections do not expire together. Default: 0%."
        ).PerDatabase(),
    ];
}
