using Dcp.Server.Session;
using Dcp.Server.Statements;

namespace Dcp.Server.Admin;

/// <summary>The statements that took most time in the last hour, on all reactors together.</summary>
internal static class StatementList
{
    /// <summary>
    /// The statement with most time in the database comes first. By the total it would be BEGIN, which only waits for
    /// the others. The last line, without a database, has those that are not listed.
    /// </summary>
    internal static async Task<IReadOnlyList<StatementLine>> ReadAsync(SessionHost host)
    {
        List<(StatementOwner? Owner, Sql.KnownShape Shape, StatementFigures Figures)> all = [];
        foreach (var reactor in host.Reactors)
            all.AddRange(await ReactorCall.RunAsync(reactor, () => host.CostsOn(reactor).Read()));
        return
        [
            .. all.GroupBy(one => (one.Owner?.Database, one.Owner?.User, one.Shape.Text))
                .Select(same => new StatementLine(host.Reactors[0], same.Key.Database, same.Key.User, same.Key.Text)
                {
                    Figures = Sum(same.Select(one => one.Figures)),
                })
                .OrderBy(line => line.Database is null)
                .ThenByDescending(line => line.InDatabase)
                .ThenByDescending(line => line.Total),
        ];
    }

    private static StatementFigures Sum(IEnumerable<StatementFigures> all)
    {
        StatementFigures sum = default;
        foreach (var figures in all)
            sum.Add(figures);
        return sum;
    }
}
