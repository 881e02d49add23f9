namespace Dcp.Server.Admin.Shows;

/// <summary>The statements that have caused the most state probes and resets, and why.</summary>
internal sealed class StateCausesShow()
    : Show(
        "STATE_CAUSES",
        "database = database entry",
        "user = user that logs in to the database",
        "questions:int8 = state queries caused by the statement",
        "cleanings:int8 = resets caused by the statement",
        "statement = normalized text",
        "reason = why it may change the session, such as `calls add_job, which runs LISTEN`"
    )
{
    private protected override IEnumerable<string?[]> GetRows(ConsoleContext context) =>
        from row in StateCauseRow.ReadAll(context.Host.Registry)
        select (string?[])
            [row.Database, row.User, Cell.Format(row.Probes), Cell.Format(row.Resets), row.Statement, row.Reason];
}
