using Dcp.Server.Telemetry;

namespace Dcp.Server.Admin.Shows;

/// <summary>The work that each pool does to track and restore session state.</summary>
internal sealed class StateCostsShow()
    : Show(
        "STATE_COSTS",
        "database = database entry",
        "user = user that logs in to the database",
        "transactions:int8 = completed transactions, for comparison",
        "questions:int8 = state queries sent by dcp",
        "cleanings:int8 = server connection resets",
        "restores:int8 = times that a client's settings were restored",
        "own_answers:int8 = requests that dcp answered itself: resets, and SET with a known value"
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
