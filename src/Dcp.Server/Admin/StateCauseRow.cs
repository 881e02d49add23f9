using Dcp.Server.Pools;
using Dcp.Server.Sql;

namespace Dcp.Server.Admin;

/// <summary>A statement that has caused state probes or resets, with its reason.</summary>
/// <param name="Reason">The rest of a sentence about the statement: "calls f, which runs LISTEN".</param>
internal sealed record StateCauseRow(
    string Database,
    string User,
    long Probes,
    long Resets,
    string Statement,
    string Reason
)
{
    /// <summary>The statements of all databases, the most expensive first. Any thread.</summary>
    internal static IEnumerable<StateCauseRow> ReadAll(DatabaseRegistry registry) =>
        from database in registry.Databases
        from cost in database.StateCosts.All
        select From(database, cost) into row
        orderby row.Probes + row.Resets descending, row.Database, row.User, row.Statement
        select row;

    private static StateCauseRow From(Database database, StateCost cost) =>
        new(
            database.Name,
            cost.User,
            cost.ProbeCount,
            cost.ResetCount,
            cost.Cause.Statement.Text,
            Printable.Sanitize(cost.Cause.Reason)
        );
}
