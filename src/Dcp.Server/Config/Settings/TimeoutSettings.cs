using Dcp.Server.Config.Table;

namespace Dcp.Server.Config;

public sealed partial record PoolerSettings
{
    public string ServerResetQuery { get; init; } = "";
    public bool ServerResetQueryAlways { get; init; }
    public TimeSpan ServerCheckDelay { get; init; }

    /// <summary>As written; see <see cref="CheckQuery"/>.</summary>
    public string ServerCheckQuery { get; init; } = "";

    public bool ServerFastClose { get; init; }
    public TimeSpan ServerLifetime { get; init; }
    public TimeSpan ServerIdleTimeout { get; init; }
    public TimeSpan ServerConnectTimeout { get; init; }
    public TimeSpan ServerLoginRetry { get; init; }
    public TimeSpan ClientLoginTimeout { get; init; }
    public TimeSpan ClientIdleTimeout { get; init; }
    public TimeSpan ClientLifetime { get; init; }
    public TimeSpan PinnedIdleTimeout { get; init; }
    public TimeSpan QueryTimeout { get; init; }
    public TimeSpan QueryWaitTimeout { get; init; }
    public TimeSpan QueueTimeout { get; init; }
    public TimeSpan AbandonedTimeout { get; init; }
    public TimeSpan CancelWaitTimeout { get; init; }
    public TimeSpan IdleTransactionTimeout { get; init; }
    public TimeSpan TransactionTimeout { get; init; }
    public TimeSpan LogSlowStatements { get; init; }
    public bool TrackStatements { get; init; }
    public TimeSpan SuspendTimeout { get; init; }
    public TimeSpan AutoDbIdleTimeout { get; init; }
    public TimeSpan PoolIdleTimeout { get; init; }
    public TimeSpan DnsMaxTtl { get; init; }
    public TimeSpan DnsNxDomainTtl { get; init; }
    public TimeSpan DnsZoneCheckPeriod { get; init; }
    public TimeSpan FileCheckPeriod { get; init; }
    public TimeSpan ShutdownNotice { get; init; }

    /// <summary>The query that checks an idle server; null for no check.</summary>
    public string? CheckQuery =>
        ServerCheckQuery switch
        {
            "" => null,
            "<empty>" => "",
            var query => query,
        };

    /// <summary>
    /// Time limit for a connection to the database, and for the first exchange on it. An hour stands for no limit.
    /// </summary>
    public TimeSpan ConnectTimeout =>
        ServerConnectTimeout > TimeSpan.Zero ? ServerConnectTimeout : TimeSpan.FromHours(1);
}

/// <summary>Settings of the care for servers and clients: queries in between, lifetimes and timeouts, names.</summary>
internal static class TimeoutSettings
{
    public static IEnumerable<Setting> All { get; } =
    [
        new TypedSetting<string?>(
            "server_reset_query = DISCARD ALL",
            Kinds.Query,
            s => s.ServerResetQuery,
            (s, v) => s with { ServerResetQuery = v ?? "" },
            "Query that cleans a server when a client of session pooling disconnects; empty is none."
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
            "How long a server may be idle before it is checked ahead of its next use; 0 is always."
        ),
        new TypedSetting<string?>(
            "server_check_query = <empty>",
            Kinds.Query,
            s => s.ServerCheckQuery,
            (s, v) => s with { ServerCheckQuery = v ?? "" },
            "Query of that check. `<empty>` sends an empty query, nothing switches the check off."
        ),
        new SwitchSetting(
            "server_fast_close = 0",
            s => s.ServerFastClose,
            (s, v) => s with { ServerFastClose = v },
            "In session pooling, closes a server that has to be replaced as soon as its transaction ends."
        ),
        new TimeSetting(
            "server_lifetime = 3600",
            s => s.ServerLifetime,
            (s, v) => s with { ServerLifetime = v },
            "Age at which a free server is closed; 0 is after one use. Until then it keeps what ALTER "
                + "ROLE ... SET and ALTER DATABASE ... SET said at its login; RECONNECT replaces it at once."
        ).PerDatabase(zeroIsUnset: true),
        new TimeSetting(
            "server_idle_timeout = 600",
            s => s.ServerIdleTimeout,
            (s, v) => s with { ServerIdleTimeout = v },
            "How long a server may be idle before it is closed."
        ),
        new TimeSetting(
            "server_connect_timeout = 15",
            s => s.ServerConnectTimeout,
            (s, v) => s with { ServerConnectTimeout = v },
            "Time for connecting and logging in to a server."
        ),
        new TimeSetting(
            "server_login_retry = 15",
            s => s.ServerLoginRetry,
            (s, v) => s with { ServerLoginRetry = v },
            "How long dcp waits after a refused login to the database. Clients get the error in the meantime."
        ),
        new TimeSetting(
            "client_login_timeout = 60",
            s => s.ClientLoginTimeout,
            (s, v) => s with { ClientLoginTimeout = v },
            "Time for a client to log in, and for an unreachable database to come back before new clients are "
                + "refused; 0 is unlimited."
        ),
        new TimeSetting(
            "client_idle_timeout = 0",
            s => s.ClientIdleTimeout,
            (s, v) => s with { ClientIdleTimeout = v },
            "How long a client may be idle before it is disconnected."
        ).PerUser(zeroIsUnset: true),
        new TimeSetting(
            "client_lifetime = 0",
            s => s.ClientLifetime,
            (s, v) => s with { ClientLifetime = v },
            "Age at which a client's connection is closed between two transactions, so that the client connects "
                + "again, perhaps to another node; 0 is never. Some are closed at 80 % of it. See docs/kubernetes.md."
        ).PerDatabaseAndUser(),
        new TimeSetting(
            "query_timeout = 0",
            s => s.QueryTimeout,
            (s, v) => s with { QueryTimeout = v },
            "Time for a query, its wait for a server included."
        ).PerUser(zeroIsUnset: true),
        new TimeSetting(
            "query_wait_timeout = 120",
            s => s.QueryWaitTimeout,
            (s, v) => s with { QueryWaitTimeout = v },
            "How long a client may wait for a server. If the log says that clients waiting for an "
                + "advisory lock fill the pool, enlarge it, or give the clients that use the lock an entry of "
                + "their own in [databases]."
        ).PerDatabaseAndUser(),
        new TimeSetting(
            "queue_timeout = 0",
            s => s.QueueTimeout,
            (s, v) => s with { QueueTimeout = v },
            "How long a request may wait for a server before it fails with an ordinary error. The client "
                + "stays connected; 0 is unlimited. See docs/overload.md."
        ).PerDatabaseAndUser(),
        new TimeSetting(
            "abandoned_timeout = 30",
            s => s.AbandonedTimeout,
            (s, v) => s with { AbandonedTimeout = v },
            "How long a statement keeps its server's place in the pool after its client has disconnected. "
                + "Then dcp closes the server; 0 is unlimited. See docs/overload.md."
        ).PerDatabase(),
        new TimeSetting(
            "cancel_wait_timeout = 10",
            s => s.CancelWaitTimeout,
            (s, v) => s with { CancelWaitTimeout = v },
            "How long a cancel request may wait."
        ),
        new TimeSetting(
            "idle_transaction_timeout = 0",
            s => s.IdleTransactionTimeout,
            (s, v) => s with { IdleTransactionTimeout = v },
            "How long a client may be idle in a transaction. This also frees the locks of a client whose "
                + "host has vanished."
        ).PerUser(zeroIsUnset: true),
        new TimeSetting(
            "transaction_timeout = 0",
            s => s.TransactionTimeout,
            (s, v) => s with { TransactionTimeout = v },
            "Time for a whole transaction, also if it is a single statement."
        ).PerUser(zeroIsUnset: true),
        new TimeSetting(
            "pinned_idle_timeout = 0",
            s => s.PinnedIdleTimeout,
            (s, v) => s with { PinnedIdleTimeout = v },
            "How long a client may be idle while its session keeps a server. This also ends a client "
                + "that holds an advisory lock while it works on another connection, as migrations do."
        ),
        new TimeSetting(
            "log_slow_statements = 0",
            s => s.LogSlowStatements,
            (s, v) => s with { LogSlowStatements = v },
            "Logs each statement that takes longer, without its values; 0 is never. See docs/logs.md."
        ),
        new SwitchSetting(
            "track_statements = 0",
            s => s.TrackStatements,
            (s, v) => s with { TrackStatements = v },
            "Lists the statements that took most time in the last hour, without their values. See docs/monitoring.md."
        ),
        new TimeSetting(
            "suspend_timeout = 10",
            s => s.SuspendTimeout,
            (s, v) => s with { SuspendTimeout = v },
            "Time for buffers to empty during SUSPEND; then connections are closed."
        ),
        new TimeSetting(
            "autodb_idle_timeout = 3600",
            s => s.AutoDbIdleTimeout,
            (s, v) => s with { AutoDbIdleTimeout = v },
            "How long a database made from `*` may be unused before it is forgotten."
        ),
        new TimeSetting(
            "pool_idle_timeout = 0",
            s => s.PoolIdleTimeout,
            (s, v) => s with { PoolIdleTimeout = v },
            "How long a pool may be empty before it is forgotten."
        ),
        new TimeSetting(
            "dns_max_ttl = 15",
            s => s.DnsMaxTtl,
            (s, v) => s with { DnsMaxTtl = v },
            "How long the addresses of a host name are used before it is looked up again."
        ),
        new TimeSetting(
            "dns_nxdomain_ttl = 15",
            s => s.DnsNxDomainTtl,
            (s, v) => s with { DnsNxDomainTtl = v },
            "How long a failed look-up is remembered."
        ),
        new TimeSetting(
            "dns_zone_check_period = 0",
            s => s.DnsZoneCheckPeriod,
            (s, v) => s with { DnsZoneCheckPeriod = v },
            "How often the serial numbers of zones are checked."
        ),
        new TimeSetting(
            "file_check_period = 0",
            s => s.FileCheckPeriod,
            (s, v) => s with { FileCheckPeriod = v },
            "How often dcp looks whether a file of its configuration, users, rules or certificates has "
                + "changed, and then reloads."
        ),
        new TimeSetting(
            "shutdown_notice = 0",
            s => s.ShutdownNotice,
            (s, v) => s with { ShutdownNotice = v },
            "How long dcp keeps serving after it was told to end, while /ready says 503, so that a load "
                + "balancer sends new clients elsewhere."
        ),
    ];
}
