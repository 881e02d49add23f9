using Dcp.Server.QueryStats;
using Dcp.Server.Session;

namespace Dcp.Server.Admin;

/// <summary>The statements that took most time in the last hour, on all reactors together.</summary>
internal static class StatementList
{
    /// <summary>
    /// The statement with most time in the database comes first. Sorting by total time would put BEGIN first, which
    /// only waits for a server. The last row, without a database, sums the unlisted statements.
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
                .OrderBy(row => row.Database is null)
                .ThenByDescending(row => row.DatabaseTime)
                .ThenByDescending(row => row.TotalTime),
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
