using Dcp.Workload.Output;
using Dcp.Workload.Report.Charts;

namespace Dcp.Workload.Report.Sections;

/// <summary>Latency percentiles at a fixed request rate.</summary>
internal static class RateSection
{
    public static Section? Create(RunGroup group, string id) =>
        group.Kind != RunKind.Rate
            ? null
            : new Section(
                FixedRateLatency.Heading(group),
                FixedRateLatency.Summarize(group),
                $"""
                <p class="note">Cycles are scheduled at random times, like requests from independent users, whether
                or not earlier ones have finished. Latency is measured from the scheduled start.</p>
                <p class="finding">{string.Join(' ', FixedRateLatency.GetFindings(group))}</p>
                {ChartsSection.Render([CurveCharts.CreateRateChart(group)], group, id)}
                <div class="wide"><table class="comparison">
                <thead><tr><th>cycle latency (ms)</th>{ReportPage.RenderHeadings(group)}</tr></thead>
                <tbody>{FixedRateLatency.Percentiles.Select(entry =>
                    RenderRow(group, entry.Name, entry.Percentile)
                )}</tbody>
                </table></div>
                """
            );

    private static Html RenderRow(RunGroup group, string name, double percentile) =>
        $"""
            <tr><th scope="row">{name}</th>{group.Targets.Select(target =>
                (Html)$"<td>{ReportPage.RenderCell(target.GetStats(run => FixedRateLatency.GetPercentileMs(run, percentile)), Numbers.Compact)}</td>"
            )}</tr>

            """;
}
