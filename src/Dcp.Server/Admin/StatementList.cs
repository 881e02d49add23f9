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
        List<(StatementOwner? Owner, Sql.StoredFingerprint Fingerprint, CallStats Stats)> snapshots = [];
        foreach (var reactor in host.Reactors)
            snapshots.AddRange(await ReactorCall.RunAsync(reactor, () => host.GetQueryStats(reactor).GetSnapshot()));
        return
        [
            .. snapshots
                .GroupBy(item => (item.Owner?.Database, item.Owner?.User, item.Fingerprint.Text))
                .Select(group => new StatementRow(host.Reactors[0], group.Key.Database, group.Key.User, group.Key.Text)
                {
                    Stats = Sum(group.Select(item => item.Stats)),
                })
                .OrderBy(row => row.Database is null)
                .ThenByDescending(row => row.DatabaseTime)
                .ThenByDescending(row => row.TotalTime),
        ];
    }

    private static CallStats Sum(IEnumerable<CallStats> callStats)
    {
        CallStats sum = default;
        foreach (var stats in callStats)
            sum.Add(stats);
        return sum;
    }
}
