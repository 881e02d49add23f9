using Dcp.Server.Config.Schema;

namespace Dcp.Server.Config;

public sealed partial record PoolerSettings
{
    public string ServerResetQuery { get; init; } = "";
    public bool ServerResetQueryAlways { get; init; }
    public TimeSpan ServerCheckDelay { get; init; }

    /// <summary>As written; see <see cref="EffectiveCheckQuery"/>.</summary>
    public string ServerCheckQuery { get; init; } = "";

    public bool ServerFastClose { get; init; }

    public bool ClientIdleTimeoutAlways { get; init; }
    public TimeSpan ServerLifetime { get; init; }
    public TimeSpan ServerIdleTimeout { get; init; }
    public TimeSpan ServerConnectTimeout { get; init; }

    /// <summary>Null for <c>auto</c>.</summary>
    public TimeSpan? ServerKeepAliveTimeout { get; init; }

    public TimeSpan ServerLoginRetry { get; init; }
    public bool ServerFastLogin { get; init; }
    public TimeSpan ClientLoginTimeout { get; init; }
    public TimeSpan ClientIdleTimeout { get; init; }
    public TimeSpan ClientLifetime { get; init; }
    public TimeSpan PinnedIdleTimeout { get; init; }
    public TimeSpan QueryTimeout { get; init; }
    public TimeSpan QueryWaitTimeout { get; init; }
    public TimeSpan QueueTimeout { get; init; }

    /// <summary>Null for <c>immediate</c>.</summary>
    public TimeSpan? AbandonedTimeout { get; init; }

    public TimeSpan CancelWaitTimeout { get; init; }
    public TimeSpan IdleTransactionTimeout { get; init; }
    public TimeSpan TransactionTimeout { get; init; }
    public TimeSpan SlowStatementThreshold { get; init; }
    public bool TrackStatements { get; init; }
    public TimeSpan SuspendTimeout { get; init; }
    public TimeSpan AutoDbIdleTimeout { get; init; }
    public TimeSpan PoolIdleTimeout { get; init; }
    public TimeSpan DnsMaxTtl { get; init; }
    public TimeSpan DnsNxDomainTtl { get; init; }
    public TimeSpan DnsZoneCheckPeriod { get; init; }
    public TimeSpan FileCheckPeriod { get; init; }
    public TimeSpan ShutdownNotice { get; init; }
    public TimeSpan ShutdownTimeout { get; init; }

    /// <summary>The query that checks an idle server; null for no check.</summary>
    public string? EffectiveCheckQuery =>
        ServerCheckQuery switch
        {
            "" => null,
            "<empty>" => "",
            var query => query,
        };

    /// <summary>
    /// Time limit for a connection to the database, and for the first round trip on it. An hour stands for no limit.
    /// </summary>
    public TimeSpan EffectiveConnectTimeout =>
        ServerConnectTimeout > TimeSpan.Zero ? ServerConnectTimeout : TimeSpan.FromHours(1);
}

/// <summary>Settings for reset and check queries, lifetimes, timeouts and DNS.</summary>
internal static class TimeoutSettings
{
    public static IEnumerable<Setting> All { get; } =
    [
        new TypedSetting<string?>(
            "server_reset_query = DISCARD ALL",
            ValueKinds.Query,
            s => s.ServerResetQuery,
            (s, v) => s with { ServerResetQuery = v ?? "" },
            "Query that resets a server connection when its client disconnects, in session pooling. An empty value "
                + "disables it."
        ),
        new SwitchSetting(
            "server_reset_query_always = 0",
            s => s.ServerResetQueryAlways,
            (s, v) => s with { ServerResetQueryAlways = v },
            "Runs server_reset_query in every pool mode."
        ),
        new TimeSetting(
            "server_check_delay = 30",
            s => s.ServerCheckDelay,
            (s, v) => s with { ServerCheckDelay = v },
            "Idle time after which a server connection is checked before reuse; 0 always checks."
        ),
        new TypedSetting<string?>(
            "server_check_query = <empty>",
            ValueKinds.Query,
            s => s.ServerCheckQuery,
            (s, v) => s with { ServerCheckQuery = v ?? "" },
            "Query that checks a server connection. `<empty>` sends an empty query. A blank value disables the check."
        ),
        new SwitchSetting(
            "server_fast_close = 0",
            s => s.ServerFastClose,
            (s, v) => s with { ServerFastClose = v },
            "In session pooling, disconnects a client between two calls if its server connection is obsolete or paused."
        ),
        new TimeSetting(
            "server_lifetime = 3600",
            s => s.ServerLifetime,
            (s, v) => s with { ServerLifetime = v },
            "Age at which an unused server connection is closed; 0 closes it after one use."
        ).PerDatabase(zeroIsUnset: true),
        new TimeSetting(
            "server_idle_timeout = 600",
            s => s.ServerIdleTimeout,
            (s, v) => s with { ServerIdleTimeout = v },
            "Closes server connections that are idle for longer than this."
        ),
        new TimeSetting(
            "server_connect_timeout = 15",
            s => s.ServerConnectTimeout,
            (s, v) => s with { ServerConnectTimeout = v },
            "Timeout for connecting and logging in to the database."
        ),
        new TypedSetting<TimeSpan?>(
            "server_keepalive_timeout = auto",
            new AutoDurationKind(ValueKinds.WholeSeconds),
            s => s.ServerKeepAliveTimeout,
            (s, v) => s with { ServerKeepAliveTimeout = v },
            "Time after which PostgreSQL releases the locks of a dead dcp host, and dcp gives up on a dead database "
                + "host; at least 4. `auto` is 60, or 10 for the locks of a cluster node. 0 keeps the database's own "
                + "TCP settings. See docs/timeouts.md#dead-hosts."
        )
            .PerDatabase()
            .PgBouncerDefault("0"),
        new TimeSetting(
            "server_login_retry = 15",
            s => s.ServerLoginRetry,
            (s, v) => s with { ServerLoginRetry = v },
            "Delay before retrying a rejected database login. Meanwhile, clients receive the error."
        ),
        new SwitchSetting(
            "server_fast_login = 1",
            s => s.ServerFastLogin,
            (s, v) => s with { ServerFastLogin = v },
            "Opens four server connections at a time, or up to 64 to a distant host. Retries failures after 0.2 s at "
                + "first, and reports an unreachable database early. "
                + "0 opens one at a time, and waits server_login_retry."
        )
            .PerDatabase()
            .PgBouncerDefault("0"),
        new TimeSetting(
            "client_login_timeout = 60",
            s => s.ClientLoginTimeout,
            (s, v) => s with { ClientLoginTimeout = v },
            "Timeout for client logins; 0 disables it. Also how long a database may be unreachable before new clients "
                + "are rejected."
        ),
        new TimeSetting(
            "client_idle_timeout = 0",
            s => s.ClientIdleTimeout,
            (s, v) => s with { ClientIdleTimeout = v },
            "Disconnects clients that are idle for longer than this."
        ).PerUser(zeroIsUnset: true),
        new SwitchSetting(
            "client_idle_timeout_always = 1",
            s => s.ClientIdleTimeoutAlways,
            (s, v) => s with { ClientIdleTimeoutAlways = v },
            "Applies client_idle_timeout also to clients that hold a server connection or listen for notifications."
        )
            .PerDatabase()
            .PgBouncerDefault("0"),
        new TimeSetting(
            "client_lifetime = 0",
            s => s.ClientLifetime,
            (s, v) => s with { ClientLifetime = v },
            "Age at which a client is disconnected between transactions, so that it can reconnect, possibly to another "
                + "node; 0 disables this. Some are disconnected at 80% of this age. See docs/kubernetes.md."
        ).PerDatabaseAndUser(),
        new TimeSetting(
            "query_timeout = 0",
            s => s.QueryTimeout,
            (s, v) => s with { QueryTimeout = v },
            "Timeout for a query, including its wait for a server connection."
        ).PerUser(zeroIsUnset: true),
        new TimeSetting(
            "query_wait_timeout = 120",
            s => s.QueryWaitTimeout,
            (s, v) => s with { QueryWaitTimeout = v },
            "How long a client may wait for a server connection. If the log reports that advisory lock waiters fill "
                + "the pool, enlarge the pool or give them their own database entry."
        ).PerDatabaseAndUser(),
        new TimeSetting(
            "queue_timeout = 0",
            s => s.QueueTimeout,
            (s, v) => s with { QueueTimeout = v },
            "How long a request may wait for a server connection before it fails; 0 means unlimited. The client stays "
                + "connected, unless the request begins a transaction. See docs/timeouts.md#failing-fast."
        ).PerDatabaseAndUser(),
        new TypedSetting<TimeSpan?>(
            "abandoned_timeout = 30",
            new AutoDurationKind(ValueKinds.Seconds, "immediate"),
            s => s.AbandonedTimeout,
            (s, v) => s with { AbandonedTimeout = v },
            "How long a disconnected client's statement may occupy a server connection before dcp closes it; 0 means "
                + "unlimited. `immediate` also closes it instead of rolling back. See docs/overload.md."
        )
            .PerDatabase()
            .PgBouncerDefault("immediate"),
        new TimeSetting(
            "cancel_wait_timeout = 10",
            s => s.CancelWaitTimeout,
            (s, v) => s with { CancelWaitTimeout = v },
            "Timeout for forwarding a cancel request."
        ),
        new TimeSetting(
            "idle_transaction_timeout = 0",
            s => s.IdleTransactionTimeout,
            (s, v) => s with { IdleTransactionTimeout = v },
            "How long a client may be idle in a transaction. This also releases a dead client's locks."
        ).PerUser(zeroIsUnset: true),
        new TimeSetting(
            "transaction_timeout = 0",
            s => s.TransactionTimeout,
            (s, v) => s with { TransactionTimeout = v },
            "Timeout for a transaction, including single-statement transactions."
        ).PerUser(zeroIsUnset: true),
        new TimeSetting(
            "pinned_idle_timeout = 0",
            s => s.PinnedIdleTimeout,
            (s, v) => s with { PinnedIdleTimeout = v },
            "How long a client may be idle while pinned to a server connection. This also disconnects migration tools "
                + "that hold an advisory lock while working on another connection."
        ),
        new TimeSetting(
            "log_slow_statements = 0",
            s => s.SlowStatementThreshold,
            (s, v) => s with { SlowStatementThreshold = v },
            "Logs statements that take longer than this, without their values; 0 disables it. "
                + "See docs/monitoring.md#logging."
        ),
        new SwitchSetting(
            "track_statements = 0",
            s => s.TrackStatements,
            (s, v) => s with { TrackStatements = v },
            "Tracks the most time-consuming statements of the last hour, without their values. "
                + "See docs/troubleshooting.md."
        ),
        new TimeSetting(
            "suspend_timeout = 10",
            s => s.SuspendTimeout,
            (s, v) => s with { SuspendTimeout = v },
            "How long SUSPEND waits for buffers to flush before closing connections."
        ),
        new TimeSetting(
            "autodb_idle_timeout = 3600",
            s => s.AutoDbIdleTimeout,
            (s, v) => s with { AutoDbIdleTimeout = v },
            "Idle time after which a database created from `*` is removed."
        ),
        new TimeSetting(
            "pool_idle_timeout = 0",
            s => s.PoolIdleTimeout,
            (s, v) => s with { PoolIdleTimeout = v },
            "Idle time after which an empty pool is removed. Even with 0, "
                + "a database keeps only its 16 newest empty pools."
        ),
        new TimeSetting(
            "dns_max_ttl = 15",
            s => s.DnsMaxTtl,
            (s, v) => s with { DnsMaxTtl = v },
            "How long DNS results are cached."
        ),
        new TimeSetting(
            "dns_nxdomain_ttl = 15",
            s => s.DnsNxDomainTtl,
            (s, v) => s with { DnsNxDomainTtl = v },
            "How long failed DNS lookups are cached."
        ),
        new TimeSetting(
            "dns_zone_check_period = 0",
            s => s.DnsZoneCheckPeriod,
            (s, v) => s with { DnsZoneCheckPeriod = v },
            "Interval between checks of DNS zone serial numbers."
        ),
        new TimeSetting(
            "file_check_period = 0",
            s => s.FileCheckPeriod,
            (s, v) => s with { FileCheckPeriod = v },
            "How often dcp checks its configuration, user, HBA and certificate files, and reloads if they changed."
        ),
        new TimeSetting(
            "shutdown_notice = 0",
            s => s.ShutdownNotice,
            (s, v) => s with { ShutdownNotice = v },
            "How long dcp keeps serving after a shutdown request. Meanwhile /ready returns 503, so that load balancers "
                + "send new clients elsewhere."
        ),
        new TimeSetting(
            "shutdown_timeout = 0",
            s => s.ShutdownTimeout,
            (s, v) => s with { ShutdownTimeout = v },
            "How long a graceful shutdown, or the old process after an online restart, waits before it disconnects "
                + "the remaining clients."
        ),
    ];
}
