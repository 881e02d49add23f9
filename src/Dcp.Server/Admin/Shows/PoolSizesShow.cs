using System.Globalization;
using Dcp.Server.Pools;
using Dcp.Server.Sizing;

namespace Dcp.Server.Admin.Shows;

/// <summary>The sizes of pools that steer themselves (pool_size = auto), with the figures behind them.</summary>
internal sealed class PoolSizesShow()
    : Show(
        "POOL_SIZES",
        "database = database entry",
        "user = user that logs in to the database",
        "pool_size:i = size currently being tried",
        "best:i = best size so far",
        "least:i = lower bound",
        "most:i = upper bound",
        "phase = current phase of the search",
        "xact_rate = transactions per second in the last measurement",
        "elasticity = how throughput scales with size: 1 is proportionally, 0 not at all",
        "pressure = database load score; 1 or more means overloaded",
        "signals = components of the load score",
        "changes:q = changes of the best size"
    )
{
    private protected override IEnumerable<string?[]> Rows(ConsoleCall call) =>
        from pool in call.Host.Pools.All
        where pool.Steering is not null
        orderby pool.Database.Name, pool.User.Name
        select Row(pool, pool.Steering!);

    private static string?[] Row(Pool pool, PoolSteering steering)
    {
        var controller = steering.Controller;
        return
        [
            pool.Database.Name,
            pool.User.Name,
            Cell.Of(steering.Size),
            Cell.Of(controller.Center),
            Cell.Of(controller.Bounds.Least),
            Cell.Of(controller.Bounds.Most),
            controller.Phase.ToLabel(),
            Text(controller.Throughput, "0.0"),
            Text(controller.Elasticity, "0.00"),
            Text(steering.Signal.Pressure, "0.00"),
            steering.Signal.Text,
            Cell.Of(steering.Changes),
        ];
    }

    private static string Text(double number, string format) => number.ToString(format, CultureInfo.InvariantCulture);
}
