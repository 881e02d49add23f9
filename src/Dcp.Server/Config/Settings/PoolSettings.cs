using System.Runtime.CompilerServices;
using Dcp.Server.Config.Schema;

namespace Dcp.Server.Config;

public sealed partial record PoolerSettings
{
    /// <summary>The value <c>auto</c> of a number.</summary>
    public const int Auto = -1;

    /// <summary>Only selects defaults. Code that acts differently reads the setting concerned, never this.</summary>
    public DefaultsChoice DefaultsChoice { get; init; }

    /// <summary>The settings that no longer follow <see cref="DefaultsChoice"/>, because they were given.</summary>
    internal NameList ExplicitNames { get; init; } = NameList.Empty;

    public PoolMode PoolMode { get; init; }
    public int MaxClientConn { get; init; }

    /// <summary>0 for unlimited, <see cref="Auto"/> for an automatic size.</summary>
    public int DefaultPoolSize { get; init; }

    public int AutoPoolSizeMin { get; init; }
    public int AutoPoolSizeMax { get; init; }
    public int MinPoolSize { get; init; }
    public int ReservePoolSize { get; init; }
    public TimeSpan ReservePoolTimeout { get; init; }
    public int MaxAbandonedConnections { get; init; }
    public bool LoadShedding { get; init; }
    public bool PipelinesReads { get; init; }
    public bool CancelsWaiting { get; init; }
    public bool EvictsForDropDatabase { get; init; }
    public bool AcceptsAnyStartupParameter { get; init; }
    public int MaxDbConnections { get; init; }
    public int MaxHostConnections { get; init; }
    public int HostGuaranteedPercent { get; init; }
    public int ServerConnectRate { get; init; }
    public int MaxDbClientConnections { get; init; }
    public LimitScope LimitScope { get; init; }
    public int ClusterGuaranteedPercent { get; init; }
    public int MaxUserConnections { get; init; }
    public int MaxUserClientConnections { get; init; }
    public bool ServerRoundRobin { get; init; }
    public NameList TrackExtraParameters { get; init; } = NameList.Empty;
    public NameList IgnoreStartupParameters { get; init; } = NameList.Empty;
    public bool DisablePqExec { get; init; }
    public bool ApplicationNameAddHost { get; init; }
    public int MaxPreparedStatements { get; init; }
    public SessionStateMode SessionStateMode { get; init; } = SessionStateMode.Follow;

    public SequenceTracking TrackSequences { get; init; }

    public bool PinnedOverflow { get; init; }

    public bool ServerCleanAlways { get; init; }

    public TimeSpan ServerAuditDelay { get; init; }
    public int MaxSerializationRetries { get; init; }
    public int ScramIterations { get; init; }
    public string LoginNotifyMessage { get; init; } = "";
    public TimeSpan QueryWaitNotify { get; init; }

    /// <summary>Limit of a pool's servers; 0 for unlimited. For an automatic size, its upper bound.</summary>
    public int PoolSize => DefaultPoolSize == Auto ? AutoPoolSizeMax : DefaultPoolSize;

    /// <summary>
    /// The bounds of an automatic size; null if it is fixed. Only for shared servers, because in session
    /// pooling a client keeps its server whatever the size.
    /// </summary>
    public SizeBounds? AutoSizeBounds =>
        DefaultPoolSize == Auto && PoolMode != PoolMode.Session
            ? new SizeBounds(Math.Min(Math.Max(MinPoolSize, AutoPoolSizeMin), AutoPoolSizeMax), AutoPoolSizeMax)
            : null;

    /// <summary>
    /// Clients keep only the parameters that PgBouncer tracks. dcp then restores them as PgBouncer does: with SET, in a
    /// round trip of their own, which needs no BEGIN and COMMIT.
    /// </summary>
    public bool RestoresLikePgBouncer => SessionStateMode == SessionStateMode.Ignore && !AcceptsAnyStartupParameter;

    /// <summary>A feature is on that needs the catalog for a client's first statement.</summary>
    public bool UsesCatalog => !RestoresLikePgBouncer || RetriesUnstarted || HasRetries;

    /// <summary>Number of servers that a pool keeps open: never more than its size.</summary>
    public int MinServers => PoolSize > 0 ? Math.Min(MinPoolSize, PoolSize) : MinPoolSize;

    /// <summary>
    /// Number of further servers for clients that wait too long. Nodes that share their limits have none.
    /// </summary>
    public int ReserveServers
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => ReservePoolTimeout > TimeSpan.Zero && LimitScope == LimitScope.Node ? ReservePoolSize : 0;
    }
}

/// <summary>The set of defaults for the settings that are not given explicitly.</summary>
public enum DefaultsChoice
{
    Dcp,

    /// <summary>The values with which dcp behaves as PgBouncer does.</summary>
    PgBouncer,
}

/// <summary>
/// The point at which a server returns to the pool: when its client disconnects, or after each transaction or
/// statement.
/// </summary>
public enum PoolMode
{
    Session,
    Transaction,
    Statement,
}

/// <summary>The time from which a pool reads its clients' sequence values after each write.</summary>
public enum SequenceTracking
{
    /// <summary>From the pool's first call of lastval or currval.</summary>
    Auto,
    Always,

    /// <summary>Never. A call still gets its client's own value or an error.</summary>
    Off,
}

/// <summary>
/// The treatment of state that a client leaves in its session, if sessions are shared (transaction and statement
/// pooling).
/// </summary>
public enum SessionStateMode
{
    /// <summary>
    /// The state is restored on the client's next server. If that is impossible, the client keeps its server.
    /// </summary>
    Follow,

    /// <summary>The client keeps its server.</summary>
    Pin,

    /// <summary>Statements that would leave state are refused.</summary>
    Refuse,

    /// <summary>The state stays on the server, and the next client gets it.</summary>
    Ignore,
}

/// <summary>The connections that a limit counts.</summary>
public enum LimitScope
{
    /// <summary>Those of this process.</summary>
    Node,

    /// <summary>Those of all nodes of the cluster together.</summary>
    Cluster,
}

/// <summary>Settings for pooling and the protocol.</summary>
internal static class PoolSettings
{
    public static IEnumerable<Setting> All { get; } =
    [
        new TypedSetting<DefaultsChoice>(
            "defaults = dcp",
            ValueKinds.Defaults,
            s => s.DefaultsChoice,
            SettingsTable.ChooseDefaults,
            "`pgbouncer` selects the defaults with which dcp behaves as PgBouncer does. Explicit settings still apply. "
                + "See docs/replacing-pgbouncer.md."
        ).PerDatabase(),
        new TypedSetting<PoolMode>(
            "pool_mode = session",
            ValueKinds.PoolMode,
            s => s.PoolMode,
            (s, v) => s with { PoolMode = v },
            "When a server connection returns to the pool: when the client disconnects, after each transaction, or "
                + "after each statement."
        ).PerDatabaseAndUser(),
        new CountSetting(
            "max_client_conn = 100",
            s => s.MaxClientConn,
            (s, v) => s with { MaxClientConn = v },
            "Maximum number of client connections. 0 rejects all applications."
        ),
        new TypedSetting<int>(
            "default_pool_size = 20",
            ValueKinds.PoolSize,
            s => s.DefaultPoolSize,
            (s, v) => s with { DefaultPoolSize = v },
            "Maximum server connections per pool. 0 means unlimited; `auto` adjusts the size automatically. See "
                + "docs/capacity.md#pool-sizing."
        ).PerDatabaseAndUser("pool_size"),
        new TypedSetting<int>(
            "auto_pool_size_min = 2",
            ValueKinds.AutoSizeBound,
            s => s.AutoPoolSizeMin,
            (s, v) => s with { AutoPoolSizeMin = v },
            "Minimum automatic pool size."
        ).PerDatabase(zeroIsUnset: true),
        new TypedSetting<int>(
            "auto_pool_size_max = 100",
            ValueKinds.AutoSizeBound,
            s => s.AutoPoolSizeMax,
            (s, v) => s with { AutoPoolSizeMax = v },
            "Maximum automatic pool size."
        ).PerDatabase(zeroIsUnset: true),
        new CountSetting(
            "min_pool_size = 0",
            s => s.MinPoolSize,
            (s, v) => s with { MinPoolSize = v },
            "Minimum server connections in a pool that has a client or a forced user."
        ).PerDatabase(),
        new CountSetting(
            "reserve_pool_size = 0",
            s => s.ReservePoolSize,
            (s, v) => s with { ReservePoolSize = v },
            "Extra server connections allowed after reserve_pool_timeout; 0 allows none."
        ).PerDatabaseAndUser(alias: "reserve_pool"),
        new TimeSetting(
            "reserve_pool_timeout = 5",
            s => s.ReservePoolTimeout,
            (s, v) => s with { ReservePoolTimeout = v },
            "How long a client waits before the reserve pool is used; 0 disables it."
        ),
        new CountSetting(
            "max_abandoned_connections = 64",
            s => s.MaxAbandonedConnections,
            (s, v) => s with { MaxAbandonedConnections = v },
            "Extra server connections per pool, outside all other limits, that may finish the statements of "
                + "disconnected clients; 0 allows none. See docs/overload.md."
        ).PerDatabase(),
        new SwitchSetting(
            "load_shedding = 1",
            s => s.LoadShedding,
            (s, v) => s with { LoadShedding = v },
            "Reorders the queue while it makes clients time out, and answers waiting connection tests; 0 always serves "
                + "requests in arrival order. See docs/overload.md."
        )
            .PerDatabase()
            .PgBouncerDefault("0"),
        new SwitchSetting(
            "pipeline_reads = 1",
            s => s.PipelinesReads,
            (s, v) => s with { PipelinesReads = v },
            "In a full pool, sends several waiting reads to a server connection in one packet; 0 sends each alone. See "
                + "docs/pipelined-reads.md."
        )
            .PerDatabase()
            .PgBouncerDefault("0"),
        new SwitchSetting(
            "cancel_waiting = 1",
            s => s.CancelsWaiting,
            (s, v) => s with { CancelsWaiting = v },
            "A cancel request fails a request that waits for a server connection; 0 ignores it."
        )
            .PerDatabase()
            .PgBouncerDefault("0"),
        new SwitchSetting(
            "evict_for_drop_database = 1",
            s => s.EvictsForDropDatabase,
            (s, v) => s with { EvictsForDropDatabase = v },
            "Closes idle server connections that block dropping, renaming or copying their database."
        )
            .PerDatabase()
            .PgBouncerDefault("0"),
        new CountSetting(
            "max_db_connections = 0",
            s => s.MaxDbConnections,
            (s, v) => s with { MaxDbConnections = v },
            "Maximum server connections per database, across all users."
        ).PerDatabase(zeroIsUnset: true),
        new CountSetting(
            "max_host_connections = 0",
            s => s.MaxHostConnections,
            (s, v) => s with { MaxHostConnections = v },
            "Maximum server connections per database host, across all databases and users. If entries disagree, the "
                + "lowest limit applies. Each pool can exceed it by max_abandoned_connections. "
                + "See docs/connection-limits.md."
        ).PerDatabase(zeroIsUnset: true),
        new TypedSetting<int>(
            "host_guaranteed = 50",
            new IntegerKind(0, 100),
            s => s.HostGuaranteedPercent,
            (s, v) => s with { HostGuaranteedPercent = v },
            "Percentage of an equal share of max_host_connections guaranteed to each configured database. The rest is "
                + "allocated on demand."
        ),
        new CountSetting(
            "server_connect_rate = 0",
            s => s.ServerConnectRate,
            (s, v) => s with { ServerConnectRate = v },
            "Maximum new server connections per second, per database."
        ).PerDatabase(zeroIsUnset: true),
        new TypedSetting<LimitScope>(
            "limit_scope = node",
            ValueKinds.LimitScope,
            s => s.LimitScope,
            (s, v) => s with { LimitScope = v },
            "Whether pool sizes, max_db_connections and max_host_connections apply per node or cluster-wide."
        ).PerDatabase("scope"),
        new TypedSetting<int>(
            "cluster_guaranteed = 50",
            new IntegerKind(1, 100),
            s => s.ClusterGuaranteedPercent,
            (s, v) => s with { ClusterGuaranteedPercent = v },
            "Percentage of an equal share of a cluster-wide limit guaranteed to each node. The rest is allocated on "
                + "demand."
        ),
        new CountSetting(
            "max_db_client_connections = 0",
            s => s.MaxDbClientConnections,
            (s, v) => s with { MaxDbClientConnections = v },
            "Maximum client connections per database."
        ).PerDatabase(zeroIsUnset: true),
        new CountSetting(
            "max_user_connections = 0",
            s => s.MaxUserConnections,
            (s, v) => s with { MaxUserConnections = v },
            "Maximum server connections per user, across all databases."
        ).PerUser(zeroIsUnset: true),
        new CountSetting(
            "max_user_client_connections = 0",
            s => s.MaxUserClientConnections,
            (s, v) => s with { MaxUserClientConnections = v },
            "Maximum client connections per user."
        ).PerUser(zeroIsUnset: true),
        new SwitchSetting(
            "server_round_robin = 0",
            s => s.ServerRoundRobin,
            (s, v) => s with { ServerRoundRobin = v },
            "Reuses idle server connections in FIFO instead of LIFO order."
        ),
        new SwitchSetting(
            "any_startup_parameter = 1",
            s => s.AcceptsAnyStartupParameter,
            (s, v) => s with { AcceptsAnyStartupParameter = v },
            "Accepts any startup parameter that the database does; 0 accepts only those that PgBouncer does."
        )
            .PerDatabase()
            .PgBouncerDefault("0"),
        new TypedSetting<NameList>(
            "track_extra_parameters = IntervalStyle",
            ValueKinds.Names,
            s => s.TrackExtraParameters,
            (s, v) => s with { TrackExtraParameters = v },
            "Additional startup parameters to accept when dcp rejects unknown ones."
        ).RequireRestart(),
        new TypedSetting<NameList>(
            "ignore_startup_parameters =",
            ValueKinds.Names,
            s => s.IgnoreStartupParameters,
            (s, v) => s with { IgnoreStartupParameters = v },
            "Startup parameters to ignore. If set, dcp rejects other unknown ones, as PgBouncer does."
        ),
        new SwitchSetting(
            "disable_pqexec = 0",
            s => s.DisablePqExec,
            (s, v) => s with { DisablePqExec = v },
            "Disables the simple query protocol."
        ).RequireRestart(),
        new SwitchSetting(
            "application_name_add_host = 0",
            s => s.ApplicationNameAddHost,
            (s, v) => s with { ApplicationNameAddHost = v },
            "Appends the client's address to application_name."
        ),
        new CountSetting(
            "max_prepared_statements = 200",
            s => s.MaxPreparedStatements,
            (s, v) => s with { MaxPreparedStatements = v },
            "Maximum prepared statements cached per server connection; 0 disables tracking of protocol-level "
                + "statements."
        ),
        new TypedSetting<SessionStateMode>(
            "transaction_state = follow",
            ValueKinds.TransactionState,
            s => s.SessionStateMode,
            (s, v) => s with { SessionStateMode = v },
            "How transaction pooling handles session state. See docs/transaction-pooling.md."
        )
            .PerDatabaseAndUser()
            .PgBouncerDefault("ignore"),
        new TypedSetting<SequenceTracking>(
            "track_sequences = auto",
            ValueKinds.TrackSequences,
            s => s.TrackSequences,
            (s, v) => s with { TrackSequences = v },
            "When dcp begins to keep each client's lastval and currval. With auto, it begins at a pool's first such "
                + "call, which may fail. Set always if the application makes these calls, as PHP's lastInsertId does. "
                + "With off, writes cost nothing extra, and a call can fail even in the transaction of its write."
        ).PerDatabaseAndUser(),
        new SwitchSetting(
            "pinned_overflow = 1",
            s => s.PinnedOverflow,
            (s, v) => s with { PinnedOverflow = v },
            "Opens server connections beyond the pool size in place of pinned ones, while half of the database's "
                + "connections are free. See docs/transaction-pooling.md."
        )
            .PerDatabase()
            .PgBouncerDefault("0"),
        new SwitchSetting(
            "server_clean_always = 0",
            s => s.ServerCleanAlways,
            (s, v) => s with { ServerCleanAlways = v },
            "Resets a server connection between any two clients, not only between different logins. See "
                + "docs/security.md."
        ).PerDatabase(),
        new TimeSetting(
            "server_audit_delay = 60",
            s => s.ServerAuditDelay,
            (s, v) => s with { ServerAuditDelay = v },
            "How often each pool audits an idle connection for session state that dcp missed; 0 audits after every "
                + "transaction."
        ).PerDatabase(),
        new TypedSetting<int>(
            "retry_serialization = 0",
            ValueKinds.Retries,
            s => s.MaxSerializationRetries,
            (s, v) => s with { MaxSerializationRetries = v },
            "Maximum retries of a single statement after a serialization failure (40001). "
                + "See docs/guarantees.md#retries."
        ).PerDatabase(),
        new TypedSetting<int>(
            "scram_iterations = 4096",
            new IntegerKind(1, int.MaxValue),
            s => s.ScramIterations,
            (s, v) => s with { ScramIterations = v },
            "Iteration count for SCRAM secrets derived from plain-text passwords."
        ),
        new TypedSetting<string?>(
            "login_notify_message =",
            ValueKinds.Text,
            s => s.LoginNotifyMessage,
            (s, v) => s with { LoginNotifyMessage = v ?? "" },
            "Notice sent to each client after login."
        ),
        new TypedSetting<TimeSpan>(
            "query_wait_notify = 5",
            ValueKinds.WholeSeconds,
            s => s.QueryWaitNotify,
            (s, v) => s with { QueryWaitNotify = v },
            "How long a client waits before being notified that it is queued; 0 disables the notice."
        ),
    ];
}
