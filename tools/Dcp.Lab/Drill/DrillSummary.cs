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
    int Violations
)
{
    internal static IReadOnlyList<DrillSummary> From(IEnumerable<DrillRound> rounds) =>
        [
            .. from round in rounds
            group round by round.Fault into all
            let outage = RoundStats.FromValues([.. all.Select(round => round.OutageMs)])!.Value
            select new DrillSummary(
                all.Key,
                all.Count(),
                outage.Low,
                outage.Median,
                outage.High,
                all.Sum(round => round.TransactionsFailed),
                all.Sum(round => round.RowsLost ?? 0),
                all.Sum(round => round.DoubleAnswers),
                all.Sum(round => round.Violations.Count)
            ),
        ];
}
