using Dcp.Workload.Output;
using Dcp.Workload.Results;

namespace Dcp.Workload.Report.Sections;

/// <summary>SQL activity: the statements that the database executed, by total time.</summary>
internal static class StatementsSection
{
    private const int MostShown = 12;

    public static Section? Make(RunGroup group)
    {
        if (!group.Targets.Any(target => target.Typical.Statements.Count > 0))
            return null;
        var contention = group.IsCockroach
            ? "Contention is measured by the database"
            : "Contention is the time spent waiting for locks, estimated from one sample per second";
        return new Section(
            "SQL activity",
            "statements by total execution time",
            $"""
            <p class="note">These statistics come from the database ({(
                group.IsCockroach ? "crdb_internal.statement_statistics" : "pg_stat_statements"
            )}).
            Times do not include the round trip to the client. {contention}.</p>
            {group.Targets.Select(Table)}
            """
        );
    }

    private static Html Table(TargetRuns target)
    {
        var run = target.Typical;
        if (run.Statements.Count == 0)
            return Html.Empty;
        var all = run.Statements.Sum(statement => statement.TotalMs);
        var calls = run.Statements.Sum(statement => statement.Calls);
        var rest = run.Statements.Count - MostShown;
        var more = rest > 0 ? $" {rest} more are in the result file." : "";
        return $"""
            <h3 class="run {target.Role}">{target.Label}</h3>
            <div class="wide"><table class="statements">
            <thead><tr><th>statement</th><th>count</th><th>mean</th><th>total</th><th>share</th><th>rows</th><th>contention</th></tr></thead>
            <tbody>{run.Statements.Take(MostShown).Select(statement => Row(statement, all))}</tbody>
            </table></div>
            <p class="summary">{Numbers.Whole(calls)} executions in {Numbers.Latency(all)}, {Numbers.Latency(
                calls > 0 ? all / calls : 0
            )} each.{more}</p>
            """;
    }

    private static Html Row(StatementActivity statement, double all) =>
        $"""
            <tr><th scope="row"><code>{statement.Text}</code></th><td>{Numbers.Whole(
                statement.Calls
            )}</td><td>{Numbers.Latency(statement.MeanMs)}</td>
            <td>{Numbers.Latency(statement.TotalMs)}</td><td>{Numbers.Short(
                all > 0 ? 100 * statement.TotalMs / all : 0
            )} %</td>
            <td>{Numbers.Whole(statement.Rows)}</td><td>{(
                statement.ContentionMs is { } ms ? Numbers.Latency(ms) : "–"
            )}</td></tr>

            """;
}
