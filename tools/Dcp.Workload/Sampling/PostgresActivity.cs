using Dcp.Workload.Connections;
using Npgsql;

namespace Dcp.Workload.Sampling;

/// <summary>Current activity of the sessions: <c>pg_stat_activity</c> with its wait events.</summary>
internal sealed class PostgresActivity(int? cores, EarlierSessions earlierSessions)
{
    // An active session that waits in ClientRead has sent its response but not yet updated its state.
    // A COMMIT can wait without an event, as in commit_delay. pg_locks is not read, because that blocks the sessions.
    private const string SessionCountsQuery = $"""
        select count(*),
            count(*) filter (where state = 'active'),
            count(*) filter (where state like 'idle in transaction%'),
            count(*) filter (where state = 'active' and wait_event_type = 'Lock'),
            count(*) filter (where xact_start is not null),
            count(*) filter (where state = 'active' and wait_event_type = 'LWLock'),
            count(*) filter (where state = 'active' and wait_event_type = 'IO'),
            count(*) filter (where state = 'active' and wait_event_type not in ('Lock', 'LWLock', 'IO', 'Client')),
            count(*) filter (where state = 'active' and coalesce(wait_event_type, 'Client') = 'Client'),
            count(*) filter (where wait_event in ('WALSync', 'WalSync', 'WALWrite', 'WalWrite', 'SyncRep')
                   or (state = 'active' and query ~* '^\s*(commit|end)[\s;]*$')),
            {EarlierSessions.Columns}
        from pg_stat_activity
        where backend_type = 'client backend' and datname = current_database() and pid <> pg_backend_pid()
        """;

    // query_id is null if compute_query_id is off.
    private const string LockWaitsQuery = """
        select query_id, count(*) from pg_stat_activity
        where state = 'active' and wait_event_type = 'Lock' and query_id is not null and datname = current_database()
        group by query_id
        """;

    public async Task ReadAsync(
        NpgsqlConnection connection,
        PostgresStatements statements,
        IDictionary<string, double> metrics,
        CancellationToken cancellation
    )
    {
        await ReadSessionsAsync(connection, metrics, cancellation);
        if (!statements.IsAvailable || metrics[MetricKeys.WaitingForLock] == 0)
            return;
        var waits = await connection.QueryRowsAsync(
            LockWaitsQuery,
            row => (row.GetInt64(0), row.GetInt64(1)),
            cancellation
        );
        foreach (var (queryId, sessions) in waits)
            statements.AddLockWaits(queryId, sessions);
    }

    private async Task ReadSessionsAsync(
        NpgsqlConnection connection,
        IDictionary<string, double> metrics,
        CancellationToken cancellation
    )
    {
        string[] keys =
        [
            MetricKeys.OpenSessions,
            MetricKeys.ActiveSessions,
            MetricKeys.IdleInTransaction,
            MetricKeys.WaitingForLock,
            MetricKeys.OpenTransactions,
            MetricKeys.WaitsLwLock,
            MetricKeys.WaitsIo,
            MetricKeys.WaitsOther,
            MetricKeys.WaitsNone,
            MetricKeys.WaitingForCommit,
        ];
        var rows = await connection.QueryRowsAsync(
            SessionCountsQuery,
            row =>
                (
                    keys.Select((_, i) => row.GetInt64(i)).ToArray(),
                    row.GetString(keys.Length),
                    row.GetInt64(keys.Length + 1)
                ),
            cancellation,
            earlierSessions.CreateParameters()
        );
        var (counts, ignoredPids, unusedCount) = rows[0];
        foreach (var (key, count) in keys.Zip(counts))
            metrics[key] = count;
        earlierSessions.Record(ignoredPids, unusedCount);
        metrics[MetricKeys.OpenSessions] -= earlierSessions.IgnoredPids.Count;
        metrics[MetricKeys.LocksWaiting] = metrics[MetricKeys.WaitsLock] = metrics[MetricKeys.WaitingForLock];
        if (cores is { } coreCount)
            metrics[MetricKeys.SessionsBeyondCores] = Math.Max(0, metrics[MetricKeys.ActiveSessions] - coreCount);
    }
}
