using Dcp.Server.Admin;
using Dcp.Server.Metrics;
using Dcp.Server.Pools;
using static Dcp.Server.Web.Export.MetricType;

namespace Dcp.Server.Web.Export;

/// <summary>
/// The metrics of pools. OpenTelemetry's conventions for database clients call this a connection pool, named
/// <c>database/user</c>. Metrics in these conventions have their names, and the others begin with <c>dcp</c>.
/// </summary>
internal static class PoolMetrics
{
    private static readonly Metric<Figures>[] s_all =
    [
        new(
            "db.client.connection.count",
            "{connection}",
            UpDownCounter,
            "Servers that have logged in: idle ones, and those in use.",
            By("db.client.connection.state", p => [("idle", p.Now.Idle + p.Now.Used), ("used", p.Now.InUse)])
        ),
        new("db.client.connection.max", "{connection}", UpDownCounter, "Size of the pool; 0 is unlimited.", p =>
            p.Pool.Size
        ),
        new("db.client.connection.idle.min", "{connection}", UpDownCounter, "min_pool_size.", p =>
            p.Pool.Settings.KeptServers
        ),
        new("db.client.connection.pending_requests", "{request}", UpDownCounter, "Clients that wait for a server.", p =>
            p.Now.Waiting
        ),
        new(
            "dcp.server.count",
            "{connection}",
            UpDownCounter,
            "Servers by state.",
            By("state", p =>
                [
                    ("active", p.Now.Active),
                    ("idle", p.Now.Idle),
                    ("used", p.Now.Used),
                    ("tested", p.Now.Tested),
                    ("login", p.Now.Login),
                    ("being_canceled", p.Now.BeingCanceled),
                    ("listening", p.Now.Listening.Count),
                ]
            )
        ),
        new(
            "dcp.pool.client.count",
            "{connection}",
            UpDownCounter,
            "Clients that have logged in, by state.",
            By("state", p => [("active", Math.Max(0, p.Pool.Clients - p.Now.Waiting)), ("waiting", p.Now.Waiting)])
        ),
        new("dcp.pool.wait.max", "s", Gauge, "How long the first client in the queue has waited.", p => p.LongestWait),
        new("dcp.pool.paused", "", Gauge, "1 while the database is paused.", p => p.IsPaused ? 1 : 0),
        new(
            "dcp.pool.size.best",
            "{connection}",
            Gauge,
            "Best known size of a pool with auto. The size that it tries now is db.client.connection.max.",
            p => p.Pool.Steering?.Controller.Center
        ),
        new("dcp.pool.size.changes", "{change}", Counter, "How often the best size has changed.", p =>
            p.Pool.Steering?.Changes
        ),
        new(
            "dcp.pool.size.pressure",
            "1",
            Gauge,
            "What the database says of its load. From 1 on it is overloaded; 0 if it is not asked.",
            p => p.Pool.Steering?.Signal.Pressure
        ),
        new("dcp.pool.assignments", "{lease}", Counter, "Times that a client was given a server.", p =>
            p.Sum.ServerAssignments
        ),
        new("dcp.pool.transactions", "{transaction}", Counter, "Transactions that have ended.", p =>
            p.Sum.Transactions
        ),
        new("dcp.pool.queries", "{query}", Counter, "Queries that were answered.", p => p.Sum.Queries),
        new("dcp.pool.client.parses", "{message}", Counter, "Statements that clients have prepared.", p =>
            p.Sum.ClientParses
        ),
        new("dcp.pool.server.parses", "{message}", Counter, "Statements that were prepared on a server.", p =>
            p.Sum.ServerParses
        ),
        new("dcp.pool.binds", "{message}", Counter, "Executions of prepared statements.", p => p.Sum.Binds),
        new("dcp.pool.client.logins", "{login}", Counter, "Logins of clients.", p => p.Sum.ClientLogins),
        new(
            "dcp.pool.serialization.retries",
            "{statement}",
            Counter,
            "Statements that were sent again after 40001 (retry_serialization).",
            p => p.Sum.Retries
        ),
        new("dcp.pool.serialization.recovered", "{statement}", Counter, "Statements that succeeded after that.", p =>
            p.Sum.RetriesSucceeded
        ),
        new(
            "dcp.pool.serialization.exhausted",
            "{statement}",
            Counter,
            "40001 that clients got although the statement could have run again.",
            p => p.Sum.RetriesExhausted
        ),
        new(
            "dcp.pool.transaction.reruns",
            "{transaction}",
            Counter,
            "Further runs of whole transactions after 40001 (retry_transactions).",
            p => p.Sum.TransactionReruns
        ),
        new(
            "dcp.pool.transaction.recovered",
            "{transaction}",
            Counter,
            "Transactions that were committed after a further run.",
            p => p.Sum.TransactionsRecovered
        ),
        new(
            "dcp.pool.transaction.given_up",
            "{transaction}",
            Counter,
            "Transactions whose clients got the 40001 after all.",
            p => p.Sum.TransactionsGivenUp
        ),
        new(
            "dcp.pool.sessions.moved",
            "{session}",
            Counter,
            "Sessions that moved to another server, because theirs was to be closed (move_sessions).",
            p => p.Sum.SessionsMoved
        ),
        new("dcp.pool.sessions.kept", "{session}", Counter, "Sessions that could not be moved then.", p =>
            p.Sum.SessionsKept
        ),
        new(
            "dcp.pool.reruns",
            "{request}",
            Counter,
            "Requests that ran on another server, because the first one had not begun them (retry_drained).",
            p => p.Sum.Reruns
        ),
        new(
            "dcp.pool.state.questions",
            "{question}",
            Counter,
            "Times that dcp asked a server for its session's state.",
            p => p.Sum.StateQuestions
        ),
        new(
            "dcp.pool.state.cleanings",
            "{cleaning}",
            Counter,
            "Times that a server needed cleaning before the next client.",
            p => p.Sum.Cleanings
        ),
        new("dcp.pool.state.restores", "{restore}", Counter, "Times that dcp gave a server its client's settings.", p =>
            p.Sum.Restores
        ),
        new(
            "dcp.pool.state.own_answers",
            "{request}",
            Counter,
            "Resets and SETs that dcp answered without a server.",
            p => p.Sum.OwnAnswers
        ),
        new(
            "dcp.pool.listen.notifications",
            "{notification}",
            Counter,
            "Notifications that clients got from the connection that listens for all.",
            p => p.Sum.Notifications
        ),
        new("dcp.pool.received", "By", Counter, "Bytes from clients to servers.", p => p.Sum.Received),
        new("dcp.pool.sent", "By", Counter, "Bytes from servers to clients.", p => p.Sum.Sent),
        new(
            "dcp.pool.listen.channels",
            "{channel}",
            Gauge,
            "Channels to which clients listen without a server of their own, each client counted.",
            p => p.Sum.Subscriptions
        ),
        new(
            "dcp.client.login.duration",
            "s",
            Histogram,
            "Logins of clients, from the connection to ReadyForQuery.",
            Of(LatencyKind.Login)
        ),
        new(
            "db.client.connection.wait_time",
            "s",
            Histogram,
            "Time that clients waited for a server; one that was free at once counts as none.",
            Of(LatencyKind.Wait)
        ),
        new(
            "db.client.operation.duration",
            "s",
            Histogram,
            "Queries on a server, until the end of the answer.",
            Of(LatencyKind.Server)
        ),
        new(
            "dcp.transaction.duration",
            "s",
            Histogram,
            "Transactions as clients see them, the wait for a server included.",
            Of(LatencyKind.Total)
        ),
        new(
            "db.client.connection.create_time",
            "s",
            Histogram,
            "Opening a server: connection, encryption and login.",
            Of(LatencyKind.ServerLogin)
        ),
    ];

    internal static IEnumerable<MetricFamily> Collect(IPoolerControl control, TimeProvider clock)
    {
        (Figures, (string, string)[])[] pools =
        [
            .. from pool in control.Host.Pools.All
            let now = pool.Snapshot()
            let wait = now.OldestWait is { } since ? clock.GetElapsedTime(since).TotalSeconds : 0
            let isPaused = pool.Database.IsPaused || control.Host.Pools.AllPaused
            select (
                new Figures(pool, now, Counters.Sum(pool.CountersByReactor), Math.Max(0, wait), isPaused),
                new[]
                {
                    ("db.client.connection.pool.name", $"{pool.Database.Name}/{pool.User.Name}"),
                    ("db.namespace", pool.Database.Name),
                }
            ),
        ];
        return s_all.Select(metric => metric.Collect(pools));
    }

    /// <summary>Several points of each pool, which a label tells apart.</summary>
    private static Action<MetricFamily, Figures, (string, string)[]> By(
        string label,
        Func<Figures, (string Value, double Count)[]> of
    ) =>
        (family, pool, labels) =>
        {
            foreach (var (value, count) in of(pool))
                family.Add(count, [.. labels, (label, value)]);
        };

    private static Action<MetricFamily, Figures, (string, string)[]> Of(LatencyKind kind) =>
        (family, pool, labels) => family.Points.Add(new MetricPoint(labels, 0, pool.Pool.LatenciesOf(kind)));

    private sealed record Figures(Pool Pool, PoolSnapshot Now, Counters Sum, double LongestWait, bool IsPaused);
}
