using System.Text.Json.Serialization;

namespace Dcp.Lab.Drill;

/// <summary>The clients' results since the probe began. Timestamps use the machine's monotonic clock.</summary>
internal sealed record ProbeReport
{
    public required long Now { get; init; }

    /// <summary>The time of the last successful connection; 0 if there was none.</summary>
    public required long LastSuccess { get; init; }

    public required int Successes { get; init; }

    public required int Failures { get; init; }

    /// <summary>The longest gap without a success in milliseconds, including the current gap.</summary>
    public required double LongestGapMs { get; init; }

    /// <summary>The time when the VIP's MAC address first changed; 0 if it never did.</summary>
    public required long TakenOverAt { get; init; }

    /// <summary>ARP requests for the VIP that two hosts replied to.</summary>
    public required int DoubleAnswers { get; init; }

    public required int Committed { get; init; }

    /// <summary>Transactions that had begun and then got an error or no response.</summary>
    public required int TransactionsFailed { get; init; }

    /// <summary>Failed transactions with an unknown outcome: COMMIT was sent, but there was no response.</summary>
    public required int TransactionsInDoubt { get; init; }

    /// <summary>
    /// Transactions that were retried on a new connection because theirs was closed before they began.
    /// </summary>
    public required int Restarted { get; init; }

    /// <summary>Committed rows that are missing from the database; null if the database could not be queried.</summary>
    public int? RowsLost { get; init; }

    /// <summary>The most recent client error.</summary>
    public string? LastError { get; init; }
}

[JsonSerializable(typeof(ProbeReport))]
internal sealed partial class ProbeReportJson : JsonSerializerContext;
