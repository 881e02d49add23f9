namespace Dcp.Workload.Sampling;

/// <summary>
/// The keys of <see cref="Results.MetricSample.Values"/>, which are stable across versions. CPU is a percentage of all
/// cores, so that the metrics for one host can be summed.
/// </summary>
internal static class MetricKeys
{
    private static readonly Dictionary<string, string> s_units = [];

    public static readonly string Queries = Register("db.queries.rate", "/s");

    /// <summary>Transactions per second, as the database counts them.</summary>
    public static readonly string Transactions = Register("db.transactions.rate", "/s");
    public static readonly string OpenTransactions = Register("db.transactions.open", "");
    public static readonly string OpenSessions = Register("db.sessions.open", "");
    public static readonly string ActiveSessions = Register("db.sessions.active", "");
    public static readonly string IdleInTransaction = Register("db.sessions.idle_in_transaction", "");
    public static readonly string WaitingForLock = Register("db.sessions.waiting_for_lock", "");
    public static readonly string NewSessions = Register("db.sessions.rate", "/s");
    public static readonly string FailedSessions = Register("db.sessions.failed.rate", "/s");

    /// <summary>Active sessions in excess of the number of cores.</summary>
    public static readonly string SessionsBeyondCores = Register("db.sessions.beyond_cores", "");

    /// <summary>Active sessions waiting for a lock (Lock).</summary>
    public static readonly string WaitsLock = Register("db.waits.lock", "");

    /// <summary>Active sessions waiting for a lightweight lock (LWLock).</summary>
    public static readonly string WaitsLwLock = Register("db.waits.lwlock", "");

    /// <summary>Active sessions waiting for the disk (IO).</summary>
    public static readonly string WaitsIo = Register("db.waits.io", "");

    /// <summary>Active sessions waiting for something else.</summary>
    public static readonly string WaitsOther = Register("db.waits.other", "");

    /// <summary>Active sessions that are running or waiting for a CPU.</summary>
    public static readonly string WaitsNone = Register("db.waits.none", "");

    /// <summary>Sessions waiting for a commit to reach the disk.</summary>
    public static readonly string WaitingForCommit = Register("db.sessions.waiting_for_commit", "");
    public static readonly string LocksWaiting = Register("db.locks.waiting", "");
    public static readonly string Deadlocks = Register("db.deadlocks.rate", "/s");
    public static readonly string Contention = Register("db.contention.rate", "/s");
    public static readonly string Restarts = Register("db.restarts.rate", "/s");
    public static readonly string StatementMean = Register("db.statement.mean.ms", "ms");
    public static readonly string ServiceP50 = Register("db.service.p50.ms", "ms");
    public static readonly string ServiceP99 = Register("db.service.p99.ms", "ms");
    public static readonly string KvP50 = Register("db.kv.p50.ms", "ms");
    public static readonly string KvP99 = Register("db.kv.p99.ms", "ms");
    public static readonly string BlockReadTime = Register("db.block.read.ms", "ms");
    public static readonly string WalSyncTime = Register("db.wal.sync.ms", "ms");
    public static readonly string WalSyncP99 = Register("db.wal.sync.p99.ms", "ms");
    public static readonly string WalSyncs = Register("db.wal.sync.rate", "/s");

    /// <summary>An estimate from one sample, which is too noisy for a chart.</summary>
    public static readonly string CommitMean = Register("db.commit.mean.ms", "ms");
    public static readonly string CommitP50 = Register("db.commit.p50.ms", "ms");
    public static readonly string CommitP99 = Register("db.commit.p99.ms", "ms");
    public static readonly string BlockReads = Register("db.reads.rate", "/s");
    public static readonly string BlockWrites = Register("db.writes.rate", "/s");

    /// <summary>Blocks written by client backends, per second.</summary>
    public static readonly string SessionWrites = Register("db.writes.by_sessions.rate", "/s");

    /// <summary>Data that sorts and hashes spilled to disk.</summary>
    public static readonly string TemporaryFiles = Register("db.temporary.rate", "MB/s");

    /// <summary>Time per second during which KV slots were exhausted.</summary>
    public static readonly string SlotsExhausted = Register("db.slots_exhausted.ms", "ms");

    /// <summary>Time per second during which IO tokens were exhausted.</summary>
    public static readonly string TokensExhausted = Register("db.tokens_exhausted.ms", "ms");

    /// <summary>Admission wait, p99.</summary>
    public static readonly string AdmissionWaitP99 = Register("db.queue.p99.ms", "ms");

    /// <summary>Database processes waiting for a CPU.</summary>
    public static readonly string RunQueue = Register("db.cpu.queue", "");

    /// <summary>Mean wait for a CPU per time slice.</summary>
    public static readonly string SchedulingMean = Register("db.scheduling.mean.ms", "ms");
    public static readonly string SchedulingP50 = Register("db.scheduling.p50.ms", "ms");
    public static readonly string SchedulingP99 = Register("db.scheduling.p99.ms", "ms");
    public static readonly string DatabaseCpu = Register("db.cpu.percent", "% of the host");
    public static readonly string DatabaseMemory = Register("db.memory.mb", "MB");
    public static readonly string GoAllocated = Register("db.memory.go.mb", "MB");
    public static readonly string CgoAllocated = Register("db.memory.cgo.mb", "MB");
    public static readonly string SqlMemory = Register("db.memory.sql.mb", "MB");
    public static readonly string PoolerCpu = Register("dcp.cpu.percent", "% of the host");
    public static readonly string PoolerMemory = Register("dcp.memory.mb", "MB");

    /// <summary>Clients that have a server connection or are idle.</summary>
    public static readonly string PoolerClientsActive = Register("dcp.clients.active", "");
    public static readonly string PoolerClientsWaiting = Register("dcp.clients.waiting", "");
    public static readonly string PoolerServersActive = Register("dcp.servers.active", "");
    public static readonly string PoolerServersIdle = Register("dcp.servers.idle", "");
    public static readonly string PoolerMaxWait = Register("dcp.maxwait.ms", "ms");
    public static readonly string GeneratorCpu = Register("load.cpu.percent", "% of the host");
    public static readonly string HostCpu = Register("host.cpu.percent", "% of the host");

    /// <summary>Share of time in which at least one process on the host waited for a CPU.</summary>
    public static readonly string HostCpuPressure = Register("host.cpu.pressure.percent", "%");
    public static readonly string DiskReads = Register("host.disk.reads.rate", "/s");
    public static readonly string DiskWrites = Register("host.disk.writes.rate", "/s");

    /// <summary>The unit of each key; empty for a plain number.</summary>
    public static IReadOnlyDictionary<string, string> Units => s_units;

    private static string Register(string key, string unit)
    {
        s_units.Add(key, unit);
        return key;
    }
}

internal static class MetricValues
{
    /// <summary>Sets a metric only if the value is known and finite.</summary>
    public static void SetIfKnown(
        this IDictionary<string, double> metrics,
        string key,
        double? value,
        double factor = 1
    )
    {
        if (value is { } number && double.IsFinite(number))
            metrics[key] = number * factor;
    }
}
