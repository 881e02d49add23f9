namespace Dcp.Server.Config.Table;

/// <summary>The keys for standbys in an entry of [databases].</summary>
internal static class ReadsKeys
{
    private static readonly ChoiceKind<ReadsMode> s_mode = new(
        ("off", ReadsMode.Off),
        ("declared", ReadsMode.Declared),
        ("statement", ReadsMode.Statement)
    );

    private static readonly ChoiceKind<ReadsConsistency> s_consistency = new(
        ("strong", ReadsConsistency.Strong),
        ("session", ReadsConsistency.Session)
    );

    public static IReadOnlyList<Key<DatabaseConfig>> All { get; } =
    [
        Key(
            "reads",
            s_mode,
            (r, v) => r with { Mode = v, IsSwitchedOff = v == ReadsMode.Off },
            "Sends reads to standbys and everything else to the primary: "
                + "`declared` takes transactions and sessions that are declared read-only, `statement` also single "
                + "statements that only read (off). See docs/read-write-splitting.md."
        ),
        Key(
            "reads_consistency",
            s_consistency,
            (r, v) => r with { Consistency = v },
            "`strong`: a read sees every commit that was confirmed before it arrived. `session`: it sees those of its "
                + "own connection, and may miss others for `max_lag` (strong)."
        ),
        Key(
            "reads_wait",
            Kinds.CheckTime,
            (r, v) => r with { Wait = v },
            "Time for which a read waits for a standby to catch up, before it runs on the primary (20ms)."
        ),
        Key(
            "reads_on_primary",
            new OptionalKind<int>(Kinds.Count),
            (r, v) => r with { OnPrimary = v },
            "Servers of a pool that may serve reads on the primary while no standby can be used; half of the pool if "
                + "not set, and none with 0. Further reads wait."
        ),
        Key(
            "read_functions",
            Kinds.Names,
            (r, v) => r with { ReadFunctions = v },
            "Functions that may run on a standby although they are declared volatile, for `reads=statement`."
        ),
        Key(
            "write_functions",
            Kinds.Names,
            (r, v) => r with { WriteFunctions = v },
            "Functions that must run on the primary although they are not declared volatile, for `reads=statement`."
        ),
        Key(
            "max_lag",
            new OptionalKind<TimeSpan>(Kinds.CheckTime),
            (r, v) => r with { MaxLag = v },
            "A standby whose lag is higher or unknown gets no clients (1s with `reads`, otherwise not limited). "
                + "dcp logs in as check_user, or user, to ask the hosts; a bare number is in milliseconds."
        ),
        Key(
            "lag_inter",
            Kinds.CheckTime,
            (r, v) => r with { LagInter = v },
            "Interval at which dcp polls the WAL position of each host (100ms)."
        ),
    ];

    private static EntryKey<DatabaseConfig, T> Key<T>(
        string name,
        ValueKind<T> kind,
        Func<ReadsConfig, T, ReadsConfig> set,
        string meaning
    ) => new(name, kind, (database, value) => With(database, set(database.Reads, value)), meaning);

    /// <summary>
    /// If reads go to standbys, all other requests need the primary. With CockroachDB, all nodes can write.
    /// </summary>
    private static DatabaseConfig With(DatabaseConfig database, ReadsConfig reads) =>
        database with
        {
            Reads = reads,
            GivenSessionAttrs =
                reads.Mode != ReadsMode.Off
                && database is { SessionAttrs: SessionAttrs.Any, Flavor: not Flavor.CockroachDb }
                    ? SessionAttrs.ReadWrite
                    : database.GivenSessionAttrs,
        };
}
