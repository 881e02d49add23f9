using Dcp.Server.Metrics;

namespace Dcp.Server.Admin.Shows;

/// <summary>The work that each pool does so that sessions follow their clients.</summary>
internal sealed class StateCostsShow()
    : Show(
        "STATE_COSTS",
        "database = entry of [databases]",
        "user = user that logs in to the database",
        "transactions:q = transactions that have ended, for comparison",
        "questions:q = times that dcp asked a server for the state of its session",
        "cleanings:q = times that a server needed cleaning before the next client",
        "restores:q = times that dcp gave a server its client's settings",
        "own_answers:q = requests that dcp answered without a server: resets, and SET with a known value"
    )
{
    private protected override IEnumerable<string?[]> Rows(ConsoleCall call) =>
        from pool in call.Host.Pools.All
        orderby pool.Database.Name, pool.User.Name
        let sum = Counters.Sum(pool.CountersByReactor)
        select (string?[])
            [
                pool.Database.Name,
                pool.User.Name,
                Cell.Of(sum.Transactions),
                Cell.Of(sum.StateQuestions),
                Cell.Of(sum.Cleanings),
                Cell.Of(sum.Restores),
                Cell.Of(sum.OwnAnswers),
            ];
}
