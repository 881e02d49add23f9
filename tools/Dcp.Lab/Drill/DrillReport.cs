using System.Text;
using System.Text.Json.Serialization;

namespace Dcp.Lab.Drill;

/// <summary>The results of a drill. <c>TokenMs</c> is Corosync's token timeout.</summary>
internal sealed record DrillReport(
    int Nodes,
    int TokenMs,
    [property: JsonPropertyName("load")] int BusyProcessCount,
    IReadOnlyList<DrillSummary> Summary,
    IReadOnlyList<DrillRound> Rounds
)
{
    internal bool HasViolations => Rounds.Any(round => round.Violations.Count > 0);

    internal string ToText()
    {
        StringBuilder text = new();
        text.Append($"{Nodes} hosts, token {TokenMs} ms, {BusyProcessCount} background load processes\n\n");
        text.Append("                                ms without a connection\n");
        text.Append("fault                  rounds      min   median      max  rows lost  duplicate ARPs\n");
        foreach (var summary in Summary)
        {
            text.Append(
                $"{summary.Fault, -22} {summary.Rounds, 6} {summary.MinOutageMs, 8:0} {summary.MedianOutageMs, 8:0} {summary.MaxOutageMs, 8:0}"
            );
            text.Append($" {summary.RowsLost, 10} {summary.DuplicateArpReplies, 15}\n");
        }

        text.Append("\n                                    ms without a commit    errors at\n");
        text.Append("fault                              min   median      max    connect  BEGIN  statement  COMMIT\n");
        foreach (var summary in Summary)
        {
            var (connect, begin, statement, commit) = summary.Errors;
            text.Append(
                $"{summary.Fault, -29} {summary.MinStallMs, 8:0} {summary.MedianStallMs, 8:0} {summary.MaxStallMs, 8:0}"
            );
            text.Append($" {connect, 10} {begin, 6} {statement, 10} {commit, 7}\n");
        }

        text.Append("\nfault                   moves  aborted  database log lines  max ms until status fails\n");
        foreach (var summary in Summary)
        {
            text.Append($"{summary.Fault, -22} {summary.Moves, 6} {summary.TransactionsFailed, 8}");
            text.Append($" {summary.DatabaseLogLines, 19} {(summary.MaxStatusMs is { } ms ? $"{ms:0}" : "-"), 26}\n");
        }

        foreach (var round in Rounds)
        {
            foreach (var violation in round.Violations)
                text.Append($"VIOLATION {round.Fault} ({round.Host}): {violation}\n");
        }

        return text.ToString();
    }
}

[JsonSerializable(typeof(DrillReport))]
[JsonSourceGenerationOptions(WriteIndented = true, PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
internal sealed partial class DrillReportJson : JsonSerializerContext;
