using Dcp.Workload.Report;

namespace Dcp.Lab.Drill;

/// <summary>Statistics over all rounds of one fault.</summary>
internal sealed record DrillSummary(
    string Fault,
    int Rounds,
    double MinMs,
    double MedianMs,
    double MaxMs,
    int TransactionsFailed,
    int RowsLost,
    int DoubleAnswers,
    int Violations,
    double MinStallMs,
    double MedianStallMs,
    double MaxStallMs,
    ClientErrors Errors
)
{
    internal static IReadOnlyList<DrillSummary> From(IEnumerable<DrillRound> rounds) =>
        [
            .. from round in rounds
            group round by round.Fault into all
            let outage = RoundStats.FromValues([.. all.Select(round => round.OutageMs)])!.Value
            let stall = RoundStats.FromValues([.. all.Select(round => round.StallMs)])!.Value
            select new DrillSummary(
                all.Key,
                all.Count(),
                outage.Low,
                outage.Median,
                outage.High,
                all.Sum(round => round.TransactionsFailed),
                all.Sum(round => round.RowsLost ?? 0),
                all.Sum(round => round.DoubleAnswers),
                all.Sum(round => round.Violations.Count),
                stall.Low,
                stall.Median,
                stall.High,
                all.Aggregate(default(ClientErrors), (sum, round) => sum.Add(round.Errors))
            ),
        ];
}
