using System.Text.Json.Serialization;

namespace Dcp.Lab.Drill;

/// <summary>The clients' results since the probe began. Timestamps use the machine's monotonic clock.</summary>
internal sealed record ProbeReport
{
    public required long Now { get; init; }

    /// <summary>The time of the last successful connection; 0 if there was none.</summary>
    public required long LastSuccess { get; init; }

    /// <summary>The longest gap without a success in milliseconds, including the current gap.</summary>
    public required double LongestGapMs { get; init; }

    /// <summary>The time when the VIP's MAC address first changed; 0 if it never did.</summary>
    public required long TakenOverAt { get; init; }

    /// <summary>ARP requests for the VIP that two hosts replied to.</summary>
    public required int DuplicateArpReplies { get; init; }

    public required int Committed { get; init; }

    /// <summary>The time of the last commit; 0 if there was none.</summary>
    public required long LastCommit { get; init; }

    /// <summary>The longest gap without a commit in milliseconds, including the current gap.</summary>
    public required double LongestStallMs { get; init; }

    /// <summary>The time since which all <see cref="BackgroundClients"/> have been served; null without any.</summary>
    public long? BackgroundServedAt { get; init; }

    public required ClientErrors Errors { get; init; }

    /// <summary>Committed rows that are missing from the database; null if the database could not be queried.</summary>
    public int? RowsLost { get; init; }

    /// <summary>The most recent client error.</summary>
    public string? LastError { get; init; }
}

[JsonSerializable(typeof(ProbeReport))]
internal sealed partial class ProbeReportJson : JsonSerializerContext;
