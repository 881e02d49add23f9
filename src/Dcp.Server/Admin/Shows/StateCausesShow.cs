namespace Dcp.Server.Admin.Shows;

/// <summary>The statements that have caused most questions and cleanings, and why.</summary>
internal sealed class StateCausesShow()
    : Show(
        "STATE_CAUSES",
        "database = database entry",
        "user = user that logs in to the database",
        "questions:q = state queries caused by the statement",
        "cleanings:q = resets caused by the statement",
        "statement = normalized text",
        "reason = why it may change the session, such as `calls add_job, which runs LISTEN`"
    )
{
    private protected override IEnumerable<string?[]> Rows(ConsoleCall call) =>
        from line in StateCauseLine.ReadAll(call.Host.Catalog)
        select (string?[])
            [line.Database, line.User, Cell.Of(line.Questions), Cell.Of(line.Cleanings), line.Statement, line.Reason];
}
