using Dcp.Server.QueryStats;
using Dcp.Server.Session;

namespace Dcp.Server.Admin;

/// <summary>The statements that took most time in the last hour, on all reactors together.</summary>
internal static class StatementList
{
    /// <summary>
    /// The statement with most time in the database comes first. By the total it would be BEGIN, which only waits for
    /// the others. The last line, without a database, has those that are not listed.
    /// </summary>
    internal static async Task<IReadOnlyList<StatementRow>> ReadAsync(SessionHost host)
    {
        List<(StatementOwner? Owner, Sql.StoredFingerprint Shape, CallStats Figures)> all = [];
        foreach (var reactor in host.Reactors)
            all.AddRange(await ReactorCall.RunAsync(reactor, () => host.GetQueryStats(reactor).GetSnapshot()));
        return
        [
            .. all.GroupBy(item => (item.Owner?.Database, item.Owner?.User, item.Shape.Text))
                .Select(group => new StatementRow(host.Reactors[0], group.Key.Database, group.Key.User, group.Key.Text)
                {
                    Stats = Sum(group.Select(item => item.Figures)),
                })
                .OrderBy(line => line.Database is null)
                .ThenByDescending(line => line.DatabaseTime)
                .ThenByDescending(line => line.Total),
        ];
    }

    private static CallStats Sum(IEnumerable<CallStats> all)
    {
        CallStats sum = default;
        foreach (var stats in all)
            sum.Add(stats);
        return sum;
    }
}
