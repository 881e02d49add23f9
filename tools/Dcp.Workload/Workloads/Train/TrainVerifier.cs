using Npgsql;

namespace Dcp.Workload.Workloads.Train;

/// <summary>
/// Compares the events with the ledger of all events ever added. A ledger row is committed in the same transaction as
/// its events, so it is correct even if a client's connection broke during a commit.
/// </summary>
internal sealed class TrainVerifier(TrainVariant variant, NpgsqlConnection connection)
{
    public Task<IReadOnlyList<WorkloadCheck>> RunAsync(CancellationToken cancellation) =>
        VerificationQueries.RunAsync(connection, queries => CheckAsync(queries, cancellation), cancellation);

    private async Task CheckAsync(VerificationQueries queries, CancellationToken cancellation)
    {
        var (events, status, archive) = (variant.Table, variant.StatusTable, variant.ArchiveTable);
        var ledger = $"(SELECT unnest(event_ids) AS id FROM {variant.LedgerTable})";
        var allIds = $"(SELECT id FROM {events} UNION ALL SELECT id FROM {archive})";
        var addedCount = await queries.CountAsync(
            $"SELECT coalesce(sum(cardinality(event_ids)), 0) FROM {variant.LedgerTable}",
            cancellation
        );
        var eventCount = await queries.CountAsync($"SELECT count(*) FROM {events}", cancellation);
        var archivedCount = await queries.CountAsync($"SELECT count(*) FROM {archive}", cancellation);
        var statusCount = await queries.CountAsync($"SELECT count(*) FROM {status}", cancellation);

        await queries.CheckAsync(
            $"every event that was added is in {events} or in {archive}",
            addedCount,
            $"SELECT l.id::TEXT FROM {ledger} AS l LEFT JOIN {allIds} AS e ON e.id = l.id WHERE e.id IS NULL",
            cancellation
        );
        await queries.CheckAsync(
            $"no event appears more than once in {events} and {archive}",
            eventCount + archivedCount,
            $"SELECT id::TEXT || ', ' || count(*)::TEXT || ' times' FROM {allIds} AS e GROUP BY id HAVING count(*) > 1",
            cancellation
        );
        await queries.CheckAsync(
            "every event is recorded in the ledger",
            eventCount + archivedCount,
            $"SELECT e.id::TEXT FROM {allIds} AS e LEFT JOIN {ledger} AS l ON l.id = e.id WHERE l.id IS NULL",
            cancellation
        );
        await queries.CheckAsync(
            "no event was added twice",
            addedCount,
            $"SELECT id::TEXT FROM {ledger} AS l GROUP BY id HAVING count(*) > 1",
            cancellation
        );
        await queries.CheckAsync(
            $"every event in {events} has exactly one status",
            eventCount,
            $"""
            SELECT e.id::TEXT || ', ' || count(s.event_id)::TEXT || ' statuses'
            FROM {events} AS e LEFT JOIN {status} AS s ON s.event_id = e.id GROUP BY e.id HAVING count(s.event_id) <> 1
            """,
            cancellation
        );
        await queries.CheckAsync(
            $"every status belongs to an event in {events}",
            statusCount,
            $"SELECT s.event_id::TEXT FROM {status} AS s LEFT JOIN {events} AS e ON e.id = s.event_id WHERE e.id IS NULL",
            cancellation
        );
        await queries.CheckAsync(
            $"every status is one of {string.Join(", ", TrainEvent.Statuses)}",
            statusCount,
            $"""
            SELECT event_id::TEXT || ', ' || status FROM {status}
            WHERE status NOT IN ({string.Join(", ", TrainEvent.Statuses.Select(s => $"'{s}'"))})
            """,
            cancellation
        );
    }
}
