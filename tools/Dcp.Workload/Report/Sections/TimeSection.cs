using Dcp.Workload.Output;
using Dcp.Workload.Report.Charts;

namespace Dcp.Workload.Report.Sections;

/// <summary>The breakdown of cycle time into connecting, pool wait, execution and the rest.</summary>
internal static class TimeSection
{
    public static Section? Create(RunGroup group, string id)
    {
        if (ChartBuilder.CreateTimeChart(group) is not { } chart)
            return null;
        (TargetRuns Target, TimeParts? Parts)[] all =
        [
            .. group.Targets.Select(target => (target, TimeParts.From(target.MedianRun))),
        ];
        return new Section(
            "Latency breakdown",
            "where an average cycle spends its time",
            $"""
            <p class="note">The pooler measures the pool wait, the database measures execution
            (pg_stat_statements or statement_statistics), and the clients measure connect time, which is averaged
            over all cycles. Any time that was not measured is listed under network, scheduling
            and client.</p>
            {ChartsSection.Render([chart], group, id)}
            <div class="wide"><table class="facts">
            <thead><tr><th></th>{ReportPage.RenderHeadings(group)}</tr></thead>
            <tbody>
            {Row("Connecting", parts => parts.Connect)}
            {Row("Think time", parts => parts.Pause)}
            {Row("Pool wait", parts => parts.PoolWait)}
            {Row("Execution in the database", parts => parts.Execution)}
            {Row("Commit (estimated from sampled wait events)", parts => parts.Commit)}
            {Row("Network, scheduling, client and unmeasured time", parts => parts.Rest)}
            </tbody></table></div>
            """
        );

        Html Row(string label, Func<TimeParts, double?> value) =>
            $"""
                <tr><th scope="row">{label}</th>{all.Select(item =>
                    (Html)$"<td>{(item.Parts is { } parts && value(parts) is { } ms ? Numbers.Latency(ms) : "–")}</td>"
                )}</tr>
                """;
    }
}
