namespace Dcp.Workload.Workloads.Train;

/// <summary>
/// One of three storage formats for the same events. Each is a separate workload with its own tables.
/// </summary>
/// <param name="Name">The workload's name.</param>
/// <param name="EventsTable">The events table. Its name is the prefix of the other tables' names.</param>
/// <param name="IsJson">True if the payload is JSONB, false if it is text.</param>
/// <param name="HasGeneratedColumns">
/// True if type, authority and train are generated columns and the payload is indexed.
/// </param>
internal sealed record TrainVariant(
    string Name,
    string EventsTable,
    string Description,
    bool IsJson,
    bool HasGeneratedColumns
)
{
    public static TrainVariant Jsonb { get; } =
        new(
            "train-jsonb",
            "events_jsonb",
            "train events: payload in JSONB with generated columns and an inverted index",
            IsJson: true,
            HasGeneratedColumns: true
        );

    public static TrainVariant JsonbManual { get; } =
        new(
            "train-jsonb-manual",
            "events_jsonb_manual",
            "train events: payload in JSONB with plain columns and no inverted index",
            IsJson: true,
            HasGeneratedColumns: false
        );

    public static TrainVariant Text { get; } =
        new(
            "train-text",
            "events_text",
            "train events: payload in text with plain columns",
            IsJson: false,
            HasGeneratedColumns: false
        );

    public static IReadOnlyList<TrainVariant> All { get; } = [Jsonb, JsonbManual, Text];

    public string StatusTable => EventsTable + "_status";

    public string ArchiveTable => EventsTable + "_archive";

    /// <summary>Records every event ever added. Each inserting transaction writes one row.</summary>
    public string LedgerTable => EventsTable + "_ledger";
}
