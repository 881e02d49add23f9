using Dcp.Server.Config;
using Dcp.Server.Config.Schema;
using Dcp.Server.Pools;
using Dcp.Server.PoolSizing;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Admin.Shows;

/// <param name="ActiveClientCount">The clients that are not waiting.</param>
/// <param name="Snapshot">Null for the console, which has no real pool.</param>
internal sealed record PoolRow(int ActiveClientCount, TimeSpan MaxWait = default, PoolSnapshot? Snapshot = null)
{
    internal Pool? Pool => Snapshot?.Pool;

    internal string Database => Pool?.Database.Name ?? DcpConfig.ConsoleDatabase;

    internal string User => Pool?.User.Name ?? DcpConfig.ConsoleDatabase;

    internal Counters Totals => field ??= Counters.Sum(Pool?.CountersByReactor ?? []);

    /// <summary>Each cancel request has its own connection to the database.</summary>
    internal int CancelCount => Snapshot?.Servers.Sum(server => server.PendingCancelCount) ?? 0;

    internal static PoolRow From(Pool pool, TimeProvider clock)
    {
        var snapshot = pool.Snapshot();
        var maxWait = snapshot.OldestWaitSince is { } since ? clock.GetElapsedTime(since) : TimeSpan.Zero;
        return new PoolRow(
            Math.Max(0, pool.ClientCount - snapshot.WaitingCount),
            maxWait > TimeSpan.Zero ? maxWait : TimeSpan.Zero,
            snapshot
        );
    }
}

/// <summary>The clients and servers of each pool by state, and the wait of the first client in the queue.</summary>
internal sealed class PoolsShow(string name, bool asPgBouncer = false)
    : Show<PoolRow>(name, asPgBouncer ? [.. Table.TakeWhile(column => column.Name != "pool_size")] : Table)
{
    internal static readonly Table<PoolRow> Table =
    [
        Text("database", "database entry", p => p.Database).Json(),
        Text("user", "user that logs in to the database", p => p.User).Json(),
        Int4("cl_active", "clients that are not waiting, including idle ones", p => p.ActiveClientCount).Json("active"),
        Int4("cl_waiting", "clients waiting for a server connection", p => p.Snapshot?.WaitingCount ?? 0)
            .Json("waiting"),
        Int4("cl_active_cancel_req", "cancel requests being forwarded to the database", p => p.CancelCount),
        Int4("cl_waiting_cancel_req", "always 0", _ => 0),
        Int4("sv_active", "server connections linked to a client", p => p.Snapshot?.ActiveCount ?? 0).Json("active"),
        Int4("sv_active_cancel", "connections forwarding a cancel request", p => p.CancelCount),
        Int4("sv_being_canceled", "server connections held until a cancel request completes", p =>
                p.Snapshot?.BeingCanceledCount ?? 0
            )
            .Json("canceled"),
        Int4("sv_idle", "idle server connections", p => p.Snapshot?.IdleCount ?? 0).Json("idle"),
        Int4("sv_used", "idle server connections that need a check before reuse", p => p.Snapshot?.NeedsCheckCount ?? 0)
            .Json("used"),
        Int4("sv_tested", "server connections being reset or checked", p => p.Snapshot?.TestedCount ?? 0)
            .Json("tested"),
        Int4("sv_login", "server connections logging in", p => p.Snapshot?.LoginCount ?? 0).Json("login"),
        Int4("maxwait", "wait time of the oldest queued client, in seconds", p => WholeSeconds(p.MaxWait)),
        Int4("maxwait_us", "microsecond part of the wait time", p => MicrosecondsPart(p.MaxWait)),
        Numeric("maxWaitMs", p => $"{p.MaxWait.TotalMilliseconds:0.#}").JsonOnly(),
        Text("pool_mode", "session, transaction or statement", p =>
                ValueKinds.PoolMode.Format(p.Pool?.Settings.PoolMode ?? PoolMode.Statement)
            )
            .Json("mode"),
        Text("load_balance_hosts", "load balancing method; NULL with a single host", p =>
            DatabasesShow.GetLoadBalanceHosts(p.Pool?.Database.Config)
        ),
        Int4("pool_size", "current limit on server connections", p => p.Pool?.Size ?? DatabasesShow.ConsolePoolSize)
            .Json("size"),
        Int4("cl_pinned", "clients that session state pins to a server connection", p => p.Snapshot?.PinnedCount ?? 0),
        Int4("sv_overflow", "server connections beyond pool_size because of pinned clients", p =>
            p.Snapshot?.OverflowCount ?? 0
        ),
        Int4("sv_abandoned", "connections that finish abandoned statements outside the pool", p =>
            p.Snapshot?.DetachedServers.Count ?? 0
        ),
        Flag("shedding", "1 while the pool sheds load", p => p.Snapshot?.IsShedding ?? false),
        Int4("cl_session", "clients that are still in session pooling after a change of pool_mode", p =>
            p.Pool?.Constraints.LeftoverSessionCount ?? 0
        ),
        Int8("followers_served", "reads that have shared another client's round trip", p => p.Totals.FollowersServed)
            .Json("followersServed"),
        Int8("followers_wasted", "such reads whose response was dropped", p => p.Totals.FollowersWasted)
            .Json("followersWasted"),
    ];

    private protected override IEnumerable<PoolRow> GetRows(ConsoleContext context) =>
        context
            .Host.Pools.All.Append(null)
            .OrderBy(pool => pool?.Database.Name ?? DcpConfig.ConsoleDatabase, StringComparer.Ordinal)
            .ThenBy(pool => pool?.User.Name, StringComparer.Ordinal)
            .Select(pool =>
                pool is null ? new PoolRow(context.Stats.ClientCount) : PoolRow.From(pool, context.Reactor.Clock)
            );
}

/// <summary>The sizes of automatically sized pools (pool_size = auto), with the stats behind them.</summary>
internal sealed class PoolSizesShow() : Show<(Pool Pool, PoolAutoSizer Sizer)>("POOL_SIZES", s_table)
{
    private static readonly Table<(Pool Pool, PoolAutoSizer Sizer)> s_table =
    [
        .. PoolName(p => p.Pool),
        Int4("pool_size", "size currently being tried", p => p.Sizer.Size),
        Int4("best", "best size so far", p => p.Sizer.Controller.CenterSize),
        Int4("least", "lower bound", p => p.Sizer.Controller.Bounds.Min),
        Int4("most", "upper bound", p => p.Sizer.Controller.Bounds.Max),
        Text("phase", "current phase of the search", p => p.Sizer.Controller.Phase.ToLabel()),
        Text("xact_rate", "transactions per second in the last measurement", p =>
            $"{p.Sizer.Controller.Throughput:0.0}"
        ),
        Text("elasticity", "how throughput scales with size: 1 is proportionally, 0 not at all", p =>
            $"{p.Sizer.Controller.Elasticity:0.00}"
        ),
        Text("pressure", "database load score; 1 or more means overloaded", p => $"{p.Sizer.Load.Pressure:0.00}"),
        Text("signals", "components of the load score", p => p.Sizer.Load.Text),
        Int8("changes", "changes of the best size", p => p.Sizer.ChangeCount),
    ];

    private protected override IEnumerable<(Pool Pool, PoolAutoSizer Sizer)> GetRows(ConsoleContext context) =>
        from pool in SortPools(context.Host.Pools.All)
        let sizer = pool.AutoSizer
        where sizer is not null
        select (pool, sizer);
}

/// <summary>A pool with the sum of its counters on all reactors.</summary>
internal sealed record PoolTotals(Pool Pool, Counters Totals)
{
    internal static PoolTotals From(Pool pool) => new(pool, Counters.Sum(pool.CountersByReactor));
}

/// <summary>
/// The statements and transactions of each pool that ran again after 40001 (retry_serialization, retry_transactions),
/// and the requests and sessions that moved because a node drains (retry_drained, move_sessions).
/// </summary>
internal sealed class RetriesShow() : Show<PoolTotals>("RETRIES", s_table)
{
    private static readonly Table<PoolTotals> s_table =
    [
        .. PoolName(p => p.Pool),
        Int4("retry_serialization", "configured value", p => p.Pool.Settings.MaxSerializationRetries),
        Int8("retries", "statement retries after SQLSTATE 40001", p => p.Totals.StatementRetries),
        Int8("recovered", "statements that succeeded on retry", p => p.Totals.RetriesSucceeded),
        Int8("exhausted", "40001 errors still returned to the client", p => p.Totals.RetriesExhausted),
        Int8("reruns", "requests retried on another connection after theirs was lost", p => p.Totals.RequestRetries),
        Int4("retry_transactions", "configured value", p => p.Pool.Settings.MaxTransactionRetries),
        Int8("transaction_reruns", "retries of whole transactions", p => p.Totals.TransactionRetries),
        Int8("transactions_recovered", "transactions committed on retry", p => p.Totals.TransactionsRecovered),
        Int8("transactions_given_up", "transactions that still failed with 40001", p =>
            p.Totals.TransactionRetriesExhausted
        ),
        Int8("sessions_moved", "sessions moved to another server connection", p => p.Totals.SessionsMigrated),
        Int8("sessions_kept", "sessions that could not be moved", p => p.Totals.MigrationsFailed),
    ];

    private protected override IEnumerable<PoolTotals> GetRows(ConsoleContext context) =>
        SortPools(context.Host.Pools.All).Select(PoolTotals.From);
}

/// <summary>The work that each pool does to track and restore session state.</summary>
internal sealed class StateCostsShow() : Show<PoolTotals>("STATE_COSTS", Table)
{
    internal static readonly Table<PoolTotals> Table =
    [
        .. PoolName(p => p.Pool),
        Int8("transactions", "completed transactions, for comparison", p => p.Totals.Transactions).Json(),
        Int8("queries", p => p.Totals.Queries).JsonOnly(),
        Int8("received", p => p.Totals.BytesReceived).JsonOnly(),
        Int8("sent", p => p.Totals.BytesSent).JsonOnly(),
        Int8("questions", "state queries sent by dcp", p => p.Totals.StateProbes).Json(),
        Int8("cleanings", "server connection resets", p => p.Totals.ServerResets).Json(),
        Int8("restores", "times that a client's settings were restored", p => p.Totals.SettingsRestores).Json(),
        Int8("own_answers", "requests that dcp answered itself: resets, and SET with a known value", p =>
                p.Totals.LocalResponses
            )
            .Json("ownAnswers"),
    ];

    private protected override IEnumerable<PoolTotals> GetRows(ConsoleContext context) =>
        SortPools(context.Host.Pools.All).Select(PoolTotals.From);
}

/// <summary>
/// Request counts of each pool that uses <c>reads</c>, by route: a standby, or the primary with the reason.
/// </summary>
internal sealed class ReadsShow() : Show<PoolReadRouting>("READS", s_table)
{
    private static readonly Table<PoolReadRouting> s_table =
    [
        .. PoolName(r => r.Pool),
        Int8("standby", "ran on a standby", Count(RouteReason.Standby)),
        Int8("wrote", "no standby replayed the latest commits in time", Count(RouteReason.ReadYourWrites)),
        Int8("lag", "no standby was usable", Count(RouteReason.Lag)),
        Int8("transaction", "the transaction was not declared read-only", Count(RouteReason.Transaction)),
        Int8(
            "function",
            "the read calls a volatile function, locks rows or returns host-specific information",
            Count(RouteReason.Function)
        ),
        Int8("hint", "the client requested the primary, or listens for notifications", Count(RouteReason.Hint)),
        Int8("refused", "a standby rejected the statement", Count(RouteReason.Rejected)),
        Int8(
            "conflict",
            "a standby aborted it because of a recovery conflict, or went down",
            Count(RouteReason.Conflict)
        ),
        Int8("write", "not a read", Count(RouteReason.Write)),
    ];

    private protected override IEnumerable<PoolReadRouting> GetRows(ConsoleContext context) =>
        from database in context.Host.Registry.Databases
        from routing in database.ReadStandbys?.PoolRoutings ?? []
        orderby database.Name, routing.Pool.User.Name
        select routing;

    private static Func<PoolReadRouting, long?> Count(RouteReason reason) => routing => routing.GetCount(reason);
}

internal sealed record HostRow(HostLimit Host, string Database, int Used, int Guaranteed, int Abandoned);

/// <summary>Database servers whose connections are limited, and each database's share of those connections.</summary>
internal sealed class HostsShow() : Show<HostRow>("HOSTS", s_table)
{
    private static readonly Table<HostRow> s_table =
    [
        Text("host", "host shared by the databases", h => h.Host.Name),
        Int4("limit", "max_host_connections, or this node's share of a cluster-wide limit", h => h.Host.TotalLimit.Max),
        Int4("connections", "open connections across all databases", h => h.Host.TotalLimit.Count),
        Text("database", "database name", h => h.Database.Length > 0 ? h.Database : null),
        Int4("used", "this database's open connections", h => h.Used),
        Int4("guaranteed", "connections guaranteed to this database", h => h.Guaranteed),
        Int4("abandoned", "this database's connections outside the limit, for abandoned statements", h => h.Abandoned),
    ];

    private protected override IEnumerable<HostRow> GetRows(ConsoleContext context)
    {
        var abandoned = (
            from pool in context.Host.Pools.All
            from server in pool.Snapshot().DetachedServers
            select pool.Database.Parent ?? pool.Database
        ).ToLookup(database => database.SharedHostLimit, database => database.Name);
        return from host in context.Host.Registry.HostLimits.All
            from usage in host
                .UsageByDatabase.UnionBy(
                    abandoned[host].Select(name => (Database: name, Connections: 0, Guaranteed: 0)),
                    usage => usage.Database
                )
                .DefaultIfEmpty((Database: "", Connections: 0, Guaranteed: 0))
            orderby host.Name, usage.Connections descending, usage.Database
            let abandonedCount = abandoned[host].Count(name => name == usage.Database)
            select new HostRow(host, usage.Database, usage.Connections, usage.Guaranteed, abandonedCount);
    }
}
