using System.Text.Json.Serialization;
using Dcp.Workload.Report;

namespace Dcp.Lab.Drill;

/// <summary>
/// Statistics over all rounds of one fault. An outage is a time without a connection, and a stall one without a commit.
/// </summary>
internal sealed record DrillSummary(
    string Fault,
    int Rounds,
    [property: JsonPropertyName("minMs")] double MinOutageMs,
    [property: JsonPropertyName("medianMs")] double MedianOutageMs,
    [property: JsonPropertyName("maxMs")] double MaxOutageMs,
    int TransactionsFailed,
    int RowsLost,
    [property: JsonPropertyName("doubleAnswers")] int DuplicateArpReplies,
    int Violations,
    double MinStallMs,
    double MedianStallMs,
    double MaxStallMs,
    ClientErrors Errors,
    int Moves = 0,
    int DatabaseLogLines = 0,
    double? MaxStatusMs = null
)
{
    internal static IReadOnlyList<DrillSummary> From(IEnumerable<DrillRound> rounds) =>
        [
            .. from round in rounds
            group round by round.Fault into faultRounds
            let outage = RoundStats.FromValues([.. faultRounds.Select(round => round.OutageMs)])!.Value
            let stall = RoundStats.FromValues([.. faultRounds.Select(round => round.StallMs)])!.Value
            select new DrillSummary(
                faultRounds.Key,
                faultRounds.Count(),
                outage.Low,
                outage.Median,
                outage.High,
                faultRounds.Sum(round => round.TransactionsFailed),
                faultRounds.Sum(round => round.RowsLost ?? 0),
                faultRounds.Sum(round => round.DuplicateArpReplies),
                faultRounds.Sum(round => round.Violations.Count),
                stall.Low,
                stall.Median,
                stall.High,
                faultRounds.Aggregate(default(ClientErrors), (sum, round) => sum.Add(round.Errors)),
                faultRounds.Sum(round => round.Moves),
                faultRounds.Sum(round => round.DatabaseLogLines),
                faultRounds.Max(round => round.StatusMs)
            ),
        ];
}
