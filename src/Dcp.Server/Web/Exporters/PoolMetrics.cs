using Dcp.Server.Admin;
using Dcp.Server.Admin.Shows;
using Dcp.Server.Pools;
using Dcp.Server.Telemetry;
using static Dcp.Server.Web.Exporters.MetricType;

namespace Dcp.Server.Web.Exporters;

/// <summary>
/// The metrics of pools. OpenTelemetry's conventions for database clients call this a connection pool, named
/// <c>database/user</c>. Metrics that the conventions define use their standard names, and the others begin with
/// <c>dcp</c>.
/// </summary>
internal static class PoolMetrics
{
    private static readonly Metric<PoolSample>[] s_metrics =
    [
        new(
            "db.client.connection.count",
            "{connection}",
            UpDownCounter,
            "Established server connections, idle or in use.",
            ByLabel("db.client.connection.state", p =>
                [("idle", p.Snapshot.IdleCount + p.Snapshot.NeedsCheckCount), ("used", p.Snapshot.InUseCount)]
            )
        ),
        new("db.client.connection.max", "{connection}", UpDownCounter, "Pool size; 0 is unlimited.", p => p.Pool.Size),
        new("db.client.connection.idle.min", "{connection}", UpDownCounter, "min_pool_size.", p =>
            p.Pool.Settings.MinServers
        ),
        new("db.client.connection.pending_requests", "{request}", UpDownCounter, "Clients in the wait queue.", p =>
            p.Snapshot.WaitingCount
        ),
        new(
            "dcp.server.count",
            "{connection}",
            UpDownCounter,
            "Server connections by state.",
            ByLabel("state", p =>
                [
                    ("active", p.Snapshot.ActiveCount),
                    ("idle", p.Snapshot.IdleCount),
                    ("used", p.Snapshot.NeedsCheckCount),
                    ("tested", p.Snapshot.TestedCount),
                    ("login", p.Snapshot.LoginCount),
                    ("being_canceled", p.Snapshot.BeingCanceledCount),
                    ("listening", p.Snapshot.ListeningServers.Count),
                    ("abandoned", p.Snapshot.DetachedServers.Count),
                ]
            )
        ),
        new(
            "dcp.pool.client.count",
            "{connection}",
            UpDownCounter,
            "Logged-in clients by state.",
            ByLabel("state", p => [("active", p.Row.ActiveClientCount), ("waiting", p.Snapshot.WaitingCount)])
        ),
        new("dcp.pool.pinned.count", "{connection}", UpDownCounter, "Pinned clients.", p => p.Snapshot.PinnedCount),
        new("dcp.pool.overflow.count", "{connection}", UpDownCounter, "Connections opened by pinned_overflow.", p =>
            p.Snapshot.OverflowCount
        ),
        new("dcp.pool.shedding", "", Gauge, "1 while the pool sheds load.", p => p.Snapshot.IsShedding ? 1 : 0),
        new("dcp.pool.wait.max", "s", Gauge, "Wait time of the oldest queued client.", p => p.Row.MaxWait.TotalSeconds),
        new("dcp.pool.paused", "", Gauge, "1 while the database is paused.", p => p.IsPaused ? 1 : 0),
        new(
            "dcp.pool.size.best",
            "{connection}",
            Gauge,
            "Best size so far with automatic sizing. The current size is db.client.connection.max.",
            p => p.Pool.AutoSizer?.Controller.CenterSize
        ),
        new("dcp.pool.size.changes", "{change}", Counter, "Changes of the best size.", p =>
            p.Pool.AutoSizer?.ChangeCount
        ),
        new(
            "dcp.pool.size.pressure",
            "1",
            Gauge,
            "Database load score: 1 or more means overloaded; 0 if not polled.",
            p => p.Pool.AutoSizer?.Load.Pressure
        ),
        new("dcp.pool.assignments", "{lease}", Counter, "Server connection assignments.", p =>
            p.Totals.ServerAssignments
        ),
        new("dcp.pool.transactions", "{transaction}", Counter, "Completed transactions.", p => p.Totals.Transactions),
        new("dcp.pool.queries", "{query}", Counter, "Completed queries.", p => p.Totals.Queries),
        new("dcp.pool.client.parses", "{message}", Counter, "Statements prepared by clients.", p =>
            p.Totals.ClientParses
        ),
        new("dcp.pool.server.parses", "{message}", Counter, "Statements prepared on server connections.", p =>
            p.Totals.ServerParses
        ),
        new("dcp.pool.binds", "{message}", Counter, "Executions of prepared statements.", p => p.Totals.Binds),
        new("dcp.pool.client.logins", "{login}", Counter, "Client logins.", p => p.Totals.ClientLogins),
        new(
            "dcp.pool.serialization.retries",
            "{statement}",
            Counter,
            "Statement retries after SQLSTATE 40001 (retry_serialization).",
            p => p.Totals.StatementRetries
        ),
        new("dcp.pool.serialization.recovered", "{statement}", Counter, "Statements that succeeded on retry.", p =>
            p.Totals.RetriesSucceeded
        ),
        new(
            "dcp.pool.serialization.exhausted",
            "{statement}",
            Counter,
            "40001 errors returned to clients although the statement was retryable.",
            p => p.Totals.RetriesExhausted
        ),
        new(
            "dcp.pool.transaction.reruns",
            "{transaction}",
            Counter,
            "Transaction retries after SQLSTATE 40001 (retry_transactions).",
            p => p.Totals.TransactionRetries
        ),
        new("dcp.pool.transaction.recovered", "{transaction}", Counter, "Transactions committed on retry.", p =>
            p.Totals.TransactionsRecovered
        ),
        new(
            "dcp.pool.transaction.given_up",
            "{transaction}",
            Counter,
            "Transactions that still failed with 40001.",
            p => p.Totals.TransactionRetriesExhausted
        ),
        new(
            "dcp.pool.sessions.moved",
            "{session}",
            Counter,
            "Sessions moved off a server connection that was due to close (move_sessions).",
            p => p.Totals.SessionsMigrated
        ),
        new("dcp.pool.sessions.kept", "{session}", Counter, "Sessions that could not be moved.", p =>
            p.Totals.MigrationsFailed
        ),
        new(
            "dcp.pool.reruns",
            "{request}",
            Counter,
            "Requests retried on another connection after theirs was lost.",
            p => p.Totals.RequestRetries
        ),
        new("dcp.pool.followers.served", "{request}", Counter, "Reads that shared another client's round trip.", p =>
            p.Totals.FollowersServed
        ),
        new("dcp.pool.followers.wasted", "{request}", Counter, "Pipelined reads whose response was dropped.", p =>
            p.Totals.FollowersWasted
        ),
        new("dcp.pool.state.questions", "{question}", Counter, "Session state queries sent by dcp.", p =>
            p.Totals.StateProbes
        ),
        new("dcp.pool.state.cleanings", "{cleaning}", Counter, "Server connection resets.", p => p.Totals.ServerResets),
        new("dcp.pool.state.restores", "{restore}", Counter, "Times that a client's settings were restored.", p =>
            p.Totals.SettingsRestores
        ),
        new("dcp.pool.state.own_answers", "{request}", Counter, "Resets and SETs that dcp answered itself.", p =>
            p.Totals.LocalResponses
        ),
        new(
            "dcp.pool.listen.notifications",
            "{notification}",
            Counter,
            "Notifications delivered to clients from the shared LISTEN connection.",
            p => p.Totals.Notifications
        ),
        new("dcp.pool.received", "By", Counter, "Bytes from clients to servers.", p => p.Totals.BytesReceived),
        new("dcp.pool.sent", "By", Counter, "Bytes from servers to clients.", p => p.Totals.BytesSent),
        new(
            "dcp.pool.listen.channels",
            "{channel}",
            Gauge,
            "Client subscriptions to channels on the shared LISTEN connection.",
            p => p.Totals.ChannelSubscriptions
        ),
        new(
            "dcp.client.login.duration",
            "s",
            Histogram,
            "Client login time, from connecting to ReadyForQuery.",
            LatencyPoints(LatencyKind.Login)
        ),
        new(
            "db.client.connection.wait_time",
            "s",
            Histogram,
            "Wait time for a server connection; 0 if one was idle.",
            LatencyPoints(LatencyKind.Wait)
        ),
        new(
            "db.client.operation.duration",
            "s",
            Histogram,
            "Query time on the server, until the response ends.",
            LatencyPoints(LatencyKind.Server)
        ),
        new(
            "dcp.transaction.duration",
            "s",
            Histogram,
            "Transaction time as seen by clients, including wait time.",
            LatencyPoints(LatencyKind.Total)
        ),
        new(
            "db.client.connection.create_time",
            "s",
            Histogram,
            "Time to open a server connection, including encryption and login.",
            LatencyPoints(LatencyKind.ServerLogin)
        ),
    ];

    internal static IEnumerable<MetricFamily> Collect(IPoolerControl control, TimeProvider clock)
    {
        (PoolSample, (string, string)[])[] pools =
        [
            .. from pool in control.Host.Pools.All
            let isPaused = pool.Constraints.IsPaused
            select (
                new PoolSample(pool, PoolRow.From(pool, clock), Counters.Sum(pool.CountersByReactor), isPaused),
                new[]
                {
                    ("db.client.connection.pool.name", $"{pool.Database.Name}/{pool.User.Name}"),
                    ("db.namespace", pool.Database.Name),
                }
            ),
        ];
        return s_metrics.Select(metric => metric.Collect(pools));
    }

    /// <summary>Adds several points per pool, distinguished by a label.</summary>
    private static Action<MetricFamily, PoolSample, (string, string)[]> ByLabel(
        string label,
        Func<PoolSample, (string Value, double Count)[]> getValues
    ) =>
        (family, sample, labels) =>
        {
            foreach (var (value, count) in getValues(sample))
                family.Add(count, [.. labels, (label, value)]);
        };

    private static Action<MetricFamily, PoolSample, (string, string)[]> LatencyPoints(LatencyKind kind) =>
        (family, sample, labels) => family.Points.Add(new MetricPoint(labels, 0, sample.Pool.GetLatencies(kind)));

    private sealed record PoolSample(Pool Pool, PoolRow Row, Counters Totals, bool IsPaused)
    {
        internal PoolSnapshot Snapshot => Row.Snapshot!;
    }
}
