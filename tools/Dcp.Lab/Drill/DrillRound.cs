using System.Text.Json.Serialization;

namespace Dcp.Lab.Drill;

/// <summary>The result of one fault, from injection to recovery.</summary>
internal sealed record DrillRound
{
    /// <summary>The name of the fault on the command line.</summary>
    public required string Fault { get; init; }

    /// <summary>The host on which the fault was injected.</summary>
    public required string Host { get; init; }

    /// <summary>The longest time without a successful connection.</summary>
    public required double OutageMs { get; init; }

    /// <summary>The longest time without a commit. Every transaction updates the same row.</summary>
    public required double StallMs { get; init; }

    public required int Committed { get; init; }

    public required ClientErrors Errors { get; init; }

    /// <summary>The errors after a successful BEGIN.</summary>
    public int TransactionsFailed => Errors.Aborted;

    /// <summary>The errors at BEGIN.</summary>
    public int Restarted => Errors.Begin;

    public required int? RowsLost { get; init; }

    [JsonPropertyName("doubleAnswers")]
    public required int DuplicateArpReplies { get; init; }

    public required int Fencings { get; init; }

    /// <summary>The VIP's moves, including any after the repair.</summary>
    public int Moves { get; init; }

    /// <summary>The lines that the database logged until clients were served again.</summary>
    public int DatabaseLogLines { get; init; }

    /// <summary>The time until <c>dcp cluster status</c> reported the fault; null if that was not measured.</summary>
    public double? StatusMs { get; init; }

    /// <summary>Descriptions of the violated guarantees; empty if there are none.</summary>
    public required IReadOnlyList<string> Violations { get; init; }

    /// <summary>True if the cluster recovered. Otherwise the drill stops after this round.</summary>
    public bool IsMended { get; init; } = true;
}
