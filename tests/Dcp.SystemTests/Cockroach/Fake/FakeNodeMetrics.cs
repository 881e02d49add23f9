using System.Globalization;

namespace Dcp.SystemTests.Cockroach.Fake;

/// <summary>
/// A node's counters, and its <c>/_status/vars</c>: names as documented, with the units of its version. Any thread.
/// </summary>
internal sealed class FakeNodeMetrics
{
    private static readonly string[] s_verbs = ["select", "insert", "update", "delete"];

    private readonly long[] _byVerb = new long[s_verbs.Length];
    private long _connections;
    private long _failures;
    private long _restarts;

    /// <summary>Connections that were taken.</summary>
    internal long NewConnections => Volatile.Read(ref _connections);

    internal long Selects => Volatile.Read(ref _byVerb[0]);

    /// <summary>Time for which the slots of the admission queue have been exhausted; set by tests.</summary>
    internal TimeSpan SlotsExhausted { get; set; }

    /// <summary>Goroutines that wait for a CPU, for each CPU; for tests to say.</summary>
    internal double RunnablePerCpu { get; set; }

    internal void RecordConnection() => Interlocked.Increment(ref _connections);

    internal void RecordRejection() => Interlocked.Increment(ref _failures);

    internal void RecordRestart() => Interlocked.Increment(ref _restarts);

    internal void RecordStatement(string sql)
    {
        var head = sql.TrimStart();
        for (var i = 0; i < s_verbs.Length; i++)
        {
            if (head.StartsWith(s_verbs[i], StringComparison.OrdinalIgnoreCase))
                Interlocked.Increment(ref _byVerb[i]);
        }
    }

    internal string FormatPage(int node, FakeVersion version, int open, int inTransaction, int active)
    {
        var exhausted = version.CountsNanoseconds ? SlotsExhausted.TotalNanoseconds : SlotsExhausted.TotalMicroseconds;
        var counts = string.Concat(
            s_verbs.Select((verb, i) => $"sql_{verb}_count{{node_id=\"{node}\"}} {Volatile.Read(ref _byVerb[i])}\n")
        );
        return string.Create(
                CultureInfo.InvariantCulture,
                $$"""
                # A stand-in for CockroachDB, in front of PostgreSQL.
                # TYPE build_timestamp gauge
                build_timestamp{tag="{{version.Tag}}",node_id="{{node}}"} 1
                sql_conns{node_id="{{node}}"} {{open}}
                sql_new_conns{node_id="{{node}}"} {{NewConnections}}
                sql_conn_failures{node_id="{{node}}"} {{Volatile.Read(ref _failures)}}
                sql_txns_open{node_id="{{node}}"} {{inTransaction}}
                sql_statements_active{node_id="{{node}}"} {{active}}
                txn_restarts_serializable{node_id="{{node}}"} {{Volatile.Read(ref _restarts)}}
                admission_granter_slots_exhausted_duration_kv{node_id="{{node}}"} {{exhausted}}
                admission_wait_durations_kv_sum{node_id="{{node}}"} 0
                admission_wait_durations_kv_count{node_id="{{node}}"} 0
                sys_runnable_goroutines_per_cpu{node_id="{{node}}"} {{RunnablePerCpu}}

                """
            ) + counts;
    }
}
