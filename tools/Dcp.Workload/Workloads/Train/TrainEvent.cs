namespace Dcp.Workload.Workloads.Train;

/// <summary>An event's payload and the columns that duplicate parts of it.</summary>
/// <param name="CreatedAt">UTC, truncated to the database's microsecond precision.</param>
/// <param name="Payload">JSON.</param>
internal sealed record TrainEvent(
    string EventType,
    Guid AuthorityId,
    string TrainId,
    DateTime CreatedAt,
    string Payload
)
{
    public static IReadOnlyList<string> Types { get; } =
    [
        "ROUTE_AUTHORIZATION",
        "SIGNAL_CLEAR",
        "SPEED_RESTRICTION",
        "TRACK_OUT_OF_SERVICE",
        "TRAIN_POSITION_UPDATE",
        "SWITCH_POSITION_CHANGE",
        "WORK_ZONE_PROTECTION",
        "CROSSING_FAILURE",
        "POWER_OUTAGE",
        "DISPATCH_NOTE",
    ];

    public static IReadOnlyList<string> Statuses { get; } = ["PENDING", "PROCESSING", "COMPLETE", "FAILED"];

    /// <summary>Possible states in a payload after processing.</summary>
    public static IReadOnlyList<string> PayloadStates { get; } =
    ["NEW", "QUEUED", "IN_PROGRESS", "APPLIED", "CANCELLED"];
}
