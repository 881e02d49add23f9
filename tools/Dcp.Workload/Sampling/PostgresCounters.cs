using System.Globalization;
using Dcp.Workload.Connections;
using Npgsql;

namespace Dcp.Workload.Sampling;

/// <summary>
/// PostgreSQL's counters as rates: transactions, sessions, blocks and WAL. The views that hold them depend on the
/// version (14 to 19).
/// </summary>
internal sealed class PostgresCounters(TimeProvider time)
{
    // Since 14: sessions and pg_stat_wal.
    private const string CommonColumns = """
        d.xact_commit + d.xact_rollback as transactions, d.sessions, d.deadlocks, d.temp_bytes, d.blks_read, d.blk_read_time,
        current_setting('track_io_timing')::bool as timed, current_setting('track_wal_io_timing')::bool as wal_timed
        """;

    // Versions before 16 have no pg_stat_io: reads are counted by database, writes by the process that wrote.
    private const string Query14 = $"""
        select {CommonColumns}, d.blks_read as reads, b.buffers_checkpoint + b.buffers_clean + b.buffers_backend + w.wal_write as writes,
            b.buffers_backend as session_writes, w.wal_sync as syncs, w.wal_sync_time as sync_time
        from pg_stat_database d, pg_stat_bgwriter b, pg_stat_wal w where d.datname = current_database()
        """;

    private const string Query16 = $"""
        select {CommonColumns}, i.reads, i.writes + w.wal_write as writes, i.session_writes, w.wal_sync as syncs, w.wal_sync_time as sync_time
        from pg_stat_database d, pg_stat_wal w, ({IoQuery}) i where d.datname = current_database()
        """;

    // Since 18, pg_stat_io includes WAL, and one read or write can span many blocks, so blocks are derived from bytes.
    private const string Query18 = $"""
        select {CommonColumns}, i.reads, i.writes, i.session_writes, i.syncs, i.sync_time
        from pg_stat_database d, ({IoQuery18}) i where d.datname = current_database()
        """;

    private const string IoQuery = """
        select sum(reads) as reads, sum(writes) as writes,
            sum(writes) filter (where backend_type = 'client backend' and object = 'relation') as session_writes
        from pg_stat_io
        """;

    private const string IoQuery18 = """
        select sum(read_bytes) / min(block_size) as reads, sum(write_bytes) / min(block_size) as writes,
            sum(write_bytes) filter (where backend_type = 'client backend' and object = 'relation') / min(block_size) as session_writes,
            sum(fsyncs) filter (where object = 'wal') as syncs, sum(fsync_time) filter (where object = 'wal') as sync_time
        from pg_stat_io, (select current_setting('block_size')::numeric as block_size) b
        """;

    private readonly CounterSet _counters = new(time);

    public async Task ReadAsync(
        NpgsqlConnection connection,
        IDictionary<string, double> metrics,
        CancellationToken cancellation
    )
    {
        var rows = await connection.QueryRowsAsync(
            GetQuery(connection.PostgreSqlVersion.Major),
            row => Enumerable.Range(0, row.FieldCount).ToDictionary(row.GetName, row.GetValue),
            cancellation
        );
        if (rows is not [var columns])
            return;
        var totals = columns
            .Where(column => column.Value is long or decimal or double)
            .ToDictionary(column => column.Key, column => Convert.ToDouble(column.Value, CultureInfo.InvariantCulture));
        Translate(totals, columns["timed"] is true, columns["wal_timed"] is true, metrics);
    }

    /// <param name="isIoTimed">
    /// True if the server times block reads. Otherwise it reports 0, which must be ignored.
    /// </param>
    /// <param name="isWalTimed">The same for WAL syncs.</param>
    internal void Translate(
        IReadOnlyDictionary<string, double> totals,
        bool isIoTimed,
        bool isWalTimed,
        IDictionary<string, double> metrics
    )
    {
        var deltas = _counters.Update(totals);
        metrics.SetIfKnown(MetricKeys.Transactions, deltas.Rate("transactions"));
        metrics.SetIfKnown(MetricKeys.NewSessions, deltas.Rate("sessions"));
        metrics.SetIfKnown(MetricKeys.Deadlocks, deltas.Rate("deadlocks"));
        metrics.SetIfKnown(MetricKeys.TemporaryFiles, deltas.Rate("temp_bytes"), 1e-6);
        metrics.SetIfKnown(MetricKeys.BlockReads, deltas.Rate("reads"));
        metrics.SetIfKnown(MetricKeys.BlockWrites, deltas.Rate("writes"));
        metrics.SetIfKnown(MetricKeys.SessionWrites, deltas.Rate("session_writes"));
        metrics.SetIfKnown(MetricKeys.WalSyncs, deltas.Rate("syncs"));
        if (isIoTimed)
            metrics.SetIfKnown(MetricKeys.BlockReadTime, deltas.Ratio("blk_read_time", "blks_read"));
        if (isWalTimed)
            metrics.SetIfKnown(MetricKeys.WalSyncTime, deltas.Ratio("sync_time", "syncs"));
    }

    private static string GetQuery(int version) =>
        version switch
        {
            < 16 => Query14,
            < 18 => Query16,
            _ => Query18,
        };
}
