using Dcp.Workload.Connections;

namespace Dcp.Workload.Workloads.Train;

/// <summary>The statements of a variant, which are the same in both dialects.</summary>
internal sealed class TrainStatements
{
    public TrainStatements(TrainVariant variant, bool skipsLocked = true)
    {
        var (eventsTable, statusTable) = (variant.EventsTable, variant.StatusTable);
        var payload = variant.IsJson ? "u.payload::JSONB" : "u.payload";

        // Payloads are sent as text and cast, because CockroachDB has no JSONB arrays.
        InsertEvents = variant.HasGeneratedColumns
            ? new Statement(
                $"""
                INSERT INTO {eventsTable} (payload, created_at)
                SELECT {payload}, u.created_at FROM unnest($1::TEXT[], $2::TIMESTAMPTZ[]) AS u (payload, created_at)
                RETURNING id
                """,
                Statement.TextArray,
                Statement.TimestampArray
            )
            : new Statement(
                $"""
                INSERT INTO {eventsTable} (payload, created_at, event_type, authority_id, train_id)
                SELECT {payload}, u.created_at, u.event_type::event_type, u.authority_id, u.train_id
                FROM unnest($1::TEXT[], $2::TIMESTAMPTZ[], $3::TEXT[], $4::UUID[], $5::TEXT[])
                    AS u (payload, created_at, event_type, authority_id, train_id)
                RETURNING id
                """,
                Statement.TextArray,
                Statement.TimestampArray,
                Statement.TextArray,
                Statement.UuidArray,
                Statement.TextArray
            );

        // The ledger row is part of this statement, so it needs no extra round trip and commits with the events.
        InsertStatuses = new Statement(
            $"""
            WITH ledger AS (INSERT INTO {variant.LedgerTable} (event_ids) VALUES ($1::UUID[]) RETURNING batch_id)
            INSERT INTO {statusTable} (event_id, status) SELECT u.id, 'PENDING' FROM unnest($1::UUID[]) AS u (id)
            """,
            Statement.UuidArray
        );

        SelectUnfinished = CreateSelectUnfinished(statusTable, skipsLocked);
        BeginProcessing = new Statement(
            $"UPDATE {statusTable} SET status = 'PROCESSING', updated_at = now() WHERE event_id = ANY($1)",
            Statement.UuidArray
        );
        EndProcessing = new Statement(
            $"""
            UPDATE {statusTable} SET status = CASE WHEN random() < 0.9 THEN 'COMPLETE' ELSE 'FAILED' END, updated_at = now()
            WHERE event_id = ANY($1)
            """,
            Statement.UuidArray
        );

        var states = string.Join(", ", TrainEvent.PayloadStates.Select(s => $"'{s}'"));
        var newPayloadSql = $"""
            jsonb_set(
                    jsonb_set(payload{(
                variant.IsJson ? "" : "::JSONB"
            )}, ARRAY['metrics', 'flags', 'fleeted'], to_jsonb(random() < 0.5)),
                    ARRAY['state'], to_jsonb((ARRAY[{states}])[1 + floor({TrainEvent.PayloadStates.Count} * random())::INT]))
            """;
        ChangePayloads = new Statement(
            $"UPDATE {eventsTable} SET payload = {(variant.IsJson ? newPayloadSql : $"({newPayloadSql})::TEXT")} WHERE id = ANY($1)",
            Statement.UuidArray
        );

        SelectFinished = new Statement(
            $"SELECT event_id FROM {statusTable} WHERE event_id = ANY($1) AND status IN ('COMPLETE', 'FAILED') FOR UPDATE",
            Statement.UuidArray
        );
        CopyToArchive = new Statement(
            $"""
            INSERT INTO {variant.ArchiveTable} (id, payload, event_type, authority_id, created_at, train_id)
            SELECT id, payload, event_type, authority_id, created_at, train_id FROM {eventsTable} WHERE id = ANY($1)
            """,
            Statement.UuidArray
        );
        DeleteStatuses = new Statement($"DELETE FROM {statusTable} WHERE event_id = ANY($1)", Statement.UuidArray);
        DeleteEvents = new Statement($"DELETE FROM {eventsTable} WHERE id = ANY($1)", Statement.UuidArray);
    }

    /// <summary>Returns the new IDs.</summary>
    public Statement InsertEvents { get; }

    /// <summary>Also inserts the ledger row.</summary>
    public Statement InsertStatuses { get; }

    /// <summary>Selects unfinished events, given a limit and an offset.</summary>
    public Statement SelectUnfinished { get; }

    public Statement BeginProcessing { get; }

    /// <summary>Marks one event in ten as failed.</summary>
    public Statement EndProcessing { get; }

    public Statement ChangePayloads { get; }

    /// <summary>Locks those of the given events whose processing has committed.</summary>
    public Statement SelectFinished { get; }

    public Statement CopyToArchive { get; }

    public Statement DeleteStatuses { get; }

    public Statement DeleteEvents { get; }

    /// <summary>
    /// Selects open events. With SKIP LOCKED, it takes the oldest unlocked ones. Otherwise it takes arbitrary ones, so
    /// that clients sometimes contend for rows but do not all queue behind the same lock.
    /// </summary>
    private static Statement CreateSelectUnfinished(string statusTable, bool skipsLocked) =>
        skipsLocked
            ? new Statement(
                $"""
                SELECT event_id FROM {statusTable} WHERE status IN ('PENDING', 'PROCESSING')
                ORDER BY updated_at LIMIT $1 OFFSET $2 FOR UPDATE SKIP LOCKED
                """,
                Statement.Long,
                Statement.Long
            )
            : new Statement(
                $"SELECT event_id FROM {statusTable} WHERE status IN ('PENDING', 'PROCESSING') LIMIT $1 OFFSET $2 FOR UPDATE",
                Statement.Long,
                Statement.Long
            );
}
