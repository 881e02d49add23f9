using Dcp.Workload.Sampling;

namespace Dcp.Workload.Report.Charts;

/// <summary>
/// The eighteen charts of CockroachDB's DB Console that show the effect of pooling, in their usual order, each with its
/// closest equivalent on PostgreSQL.
/// </summary>
internal static class DatabaseCharts
{
    private const string NeedsLocalDatabase = "needs the database to run on the same host as the load generator";
    private const string NeedsIoTiming = "needs track_io_timing = on";

    private static readonly ChartLine[] Cpu =
    [
        new(MetricTable.DatabaseCpu, "database", "strong"),
        new(MetricTable.PoolerCpu, "pooler", "pooler"),
        new(MetricTable.GeneratorCpu, "clients", "rest"),
    ];

    public static IReadOnlyList<DatabaseChart> All { get; } =
    [
        new(
            "queries",
            "Queries per second",
            new(
                "sql_select_count + sql_insert_count + sql_update_count + sql_delete_count",
                "/s",
                Line(MetricTable.Queries, "statements")
            ),
            [
                new(
                    "pg_stat_statements.calls; pg_stat_database.xact_commit + xact_rollback",
                    "/s",
                    Line(MetricTable.Queries, "statements"),
                    new ChartLine(MetricTable.Transactions, "transactions", "middle")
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
                Percentiles(MetricTable.ServiceP50, MetricTable.ServiceP99)
            ),
            [
                new(
                    "mean execution time (pg_stat_statements.total_exec_time / calls); PostgreSQL has no percentiles",
                    "ms",
                    Line(MetricTable.StatementMean, "mean")
                ),
            ],
            "needs the pg_stat_statements extension"
        ),
        new(
            "cpu",
            "CPU percent",
            new("sys_cpu_combined_percent_normalized; percent of all cores", "%", Cpu) { Stacked = true },
            [new("percent of all cores, by process (/proc/PID/stat)", "%", Cpu) { Stacked = true }],
            NeedsLocalDatabase
        ),
        new(
            "memory",
            "Memory usage",
            new(
                "sys_rss, sys_go_allocbytes, sys_cgo_allocbytes",
                "MB",
                Line(MetricTable.DatabaseMemory, "resident"),
                new ChartLine(MetricTable.GoAllocated, "Go", "middle"),
                new ChartLine(MetricTable.CgoAllocated, "C", "faint"),
                new ChartLine(MetricTable.PoolerMemory, "pooler", "pooler")
            ),
            [
                new(
                    "all processes, with shared memory counted once (PSS in /proc/PID/smaps_rollup)",
                    "MB",
                    Line(MetricTable.DatabaseMemory, "database"),
                    new ChartLine(MetricTable.PoolerMemory, "pooler", "pooler")
                ),
            ],
            NeedsLocalDatabase
        ),
        new(
            "read-iops",
            "Read IOPS",
            new("sys_host_disk_read_count, the host's disks", "/s", Line(MetricTable.DiskReads, "the host's disks")),
            [
                new(
                    "the host's disks (/proc/diskstats); blocks not found in shared buffers "
                        + "(pg_stat_database.blks_read, or pg_stat_io in PostgreSQL 16 and later)",
                    "/s",
                    Line(MetricTable.DiskReads, "the host's disks"),
                    new ChartLine(MetricTable.BlockReads, "blocks, including page cache hits", "middle")
                ),
            ],
            NeedsLocalDatabase
        ),
        new(
            "write-iops",
            "Write IOPS",
            new("sys_host_disk_write_count, the host's disks", "/s", Line(MetricTable.DiskWrites, "the host's disks")),
            [
                new(
                    "the host's disks (/proc/diskstats); blocks and WAL written by the database "
                        + "(pg_stat_bgwriter, pg_stat_wal, and pg_stat_io in PostgreSQL 16 and later)",
                    "/s",
                    Line(MetricTable.DiskWrites, "the host's disks"),
                    new ChartLine(MetricTable.BlockWrites, "blocks and WAL", "middle")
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
                Line(MetricTable.OpenSessions, "open"),
                new ChartLine(MetricTable.ActiveSessions, "active statements", "middle")
            ),
            [
                new(
                    "pg_stat_activity by state",
                    "",
                    Line(MetricTable.OpenSessions, "open"),
                    new ChartLine(MetricTable.ActiveSessions, "active", "middle"),
                    new ChartLine(MetricTable.IdleInTransaction, "idle in transaction", "rest")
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
                Line(MetricTable.NewSessions, "new"),
                new ChartLine(MetricTable.FailedSessions, "failed", "rest")
            ),
            [
                new(
                    "new sessions (pg_stat_database.sessions); most are opened before the run starts at 0 s",
                    "/s",
                    Line(MetricTable.NewSessions, "new")
                ),
            ],
            "needs PostgreSQL 14 or later"
        ),
        new(
            "open-transactions",
            "Open transactions",
            new("sql_txns_open", "", Line(MetricTable.OpenTransactions, "open")),
            [new("pg_stat_activity rows with an xact_start", "", Line(MetricTable.OpenTransactions, "open"))],
            "needs the pg_monitor role"
        ),
        new(
            "contention",
            "SQL contention",
            new(
                "sql_distsql_contended_queries_count; txn_restarts_*",
                "/s",
                Line(MetricTable.Contention, "contended statements"),
                new ChartLine(MetricTable.Restarts, "restarts", "middle")
            ),
            [
                new(
                    "sessions in pg_stat_activity with wait_event_type Lock (rows, tables) or LWLock (internal)",
                    "",
                    Line(MetricTable.WaitingForLock, "waiting for a lock"),
                    new ChartLine(MetricTable.WaitsLwLock, "waiting for an LWLock", "middle")
                ),
            ],
            "needs the pg_monitor role"
        ),
        new(
            "kv-latency",
            "KV latency",
            new("exec_latency, percentiles per second", "ms", Percentiles(MetricTable.KvP50, MetricTable.KvP99)),
            [
                new(
                    "PostgreSQL equivalent: mean block read time (pg_stat_database.blk_read_time / blks_read)",
                    "ms",
                    Line(MetricTable.BlockReadTime, "mean")
                ),
            ],
            NeedsIoTiming
        ),
        new(
            "sql-memory",
            "SQL memory",
            new("sql_mem_root_current", "MB", Line(MetricTable.SqlMemory, "SQL memory")),
            [
                new(
                    "PostgreSQL equivalent: sorts and hashes that spilled to disk (pg_stat_database.temp_bytes)",
                    "MB/s",
                    Line(MetricTable.TemporaryFiles, "written")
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
                new ChartLine(MetricTable.WalSyncP99, "p99", "strong")
            ),
            [
                new(
                    "mean (pg_stat_wal.wal_sync_time / wal_sync, or pg_stat_io in PostgreSQL 18 and later)",
                    "ms",
                    Line(MetricTable.WalSyncTime, "mean")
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
                Percentiles(MetricTable.CommitP50, MetricTable.CommitP99)
            ),
            [
                new("mean time of COMMIT (pg_stat_statements)", "ms", Line(MetricTable.CommitMean, "mean")),
                new(
                    "sessions waiting to commit (wait_event WALSync, WALWrite, SyncRep), "
                        + "because no separate COMMIT statements were recorded",
                    "",
                    Line(MetricTable.WaitingForCommit, "waiting")
                ),
            ],
            "needs the pg_monitor role"
        ),
        new(
            "kv-slots",
            "KV slots exhausted",
            new(
                "admission_granter_slots_exhausted_duration_kv, time per second",
                "ms",
                Line(MetricTable.SlotsExhausted, "exhausted")
            ),
            [
                new(
                    "PostgreSQL equivalent: active sessions in excess of the number of cores",
                    "",
                    Line(MetricTable.SessionsBeyondCores, "excess sessions")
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
                Line(MetricTable.TokensExhausted, "exhausted")
            ),
            [
                new(
                    "PostgreSQL equivalent: blocks written by backends "
                        + "(pg_stat_bgwriter.buffers_backend, or pg_stat_io in PostgreSQL 16 and later)",
                    "/s",
                    Line(MetricTable.SessionWrites, "blocks")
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
                new ChartLine(MetricTable.AdmissionWaitP99, "p99", "strong")
            ),
            [
                new(
                    "mean number of database processes waiting for a CPU (/proc/PID/schedstat)",
                    "",
                    Line(MetricTable.RunQueue, "waiting")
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
                Percentiles(MetricTable.SchedulingP50, MetricTable.SchedulingP99)
            ),
            [
                new(
                    "mean time that a database process waits for a CPU per time slice (/proc/PID/schedstat)",
                    "ms",
                    Line(MetricTable.SchedulingMean, "mean")
                ),
            ],
            NeedsLocalDatabase
        ),
    ];

    private static ChartLine Line(string metric, string name) => new(metric, name, "strong");

    private static ChartLine[] Percentiles(string p50, string p99) =>
        [new(p50, "p50", "strong"), new(p99, "p99", "middle")];
}
