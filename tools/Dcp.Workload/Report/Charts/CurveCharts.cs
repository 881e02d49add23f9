using Dcp.Workload.Output;
using Dcp.Workload.Results;

namespace Dcp.Workload.Report.Charts;

/// <summary>Charts that are not time series: by number of clients, and by percentile at a fixed rate.</summary>
internal static class CurveCharts
{
    public static Chart OfClients(RunGroup group, Curve curve)
    {
        return new Chart(
            "clients",
            "Throughput and latency by number of clients",
            ChartKind.Clients,
            group.HasRounds ? "median across rounds; a ring marks the knee" : "a ring marks the knee of the curve",
            "",
            false,
            [
                Panel("Cycles per second", run => RunFigures.CyclesPerSecond(run), isLogarithmic: false),
                Panel("Cycle latency, p99 (ms)", run => RunFigures.Cycle(run)?.P99Ms, isLogarithmic: true),
            ],
            [.. curve.Levels.Select(level => Numbers.Whole(level.Baseline.Rounds[0].Connections))]
        );

        Panel Panel(string title, Func<RunResult, double?> figure, bool isLogarithmic) =>
            new(
                title,
                "",
                $"{title} by number of clients; the values are in the tables",
                [.. group.Targets.Select(target => Line(target, figure))]
            )
            {
                IsLogarithmic = isLogarithmic,
            };

        Series Line(TargetRuns target, Func<RunResult, double?> figure) =>
            new(
                target.Label,
                target.Role,
                [
                    .. curve.Levels.Select(
                        (level, index) =>
                            new double?[]
                            {
                                index,
                                Curve.At(level, target)?.Of(figure) is { Median: > 0 } known
                                    ? PanelMaker.Round(known.Median)
                                    : null,
                            }
                    ),
                ],
                curve.Bend(target)
            );
    }

    public static Chart OfRate(RunGroup group) =>
        new(
            "rate",
            "Latency by percentile",
            ChartKind.Clients,
            "logarithmic axis",
            "ms",
            false,
            [
                new Panel(
                    "",
                    "",
                    "cycle latency by percentile; the values are in the table",
                    [
                        .. group.Targets.Select(target => new Series(
                            target.Label,
                            target.Role,
                            [
                                .. FixedRate.Percentiles.Select(
                                    (one, index) =>
                                        new double?[]
                                        {
                                            index,
                                            target.Of(run => FixedRate.Ms(run, one.Percentile)) is { Median: > 0 } known
                                                ? PanelMaker.Round(known.Median)
                                                : null,
                                        }
                                ),
                            ]
                        )),
                    ]
                )
                {
                    IsLogarithmic = true,
                },
            ],
            [.. FixedRate.Percentiles.Select(one => one.Name)]
        );
}
