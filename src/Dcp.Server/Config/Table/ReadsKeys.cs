namespace Dcp.Server.Config.Table;

/// <summary>The keys for standbys in an entry of [databases].</summary>
internal static class ReadsKeys
{
    private static readonly ChoiceKind<ReadsMode> s_mode = new(
        ("off", ReadsMode.Off),
        ("declared", ReadsMode.Declared),
        ("statement", ReadsMode.Statement)
    );

    public static IReadOnlyList<Key<DatabaseConfig>> All { get; } =
    [
        Key(
            "reads",
            s_mode,
            (r, v) => r with { Mode = v, IsSwitchedOff = v == ReadsMode.Off },
            "Sends reads to standbys and everything else to the primary, and lets each client see what it has written: "
                + "`declared` takes transactions and sessions that are declared read-only, `statement` also single "
                + "statements that only read (off). See docs/reads.md."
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
            "A standby that is further behind the primary gets no clients (1s with `reads`, otherwise not limited). "
                + "dcp logs in as check_user, or user, to ask the hosts; a bare number is in milliseconds."
        ),
        Key(
            "lag_inter",
            Kinds.CheckTime,
            (r, v) => r with { LagInter = v },
            "Time between two looks at how far the standbys are behind (100ms)."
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
            SessionAttrs =
                reads.Mode != ReadsMode.Off
                && database is { SessionAttrs: SessionAttrs.Any, Flavor: not Flavor.CockroachDb }
                    ? SessionAttrs.ReadWrite
                    : database.SessionAttrs,
        };
}
