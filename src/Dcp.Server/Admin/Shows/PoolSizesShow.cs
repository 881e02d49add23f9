using System.Globalization;
using Dcp.Server.Pools;
using Dcp.Server.PoolSizing;

namespace Dcp.Server.Admin.Shows;

/// <summary>The sizes of automatically sized pools (pool_size = auto), with the stats behind them.</summary>
internal sealed class PoolSizesShow()
    : Show(
        "POOL_SIZES",
        "database = database entry",
        "user = user that logs in to the database",
        "pool_size:int4 = size currently being tried",
        "best:int4 = best size so far",
        "least:int4 = lower bound",
        "most:int4 = upper bound",
        "phase = current phase of the search",
        "xact_rate = transactions per second in the last measurement",
        "elasticity = how throughput scales with size: 1 is proportionally, 0 not at all",
        "pressure = database load score; 1 or more means overloaded",
        "signals = components of the load score",
        "changes:int8 = changes of the best size"
    )
{
    private protected override IEnumerable<string?[]> GetRows(ConsoleContext context) =>
        from pool in context.Host.Pools.All
        where pool.AutoSizer is not null
        orderby pool.Database.Name, pool.User.Name
        select Row(pool, pool.AutoSizer!);

    private static string?[] Row(Pool pool, PoolAutoSizer autoSizer)
    {
        var controller = autoSizer.Controller;
        return
        [
            pool.Database.Name,
            pool.User.Name,
            Cell.Format(autoSizer.Size),
            Cell.Format(controller.CenterSize),
            Cell.Format(controller.Bounds.Min),
            Cell.Format(controller.Bounds.Max),
            controller.Phase.ToLabel(),
            Format(controller.Throughput, "0.0"),
            Format(controller.Elasticity, "0.00"),
            Format(autoSizer.Load.Pressure, "0.00"),
            autoSizer.Load.Text,
            Cell.Format(autoSizer.ChangeCount),
        ];
    }

    private static string Format(double number, string format) => number.ToString(format, CultureInfo.InvariantCulture);
}
