using System.Globalization;

namespace Dcp.Server.Admin.Shows;

/// <summary>The statements that took most time in the last hour (track_statements).</summary>
internal sealed class StatementsShow()
    : Show(
        "STATEMENTS",
        "database = database entry; NULL in the last row, which sums all unlisted statements",
        "user = user that logs in to the database",
        "calls:int8 = number of executions",
        "total_ms:numeric = total time from request to end of response",
        "mean_ms:numeric = mean time per call",
        "max_ms:numeric = maximum time per call",
        "wait_ms:numeric = time spent waiting for a server connection",
        "database_ms:numeric = time spent in the database",
        "send_ms:numeric = time spent waiting for the client to read the response",
        "rows:int8 = rows returned or affected",
        "errors:int8 = failed calls",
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
