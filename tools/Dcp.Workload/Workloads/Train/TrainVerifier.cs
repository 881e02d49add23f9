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
        var (eventsTable, statusTable, archiveTable) = (variant.EventsTable, variant.StatusTable, variant.ArchiveTable);
        var ledgerIds = $"(SELECT unnest(event_ids) AS id FROM {variant.LedgerTable})";
        var allIds = $"(SELECT id FROM {eventsTable} UNION ALL SELECT id FROM {archiveTable})";
        var addedCount = await queries.CountAsync(
            $"SELECT coalesce(sum(cardinality(event_ids)), 0) FROM {variant.LedgerTable}",
            cancellation
        );
        var eventCount = await queries.CountAsync($"SELECT count(*) FROM {eventsTable}", cancellation);
        var archivedCount = await queries.CountAsync($"SELECT count(*) FROM {archiveTable}", cancellation);
        var statusCount = await queries.CountAsync($"SELECT count(*) FROM {statusTable}", cancellation);

        await queries.CheckAsync(
            $"every event that was added is in {eventsTable} or in {archiveTable}",
            addedCount,
            $"SELECT l.id::TEXT FROM {ledgerIds} AS l LEFT JOIN {allIds} AS e ON e.id = l.id WHERE e.id IS NULL",
            cancellation
        );
        await queries.CheckAsync(
            $"no event appears more than once in {eventsTable} and {archiveTable}",
            eventCount + archivedCount,
            $"SELECT id::TEXT || ', ' || count(*)::TEXT || ' times' FROM {allIds} AS e GROUP BY id HAVING count(*) > 1",
            cancellation
        );
        await queries.CheckAsync(
            "every event is recorded in the ledger",
            eventCount + archivedCount,
            $"SELECT e.id::TEXT FROM {allIds} AS e LEFT JOIN {ledgerIds} AS l ON l.id = e.id WHERE l.id IS NULL",
            cancellation
        );
        await queries.CheckAsync(
            "no event was added twice",
            addedCount,
            $"SELECT id::TEXT FROM {ledgerIds} AS l GROUP BY id HAVING count(*) > 1",
            cancellation
        );
        await queries.CheckAsync(
            $"every event in {eventsTable} has exactly one status",
            eventCount,
            $"""
            SELECT e.id::TEXT || ', ' || count(s.event_id)::TEXT || ' statuses'
            FROM {eventsTable} AS e LEFT JOIN {statusTable} AS s ON s.event_id = e.id GROUP BY e.id HAVING count(s.event_id) <> 1
            """,
            cancellation
        );
        await queries.CheckAsync(
            $"every status belongs to an event in {eventsTable}",
            statusCount,
            $"SELECT s.event_id::TEXT FROM {statusTable} AS s LEFT JOIN {eventsTable} AS e ON e.id = s.event_id WHERE e.id IS NULL",
            cancellation
        );
        await queries.CheckAsync(
            $"every status is one of {string.Join(", ", TrainEvent.Statuses)}",
            statusCount,
            $"""
            SELECT event_id::TEXT || ', ' || status FROM {statusTable}
            WHERE status NOT IN ({string.Join(", ", TrainEvent.Statuses.Select(s => $"'{s}'"))})
            """,
            cancellation
        );
    }
}
