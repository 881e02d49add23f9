using Dcp.Workload.Output;
using Dcp.Workload.Results;

namespace Dcp.Workload.Report.Sections;

/// <summary>SQL activity: the statements that the database executed, by total time.</summary>
internal static class StatementsSection
{
    private const int MaxShown = 12;

    public static Section? Create(RunGroup group)
    {
        if (!group.Targets.Any(target => target.MedianRun.Statements.Count > 0))
            return null;
        var contentionNote = group.IsCockroach
            ? "Contention is measured by the database"
            : "PostgreSQL also omits planning and the commit itself. "
                + "Contention is the time spent waiting for locks, estimated from one sample per second";
        return new Section(
            "SQL activity",
            "statements by total execution time",
            $"""
            <p class="note">These statistics come from the database ({(
                group.IsCockroach ? "crdb_internal.statement_statistics" : "pg_stat_statements"
            )}).
            Times do not include the round trip to the client. {contentionNote}.</p>
            {group.Targets.Select(RenderTable)}
            """
        );
    }

    private static Html RenderTable(TargetRuns target)
    {
        var run = target.MedianRun;
        if (run.Statements.Count == 0)
            return Html.Empty;
        var totalMs = run.Statements.Sum(statement => statement.TotalMs);
        var calls = run.Statements.Sum(statement => statement.Calls);
        var hiddenCount = run.Statements.Count - MaxShown;
        var hiddenNote = hiddenCount > 0 ? $" {hiddenCount} more are in the result file." : "";
        return $"""
            <h3 class="run {target.CssClass}">{RunGroup.GetRunLabel(target, run)}</h3>
            <div class="wide"><table class="statements">
            <thead><tr><th>statement</th><th>count</th><th>mean</th><th>total</th><th>share</th><th>rows</th><th>contention</th></tr></thead>
            <tbody>{run.Statements.Take(MaxShown).Select(statement => RenderRow(statement, totalMs))}</tbody>
            </table></div>
            <p class="summary">{Numbers.Whole(calls)} executions in {Numbers.Latency(totalMs)}, {Numbers.Latency(
                RunMetrics.StatementMs(run) ?? 0
            )} each.{hiddenNote}</p>
            """;
    }

    /// <summary>PostgreSQL stops timing a COMMIT before it commits, so its time would mislead.</summary>
    private static Html RenderRow(StatementActivity statement, double totalMs) =>
        statement.Text.ToUpperInvariant() is "COMMIT" or "END"
            ? RenderUntimedRow(statement)
            : RenderTimedRow(statement, totalMs);

    private static Html RenderUntimedRow(StatementActivity statement) =>
        $"""
            <tr><th scope="row"><code>{statement.Text}</code></th><td>{Numbers.Whole(statement.Calls)}</td>
            <td colspan="5">see the latency breakdown</td></tr>
            """;

    private static Html RenderTimedRow(StatementActivity statement, double totalMs) =>
        $"""
            <tr><th scope="row"><code>{StatementText.Redact(statement.Text)}</code></th><td>{Numbers.Whole(
                statement.Calls
            )}</td><td>{Numbers.Latency(statement.MeanMs)}</td>
            <td>{Numbers.Latency(statement.TotalMs)}</td><td>{Numbers.Compact(
                totalMs > 0 ? 100 * statement.TotalMs / totalMs : 0
            )} %</td>
            <td>{Numbers.Whole(statement.Rows)}</td><td>{(
                statement.ContentionMs is { } ms ? Numbers.Latency(ms) : "–"
            )}</td></tr>

            """;
}
