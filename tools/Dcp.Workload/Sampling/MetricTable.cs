namespace Dcp.Workload.Sampling;

/// <summary>
/// The keys of <see cref="Results.MetricSample.Values"/>, which are stable across versions. CPU is a percentage of all
/// cores, so that the values for one host can be summed.
/// </summary>
internal static class MetricTable
{
    private static readonly Dictionary<string, string> s_units = [];

    public static readonly string Queries = Add("db.queries.rate", "/s");

    /// <summary>Transactions per second, as the database counts them.</summary>
    public static readonly string Transactions = Add("db.transactions.rate", "/s");
    public static readonly string OpenTransactions = Add("db.transactions.open", "");
    public static readonly string OpenSessions = Add("db.sessions.open", "");
    public static readonly string ActiveSessions = Add("db.sessions.active", "");
    public static readonly string IdleInTransaction = Add("db.sessions.idle_in_transaction", "");
    public static readonly string WaitingForLock = Add("db.sessions.waiting_for_lock", "");
    public static readonly string NewSessions = Add("db.sessions.rate", "/s");
    public static readonly string FailedSessions = Add("db.sessions.failed.rate", "/s");

    /// <summary>Active sessions in excess of the number of cores.</summary>
    public static readonly string SessionsBeyondCores = Add("db.sessions.beyond_cores", "");

    /// <summary>Active sessions waiting for a lock (Lock).</summary>
    public static readonly string WaitsLock = Add("db.waits.lock", "");

    /// <summary>Active sessions waiting for a lightweight lock (LWLock).</summary>
    public static readonly string WaitsLwLock = Add("db.waits.lwlock", "");

    /// <summary>Active sessions waiting for the disk (IO).</summary>
    public static readonly string WaitsIo = Add("db.waits.io", "");

    /// <summary>Active sessions waiting for something else.</summary>
    public static readonly string WaitsOther = Add("db.waits.other", "");

    /// <summary>Active sessions that are running or waiting for a CPU.</summary>
    public static readonly string WaitsNone = Add("db.waits.none", "");

    /// <summary>Sessions waiting for a commit to reach the disk.</summary>
    public static readonly string WaitingForCommit = Add("db.sessions.waiting_for_commit", "");
    public static readonly string LocksWaiting = Add("db.locks.waiting", "");
    public static readonly string Deadlocks = Add("db.deadlocks.rate", "/s");
    public static readonly string Contention = Add("db.contention.rate", "/s");
    public static readonly string Restarts = Add("db.restarts.rate", "/s");
    public static readonly string StatementMean = Add("db.statement.mean.ms", "ms");
    public static readonly string ServiceP50 = Add("db.service.p50.ms", "ms");
    public static readonly string ServiceP99 = Add("db.service.p99.ms", "ms");
    public static readonly string KvP50 = Add("db.kv.p50.ms", "ms");
    public static readonly string KvP99 = Add("db.kv.p99.ms", "ms");
    public static readonly string BlockReadTime = Add("db.block.read.ms", "ms");
    public static readonly string WalSyncTime = Add("db.wal.sync.ms", "ms");
    public static readonly string WalSyncP99 = Add("db.wal.sync.p99.ms", "ms");
    public static readonly string WalSyncs = Add("db.wal.sync.rate", "/s");
    public static readonly string CommitMean = Add("db.commit.mean.ms", "ms");
    public static readonly string CommitP50 = Add("db.commit.p50.ms", "ms");
    public static readonly string CommitP99 = Add("db.commit.p99.ms", "ms");
    public static readonly string BlockReads = Add("db.reads.rate", "/s");
    public static readonly string BlockWrites = Add("db.writes.rate", "/s");

    /// <summary>Blocks written by client backends, per second.</summary>
    public static readonly string SessionWrites = Add("db.writes.by_sessions.rate", "/s");

    /// <summary>Data that sorts and hashes spilled to disk.</summary>
    public static readonly string TemporaryFiles = Add("db.temporary.rate", "MB/s");

    /// <summary>Time per second during which KV slots were exhausted.</summary>
    public static readonly string SlotsExhausted = Add("db.slots_exhausted.ms", "ms");

    /// <summary>Time per second during which IO tokens were exhausted.</summary>
    public static readonly string TokensExhausted = Add("db.tokens_exhausted.ms", "ms");

    /// <summary>Admission wait, p99.</summary>
    public static readonly string AdmissionWaitP99 = Add("db.queue.p99.ms", "ms");

    /// <summary>Database processes waiting for a CPU.</summary>
    public static readonly string RunQueue = Add("db.cpu.queue", "");

    /// <summary>Mean wait for a CPU per time slice.</summary>
    public static readonly string SchedulingMean = Add("db.scheduling.mean.ms", "ms");
    public static readonly string SchedulingP50 = Add("db.scheduling.p50.ms", "ms");
    public static readonly string SchedulingP99 = Add("db.scheduling.p99.ms", "ms");
    public static readonly string DatabaseCpu = Add("db.cpu.percent", "% of the host");
    public static readonly string DatabaseMemory = Add("db.memory.mb", "MB");
    public static readonly string GoAllocated = Add("db.memory.go.mb", "MB");
    public static readonly string CgoAllocated = Add("db.memory.cgo.mb", "MB");
    public static readonly string SqlMemory = Add("db.memory.sql.mb", "MB");
    public static readonly string PoolerCpu = Add("dcp.cpu.percent", "% of the host");
    public static readonly string PoolerMemory = Add("dcp.memory.mb", "MB");

    /// <summary>Clients that have a server connection or are idle.</summary>
    public static readonly string PoolerClientsActive = Add("dcp.clients.active", "");
    public static readonly string PoolerClientsWaiting = Add("dcp.clients.waiting", "");
    public static readonly string PoolerServersActive = Add("dcp.servers.active", "");
    public static readonly string PoolerServersIdle = Add("dcp.servers.idle", "");
    public static readonly string PoolerMaxWait = Add("dcp.maxwait.ms", "ms");
    public static readonly string GeneratorCpu = Add("load.cpu.percent", "% of the host");
    public static readonly string HostCpu = Add("host.cpu.percent", "% of the host");

    /// <summary>Share of time in which at least one process on the host waited for a CPU.</summary>
    public static readonly string HostCpuPressure = Add("host.cpu.pressure.percent", "%");
    public static readonly string DiskReads = Add("host.disk.reads.rate", "/s");
    public static readonly string DiskWrites = Add("host.disk.writes.rate", "/s");

    /// <summary>The unit of each key; empty for a plain number.</summary>
    public static IReadOnlyDictionary<string, string> Units => s_units;

    private static string Add(string key, string unit)
    {
        s_units.Add(key, unit);
        return key;
    }
}

internal static class MetricValues
{
    /// <summary>Sets a metric only if the value is known and finite.</summary>
    public static void SetIfKnown(this IDictionary<string, double> values, string key, double? value, double factor = 1)
    {
        if (value is { } number && double.IsFinite(number))
            values[key] = number * factor;
    }
}
