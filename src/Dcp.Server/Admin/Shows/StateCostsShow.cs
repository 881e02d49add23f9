using Dcp.Server.Telemetry;

namespace Dcp.Server.Admin.Shows;

/// <summary>The work that each pool does to track and restore session state.</summary>
internal sealed class StateCostsShow()
    : Show(
        "STATE_COSTS",
        "database = database entry",
        "user = user that logs in to the database",
        "transactions:q = completed transactions, for comparison",
        "questions:q = state queries sent by dcp",
        "cleanings:q = server connection resets",
        "restores:q = times that a client's settings were restored",
        "own_answers:q = requests that dcp answered itself: resets, and SET with a known value"
    )
{
    private protected override IEnumerable<string?[]> GetRows(ConsoleContext context) =>
        from pool in context.Host.Pools.All
        orderby pool.Database.Name, pool.User.Name
        let sum = Counters.Sum(pool.CountersByReactor)
        select (string?[])
            [
                pool.Database.Name,
                pool.User.Name,
                Cell.Format(sum.Transactions),
                Cell.Format(sum.StateProbes),
                Cell.Format(sum.ServerResets),
                Cell.Format(sum.SettingsRestores),
                Cell.Format(sum.LocalResponses),
            ];
}
