using System.Globalization;
using System.Text.Json.Serialization;

namespace Dcp.Lab.Drill;

/// <summary>The results of a soak test.</summary>
internal sealed record SoakReport
{
    public required int Nodes { get; init; }

    public required int TokenMs { get; init; }

    public required double Minutes { get; init; }

    /// <summary>The number of processes that competed for the <see cref="Cores"/>.</summary>
    public required int Burners { get; init; }

    public required int Cores { get; init; }

    /// <summary>Hosts for which fencing was requested or carried out; must be empty.</summary>
    public required IReadOnlyList<string> Fenced { get; init; }

    /// <summary>The number of times the VIP moved to another host; must be 0.</summary>
    public required int Moves { get; init; }

    /// <summary>The longest time without a successful connection.</summary>
    public required double LongestGapMs { get; init; }

    public required int Committed { get; init; }

    public required int TransactionsFailed { get; init; }

    public required int? RowsLost { get; init; }

    /// <summary>The reason why the cluster did not settle afterwards; null if it did.</summary>
    public string? Trouble { get; init; }

    internal bool HasViolations =>
        Fenced.Count > 0 || Moves > 0 || TransactionsFailed > 0 || RowsLost is not 0 || Trouble is not null;

    internal string ToText() =>
        $"""
            {Nodes} hosts, token {TokenMs} ms, {Minutes:0.#} minutes with {Burners} busy processes on {Cores} cores
            fenced: {(Fenced.Count == 0 ? "none" : string.Join(", ", Fenced))}; the VIP moved {Moves} times
            {Committed} transactions, {TransactionsFailed} failed, {(
                RowsLost is { } lost ? lost.ToString(CultureInfo.InvariantCulture) : "unknown"
            )} rows lost, longest time without a connection {LongestGapMs:0} ms
            {(Trouble is null ? "" : $"VIOLATION {Trouble}\n")}
            """;
}

[JsonSerializable(typeof(SoakReport))]
[JsonSourceGenerationOptions(WriteIndented = true, PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
internal sealed partial class SoakReportJson : JsonSerializerContext;
