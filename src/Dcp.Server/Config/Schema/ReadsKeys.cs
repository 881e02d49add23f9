namespace Dcp.Server.Config.Schema;

/// <summary>The keys for standbys in an entry of [databases].</summary>
internal static class ReadsKeys
{
    private static readonly ChoiceKind<ReadsMode> s_modeKind = new(
        ("off", ReadsMode.Off),
        ("declared", ReadsMode.Declared),
        ("statement", ReadsMode.Statement)
    );

    private static readonly ChoiceKind<ReadsConsistency> s_consistencyKind = new(
        ("strong", ReadsConsistency.Strong),
        ("session", ReadsConsistency.Session)
    );

    public static IReadOnlyList<Key<DatabaseConfig>> All { get; } =
    [
        Key(
            "reads",
            s_modeKind,
            (r, v) => r with { Mode = v, IsExplicitlyOff = v == ReadsMode.Off },
            "Sends reads to standbys. `declared` routes transactions and sessions declared read-only; `statement` also "
                + "routes single read-only statements. Default: off. See docs/read-write-splitting.md."
        ),
        Key(
            "reads_consistency",
            s_consistencyKind,
            (r, v) => r with { Consistency = v },
            "With `strong` (default), a read sees every commit acknowledged before it arrived. With `session`, it sees "
                + "its own connection's commits, but may miss others for up to `max_lag`."
        ),
        Key(
            "reads_wait",
            ValueKinds.CheckDuration,
            (r, v) => r with { CatchUpTimeout = v },
            "How long a read waits for a standby to catch up before using the primary. Default: 20ms."
        ),
        Key(
            "reads_on_primary",
            new OptionalKind<int>(ValueKinds.Count),
            (r, v) => r with { MaxServersOnPrimary = v },
            "Maximum connections per pool that serve reads on the primary while no standby is usable; 0 allows none. "
                + "Other reads wait. Default: half the pool."
        ),
        Key(
            "read_functions",
            ValueKinds.Names,
            (r, v) => r with { ReadFunctions = v },
            "Volatile functions that may run on a standby with `reads=statement`."
        ),
        Key(
            "write_functions",
            ValueKinds.Names,
            (r, v) => r with { WriteFunctions = v },
            "Non-volatile functions that must run on the primary with `reads=statement`."
        ),
        Key(
            "max_lag",
            new OptionalKind<TimeSpan>(ValueKinds.CheckDuration),
            (r, v) => r with { MaxLag = v },
            "Standbys with higher or unknown replication lag get no clients. dcp polls the hosts as check_user or "
                + "user. Default: 1s with `reads`, otherwise unlimited."
        ),
        Key(
            "lag_inter",
            ValueKinds.CheckDuration,
            (r, v) => r with { LagInterval = v },
            "Interval for polling each host's WAL position. Default: 100ms."
        ),
    ];

    private static EntryKey<DatabaseConfig, T> Key<T>(
        string name,
        ValueKind<T> kind,
        Func<ReadsConfig, T, ReadsConfig> set,
        string description
    ) => new(name, kind, (database, value) => WithReads(database, set(database.Reads, value)), description);

    /// <summary>If reads go to standbys, all other requests need the primary.</summary>
    private static DatabaseConfig WithReads(DatabaseConfig database, ReadsConfig reads) =>
        database with
        {
            Reads = reads,
            ExplicitSessionAttrs =
                reads.Mode != ReadsMode.Off && database is { SessionAttrs: SessionAttrs.Any, Dialect.HasStandbys: true }
                    ? SessionAttrs.ReadWrite
                    : database.ExplicitSessionAttrs,
        };
}
