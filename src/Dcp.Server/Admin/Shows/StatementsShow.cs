using System.Globalization;

namespace Dcp.Server.Admin.Shows;

/// <summary>The statements that took most time in the last hour (track_statements).</summary>
internal sealed class StatementsShow()
    : Show(
        "STATEMENTS",
        "database = database entry; NULL in the last row, which sums all unlisted statements",
        "user = user that logs in to the database",
        "calls:q = number of executions",
        "total_ms:n = total time from request to end of response",
        "mean_ms:n = mean time per call",
        "max_ms:n = maximum time per call",
        "wait_ms:n = time spent waiting for a server connection",
        "database_ms:n = time spent in the database",
        "send_ms:n = time spent waiting for the client to read the response",
        "rows:q = rows returned or affected",
        "errors:q = failed calls",
        "statement = normalized text; `; ...` marks further statements in the same request"
    )
{
    internal override async ValueTask<IEnumerable<string?[]>> GetRowsAsync(ConsoleContext context)
    {
        if (!context.Host.Settings.TrackStatements)
            context.Notice(
                "track_statements is off, so no statements are tracked",
                "SET track_statements = 1 enables tracking until the next reload."
            );
        return (await StatementList.ReadAsync(context.Host)).Where(statement => statement.Stats != default).Select(Row);
    }

    private static string?[] Row(StatementRow statement) =>
        [
            statement.Database,
            statement.User,
            Cell.Format(statement.Stats.Calls),
            FormatMilliseconds(statement.TotalTime),
            FormatMilliseconds(statement.MeanTime),
            FormatMilliseconds(statement.MaxTime),
            FormatMilliseconds(statement.WaitTime),
            FormatMilliseconds(statement.DatabaseTime),
            FormatMilliseconds(statement.SendTime),
            Cell.Format(statement.Stats.Rows),
            Cell.Format(statement.Stats.Errors),
            statement.Text,
        ];

    private static string FormatMilliseconds(TimeSpan time) =>
        time.TotalMilliseconds.ToString("0.###", CultureInfo.InvariantCulture);
}
