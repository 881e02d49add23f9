using Dcp.Workload.Output;
using Dcp.Workload.Report.Charts;
using Dcp.Workload.Results;
using Dcp.Workload.Statistics;

namespace Dcp.Workload.Report.Sections;

/// <summary>The timeline of the worst failover, and the counts of all.</summary>
internal static class FailoverSection
{
    private static readonly (string Heading, Func<FailoverRun, string> Format)[] s_columns =
    [
        ("gap", item => FormatGap(item, item.Ledger.GapMs)),
        ("slowest client", item => FormatGap(item, item.Ledger.ClientGapMs)),
        ("missing clients", item => Numbers.Whole(item.MissingClients)),
        ("answered", item => Numbers.Whole(item.Requests.Answered)),
        ("failed", item => Numbers.Whole(item.Requests.Failed)),
        ("unanswered", item => Numbers.Whole(item.Requests.Unanswered)),
        ("of these, committed", item => Numbers.Whole(item.Ledger.Unacknowledged)),
        ("rows", item => Numbers.Whole(item.Ledger.Rows)),
        ("lost", item => Numbers.Whole(item.Ledger.Lost)),
        ("duplicated", item => Numbers.Whole(item.Ledger.Duplicated)),
    ];

    public static Html Render(IReadOnlyList<FailoverRun> failovers, bool hasOverview)
    {
        if (FailoverRun.FindWorst(failovers) is not { } worst)
            return Html.Empty;
        var run = worst.Run;
        var choice = failovers.Count > 1 ? $" · the worst of {failovers.Count} failovers" : "";
        var headings = s_columns.Select(column => (Html)$"<th>{column.Heading}</th>");
        return $"""
            <article id="failover">
            <header>
            <p class="kicker">Workload <b>{run.Workload}</b> · {Numbers.Timestamp(run.StartTime)}{choice}</p>
            {ReportPage.RenderTitle(
                $"A power cut under {Numbers.CountWithNoun(run.Connections, "connection")}",
                hasOverview
            )}
            <p class="{(worst.Problem is null ? "lead" : "failures")}">{worst.Describe()}</p>
            </header>
            {ChartsSection.Render([CreateTimeline(worst)], RunGroup.From([run]), "f")}
            <div class="wide"><table>
            <thead><tr><th>power cut</th>{headings}</tr></thead>
            <tbody>{failovers.Select(RenderRow)}</tbody>
            </table></div>
            <p class="note">Each request writes one row. The gap is the longest time between two rows, and the slowest
            client has the longest time between two of its own. A failed request got an error. An unanswered request
            lost its connection, and may have committed. A row is lost if its request was answered and the database
            lacks it. A missing client was hung or disconnected at the end. The other host fences the silent one,
            which means switching it off, before it takes over. It delays that for the first host, so that the two never
            switch each other off.</p>
            </article>

            """;
    }

    /// <summary>A gap that never ended has no row after it, so its length is unknown.</summary>
    private static string FormatGap(FailoverRun item, double ms) =>
        item.MissingClients > 0 || !item.HasResumed ? "–" : Numbers.RoundedLatency(ms);

    private static Html RenderRow(FailoverRun item, int index)
    {
        var cells = s_columns.Select(column => (Html)$"<td>{column.Format(item)}</td>");
        var cssClass = item.Problem is null ? "" : "worse";
        return $"""<tr class="{cssClass}"><th scope="row">{index + 1}: {item.Failover.Host}</th>{cells}</tr>""";
    }

    private static Chart CreateTimeline(FailoverRun item)
    {
        var seconds = RunMetrics.DurationSeconds(item.Run);
        var points = item
            .Run.Timeline.Where(point => OperationNames.IsRequest(point.Operation))
            .ToLookup(point => point.Second);
        var (cut, moved) = (item.Failover.CutSecond, item.Failover.MovedSecond);
        var summary =
            $"{item.Failover.Host} lost power at {cut:0.0} s."
            + (moved is null ? "" : $" The other host had fenced it and held the virtual IP at {moved:0.0} s.");
        Series[] series =
        [
            CreateSeries("answered", "strong", point => point.Count),
            CreateSeries("failed or unanswered", "worse", point => point.Errors),
        ];
        Panel panel = new("", "t1", summary, series) { Band = new("no virtual IP", cut, moved ?? seconds) };
        return new("requests", "Requests", ChartKind.TimeSeries, "counted when they ended", "/s", false, [panel]);

        // The last second is incomplete, and would look like a drop.
        Series CreateSeries(string name, string tone, Func<TimelinePoint, long> count) =>
            new(
                name,
                tone,
                [.. Enumerable.Range(0, (int)seconds).Select(i => new double?[] { i + 0.5, points[i].Sum(count) })]
            );
    }
}
