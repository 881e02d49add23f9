using Dcp.Workload.Connections;
using Dcp.Workload.Results;
using Npgsql;

namespace Dcp.Workload.Workloads.Ledger;

/// <summary>Compares the ledger's rows with each other, and with the answers that the clients counted.</summary>
internal static class LedgerAudit
{
    private const string Table = LedgerWorkload.Table;

    private const string MissingSql = $"""
        SELECT client, last_answered FROM {Table} WHERE last_answered > 0 EXCEPT SELECT client, attempt FROM {Table}
        """;

    // A write was not acknowledged if its client's next write names an earlier one.
    private const string TotalsSql = $"""
        SELECT (SELECT count(*) FROM {Table}), count(*), count(*) FILTER (WHERE next_names < attempt),
            (SELECT count(*) FROM ({MissingSql}) AS missing), coalesce(max(gap), 0), coalesce(max(client_gap), 0)
        FROM (SELECT attempt, lead(last_answered) OVER (PARTITION BY client ORDER BY attempt) AS next_names,
                ms - lag(ms) OVER (ORDER BY ms) AS gap,
                ms - lag(ms) OVER (PARTITION BY client ORDER BY attempt) AS client_gap
            FROM (SELECT client, attempt, last_answered, extract(epoch FROM min(written_at))::FLOAT8 * 1000 AS ms
                FROM {Table} GROUP BY client, attempt, last_answered) AS writes) AS steps
        """;

    public static async Task CheckAsync(VerificationQueries queries, CancellationToken cancellation)
    {
        var rows = await queries.CountAsync($"SELECT count(*) FROM {Table}", cancellation);
        await queries.CheckAsync(
            "every acknowledged write that a later one names exists",
            rows,
            $"SELECT client::TEXT || ', write ' || last_answered::TEXT FROM ({MissingSql}) AS missing",
            cancellation
        );
        await queries.CheckAsync(
            "no write was applied twice",
            rows,
            $"""
            SELECT client::TEXT || ', write ' || attempt::TEXT FROM {Table} GROUP BY client, attempt HAVING count(*) > 1
            """,
            cancellation
        );
    }

    /// <param name="answered">The writes that were acknowledged since the table was empty.</param>
    public static async Task<LedgerTotals> ReadTotalsAsync(
        NpgsqlConnection connection,
        long answered,
        CancellationToken cancellation
    )
    {
        return (await connection.QueryRowsAsync(TotalsSql, Read, cancellation))[0];

        LedgerTotals Read(NpgsqlDataReader row)
        {
            var (rows, writes, unacknowledged) = (row.GetInt64(0), row.GetInt64(1), row.GetInt64(2));

            // No row names a client's last write, so only the count of answers shows its loss.
            var lost = Math.Max(row.GetInt64(3), answered - (writes - unacknowledged));
            return new(rows, lost, rows - writes, writes - (answered - lost), row.GetDouble(4), row.GetDouble(5));
        }
    }
}
