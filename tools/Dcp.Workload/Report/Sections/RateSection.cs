using Dcp.Workload.Output;
using Dcp.Workload.Report.Charts;

namespace Dcp.Workload.Report.Sections;

/// <summary>Latency percentiles at a fixed request rate.</summary>
internal static class RateSection
{
    public static Section? Make(RunGroup group, string id) =>
        group.Kind != RunKind.Rate
            ? null
            : new Section(
                FixedRate.Heading(group),
                FixedRate.Gist(group),
                $"""
                <p class="note">Cycles are scheduled at random times, like requests from independent users, whether
                or not earlier ones have finished. Latency is measured from the scheduled start.</p>
                <p class="finding">{string.Join(' ', FixedRate.Sentences(group))}</p>
                {ChartsSection.Render([CurveCharts.OfRate(group)], group, id)}
                <div class="wide"><table class="comparison">
                <thead><tr><th>cycle latency (ms)</th>{Page.HeadsOf(group)}</tr></thead>
                <tbody>{FixedRate.Percentiles.Select(one => Row(group, one.Name, one.Percentile))}</tbody>
                </table></div>
                """
            );

    private static Html Row(RunGroup group, string name, double percentile) =>
        $"""
            <tr><th scope="row">{name}</th>{group.Targets.Select(target =>
                (Html)$"<td>{Page.Cell(target.Of(run => FixedRate.Ms(run, percentile)), Numbers.Short)}</td>"
            )}</tr>

            """;
}
