using System.Globalization;

namespace Dcp.SystemTests.Cockroach.Fake;

/// <summary>
/// A node's counters, and its <c>/_status/vars</c>: names as documented, with the units of its version. Thread-safe.
/// </summary>
internal sealed class FakeNodeMetrics
{
    private static readonly string[] s_verbs = ["select", "insert", "update", "delete"];

    private readonly long[] _countsByVerb = new long[s_verbs.Length];
    private long _connectionCount;
    private long _rejectionCount;
    private long _restartCount;

    /// <summary>The number of accepted connections.</summary>
    internal long NewConnectionCount => Volatile.Read(ref _connectionCount);

    internal long SelectCount => Volatile.Read(ref _countsByVerb[0]);

    /// <summary>Time for which the slots of the admission queue have been exhausted; set by tests.</summary>
    internal TimeSpan SlotsExhaustedTime { get; set; }

    /// <summary>Goroutines that wait for a CPU, per CPU; set by tests.</summary>
    internal double RunnablePerCpu { get; set; }

    internal void RecordConnection() => Interlocked.Increment(ref _connectionCount);

    internal void RecordRejection() => Interlocked.Increment(ref _rejectionCount);

    internal void RecordRestart() => Interlocked.Increment(ref _restartCount);

    internal void RecordStatement(string sql)
    {
        var trimmedSql = sql.TrimStart();
        for (var i = 0; i < s_verbs.Length; i++)
        {
            if (trimmedSql.StartsWith(s_verbs[i], StringComparison.OrdinalIgnoreCase))
                Interlocked.Increment(ref _countsByVerb[i]);
        }
    }

    internal string FormatPage(
        int nodeId,
        FakeVersion version,
        int connectionCount,
        int openTransactions,
        int activeStatements
    )
    {
        var exhaustedDuration = version.HasNanosecondMetrics
            ? SlotsExhaustedTime.TotalNanoseconds
            : SlotsExhaustedTime.TotalMicroseconds;
        var countLines = string.Concat(
            s_verbs.Select(
                (verb, i) => $"sql_{verb}_count{{node_id=\"{nodeId}\"}} {Volatile.Read(ref _countsByVerb[i])}\n"
            )
        );
        return string.Create(
                CultureInfo.InvariantCulture,
                $$"""
                # A stand-in for CockroachDB, in front of PostgreSQL.
                # TYPE build_timestamp gauge
                build_timestamp{tag="{{version.Tag}}",node_id="{{nodeId}}"} 1
                sql_conns{node_id="{{nodeId}}"} {{connectionCount}}
                sql_new_conns{node_id="{{nodeId}}"} {{NewConnectionCount}}
                sql_conn_failures{node_id="{{nodeId}}"} {{Volatile.Read(ref _rejectionCount)}}
                sql_txns_open{node_id="{{nodeId}}"} {{openTransactions}}
                sql_statements_active{node_id="{{nodeId}}"} {{activeStatements}}
                txn_restarts_serializable{node_id="{{nodeId}}"} {{Volatile.Read(ref _restartCount)}}
                admission_granter_slots_exhausted_duration_kv{node_id="{{nodeId}}"} {{exhaustedDuration}}
                admission_wait_durations_kv_sum{node_id="{{nodeId}}"} 0
                admission_wait_durations_kv_count{node_id="{{nodeId}}"} 0
                sys_runnable_goroutines_per_cpu{node_id="{{nodeId}}"} {{RunnablePerCpu}}

                """
            ) + countLines;
    }
}
