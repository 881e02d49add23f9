using Dcp.Server.Pools;
using Dcp.Server.Sql;

namespace Dcp.Server.Admin;

/// <summary>A statement that has caused questions or cleanings, with its reason.</summary>
/// <param name="Reason">The rest of a sentence about the statement: "calls f, which runs LISTEN".</param>
internal sealed record StateCauseLine(
    string Database,
    string User,
    long Questions,
    long Cleanings,
    string Statement,
    string Reason
)
{
    /// <summary>The statements of all databases, the most expensive first. Any thread.</summary>
    internal static IEnumerable<StateCauseLine> ReadAll(Catalog catalog) =>
        from database in catalog.Databases
        from cost in database.StateCosts.All
        select Of(database, cost) into line
        orderby line.Questions + line.Cleanings descending, line.Database, line.User, line.Statement
        select line;

    private static StateCauseLine Of(Database database, StateCost cost) =>
        new(
            database.Name,
            cost.User,
            cost.Questions,
            cost.Cleanings,
            cost.Cause.Statement.Text,
            Printable.Of(cost.Cause.Why)
        );
}
