using Dcp.Workload.Sampling;

namespace Dcp.Workload.Report.Charts;

/// <summary>
/// The eighteen charts of CockroachDB's DB Console that show the effect of pooling, in their usual order, each with its
/// closest equivalent on PostgreSQL.
/// </summary>
internal static class DatabaseCharts
{
    private const string NeedsLocalDatabase =
        "needs the load generator to run on the database's machine, as root or as the database's user";
    private const string NeedsIoTiming = "needs track_io_timing = on";

    private static readonly ChartLine[] CpuLines =
    [
        new(MetricKeys.DatabaseCpu, "database", "strong"),
        new(MetricKeys.PoolerCpu, "pooler", "pooler"),
        new(MetricKeys.GeneratorCpu, "clients", "rest"),
    ];

    public static IReadOnlyList<DatabaseChart> All { get; } =
    [
        new(
            "queries",
            "Queries per second",
            new(
                "sql_select_count + sql_insert_count + sql_update_count + sql_delete_count",
                "/s",
                MainLine(MetricKeys.Queries, "statements")
            ),
            [
                new(
                    "pg_stat_statements.calls; pg_stat_database.xact_commit + xact_rollback",
                    "/s",
                    MainLine(MetricKeys.Queries, "statements"),
                    new ChartLine(MetricKeys.Transactions, "transactions", "middle")
                ),
            ],
            "needs a role that can read pg_stat_database"
        ),
        new(
            "service",
            "Service latency",
            new(
                "sql_service_latency, percentiles per second",
                "ms",
                PercentileLines(MetricKeys.ServiceP50, MetricKeys.ServiceP99)
            ),
            [
                new(
                    "mean execution time (pg_stat_statements.total_exec_time / calls); PostgreSQL has no percentiles",
                    "ms",
                    MainLine(MetricKeys.StatementMean, "mean")
                ),
            ],
            "needs the pg_stat_statements extension"
        ),
        new(
            "cpu",
            "CPU percent",
            new("sys_cpu_combined_percent_normalized; percent of all cores", "%", CpuLines) { Stacked = true },
            [new("percent of all cores, by process (/proc/PID/stat)", "%", CpuLines) { Stacked = true }],
            NeedsLocalDatabase
        ),
        new(
            "memory",
            "Memory usage",
            new(
                "sys_rss, sys_go_allocbytes, sys_cgo_allocbytes",
                "MB",
                MainLine(MetricKeys.DatabaseMemory, "resident"),
                new ChartLine(MetricKeys.GoAllocated, "Go", "middle"),
                new ChartLine(MetricKeys.CgoAllocated, "C", "faint"),
                new ChartLine(MetricKeys.PoolerMemory, "pooler", "pooler")
            ),
            [
                new(
                    "all processes, with shared memory counted once (PSS in /proc/PID/smaps_rollup); "
                        + "estimated from 16 sessions if there are more",
                    "MB",
                    MainLine(MetricKeys.DatabaseMemory, "database"),
                    new ChartLine(MetricKeys.PoolerMemory, "pooler", "pooler")
                ),
            ],
            NeedsLocalDatabase
        ),
        new(
            "read-iops",
            "Read IOPS",
            new("sys_host_disk_read_count, the host's disks", "/s", MainLine(MetricKeys.DiskReads, "the host's disks")),
            [
                new(
                    "the host's disks (/proc/diskstats); blocks not found in shared buffers "
                        + "(pg_stat_database.blks_read, or pg_stat_io in PostgreSQL 16 and later)",
                    "/s",
                    MainLine(MetricKeys.DiskReads, "the host's disks"),
                    new ChartLine(MetricKeys.BlockReads, "blocks, including page cache hits", "middle")
                ),
            ],
            NeedsLocalDatabase
        ),
        new(
            "write-iops",
            "Write IOPS",
            new(
                "sys_host_disk_write_count, the host's disks",
                "/s",
                MainLine(MetricKeys.DiskWrites, "the host's disks")
            ),
            [
                new(
                    "the host's disks (/proc/diskstats); blocks and WAL written by the database "
                        + "(pg_stat_bgwriter, pg_stat_wal, and pg_stat_io in PostgreSQL 16 and later)",
                    "/s",
                    MainLine(MetricKeys.DiskWrites, "the host's disks"),
                    new ChartLine(MetricKeys.BlockWrites, "blocks and WAL", "middle")
                ),
            ],
            NeedsLocalDatabase
        ),
        new(
            "sessions",
            "Open sessions",
            new(
                "sql_conns; sql_statements_active",
                "",
                MainLine(MetricKeys.OpenSessions, "open"),
                new ChartLine(MetricKeys.ActiveSessions, "active statements", "middle")
            ),
            [
                new(
                    "pg_stat_activity by state",
                    "",
                    MainLine(MetricKeys.OpenSessions, "open"),
                    new ChartLine(MetricKeys.ActiveSessions, "active", "middle"),
                    new ChartLine(MetricKeys.IdleInTransaction, "idle in transaction", "rest")
                ),
            ],
            "needs the pg_monitor role"
        ),
        new(
            "connection-rate",
            "Connection rate",
            new(
                "sql_new_conns; sql_conn_failures",
                "/s",
                MainLine(MetricKeys.NewSessions, "new"),
                new ChartLine(MetricKeys.FailedSessions, "failed", "rest")
            ),
            [
                new(
                    "new sessions (pg_stat_database.sessions); most are opened before the run starts at 0 s",
                    "/s",
                    MainLine(MetricKeys.NewSessions, "new")
                ),
            ],
            "needs PostgreSQL 14 or later"
        ),
        new(
            "open-transactions",
            "Open transactions",
            new("sql_txns_open", "", MainLine(MetricKeys.OpenTransactions, "open")),
            [new("pg_stat_activity rows with an xact_start", "", MainLine(MetricKeys.OpenTransactions, "open"))],
            "needs the pg_monitor role"
        ),
        new(
            "contention",
            "SQL contention",
            new(
                "sql_distsql_contended_queries_count; txn_restarts_*",
                "/s",
                MainLine(MetricKeys.Contention, "contended statements"),
                new ChartLine(MetricKeys.Restarts, "restarts", "middle")
            ),
            [
                new(
                    "sessions in pg_stat_activity with wait_event_type Lock (rows, tables) or LWLock (internal)",
                    "",
                    MainLine(MetricKeys.WaitingForLock, "waiting for a lock"),
                    new ChartLine(MetricKeys.WaitsLwLock, "waiting for an LWLock", "middle")
                ),
            ],
            "needs the pg_monitor role"
        ),
        new(
            "kv-latency",
            "KV latency",
            new("exec_latency, percentiles per second", "ms", PercentileLines(MetricKeys.KvP50, MetricKeys.KvP99)),
            [
                new(
                    "PostgreSQL equivalent: mean block read time (pg_stat_database.blk_read_time / blks_read)",
                    "ms",
                    MainLine(MetricKeys.BlockReadTime, "mean")
                ),
            ],
            NeedsIoTiming
        ),
        new(
            "sql-memory",
            "SQL memory",
            new("sql_mem_root_current", "MB", MainLine(MetricKeys.SqlMemory, "SQL memory")),
            [
                new(
                    "PostgreSQL equivalent: sorts and hashes that spilled to disk (pg_stat_database.temp_bytes)",
                    "MB/s",
                    MainLine(MetricKeys.TemporaryFiles, "written")
                ),
            ],
            "needs a role that can read pg_stat_database"
        ),
        new(
            "wal-sync",
            "WAL sync latency",
            new(
                "storage_wal_fsync_latency, p99 per second",
                "ms",
                new ChartLine(MetricKeys.WalSyncP99, "p99", "strong")
            ),
            [
                new(
                    "mean (pg_stat_wal.wal_sync_time / wal_sync, or pg_stat_io in PostgreSQL 18 and later)",
                    "ms",
                    MainLine(MetricKeys.WalSyncTime, "mean")
                ),
            ],
            "needs track_wal_io_timing = on"
        ),
        new(
            "commit-latency",
            "Commit latency",
            new(
                "raft_process_logcommit_latency, percentiles per second",
                "ms",
                PercentileLines(MetricKeys.CommitP50, MetricKeys.CommitP99)
            ),
            [
                new(
                    "PostgreSQL does not measure commit latency; these sessions are in COMMIT, "
                        + "or wait for WALSync, WALWrite or SyncRep",
                    "",
                    MainLine(MetricKeys.WaitingForCommit, "waiting")
                )
                {
                    Title = "Sessions waiting to commit",
                },
            ],
            "needs the pg_monitor role"
        ),
        new(
            "kv-slots",
            "KV slots exhausted",
            new(
                "admission_granter_slots_exhausted_duration_kv, time per second",
                "ms",
                MainLine(MetricKeys.SlotsExhausted, "exhausted")
            ),
            [
                new(
                    "PostgreSQL equivalent: active sessions in excess of the number of cores",
                    "",
                    MainLine(MetricKeys.SessionsBeyondCores, "excess sessions")
                ),
            ],
            NeedsLocalDatabase
        ),
        new(
            "io-tokens",
            "IO tokens exhausted",
            new(
                "admission_granter_io_tokens_exhausted_duration_kv, time per second",
                "ms",
                MainLine(MetricKeys.TokensExhausted, "exhausted")
            ),
            [
                new(
                    "PostgreSQL equivalent: blocks written by backends "
                        + "(pg_stat_bgwriter.buffers_backend, or pg_stat_io in PostgreSQL 16 and later)",
                    "/s",
                    MainLine(MetricKeys.SessionWrites, "blocks")
                ),
            ],
            "needs a role that can read pg_stat_bgwriter"
        ),
        new(
            "cpu-queueing",
            "CPU queueing delay",
            new(
                "admission_wait_durations_kv, p99 per second",
                "ms",
                new ChartLine(MetricKeys.AdmissionWaitP99, "p99", "strong")
            ),
            [
                new(
                    "mean number of database processes waiting for a CPU (/proc/PID/schedstat)",
                    "",
                    MainLine(MetricKeys.RunQueue, "waiting")
                ),
            ],
            NeedsLocalDatabase
        ),
        new(
            "scheduling",
            "Scheduling latency",
            new(
                "go_scheduler_latency, percentiles per second",
                "ms",
                PercentileLines(MetricKeys.SchedulingP50, MetricKeys.SchedulingP99)
            ),
            [
                new(
                    "mean time that a database process waits for a CPU per time slice (/proc/PID/schedstat)",
                    "ms",
                    MainLine(MetricKeys.SchedulingMean, "mean")
                ),
            ],
            NeedsLocalDatabase
        ),
    ];

    private static ChartLine MainLine(string metric, string name) => new(metric, name, "strong");

    private static ChartLine[] PercentileLines(string p50, string p99) =>
        [new(p50, "p50", "strong"), new(p99, "p99", "middle")];
}
