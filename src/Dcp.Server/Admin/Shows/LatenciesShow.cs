using Dcp.Server.Metrics;
using Dcp.Server.Pools;

namespace Dcp.Server.Admin.Shows;

/// <summary>
/// The durations of logins, waits, queries and transactions in each pool since the start, in microseconds.
/// </summary>
internal sealed class LatenciesShow()
    : Show(
        "LATENCIES",
        "database = database entry",
        "user = user that logs in to the database",
        "what = login, wait (in the queue), server (query), total (transaction including its wait) or server_login",
        "count:q = number of samples",
        "avg_us:q = mean, in microseconds",
        "p50_us:q = median",
        "p90_us:q = 90th percentile",
        "p99_us:q = 99th percentile",
        "p999_us:q = 99.9th percentile",
        "max_us:q = maximum"
    )
{
    private protected override IEnumerable<string?[]> Rows(ConsoleCall call) =>
        from pool in call.Host.Pools.All
        orderby pool.Database.Name, pool.User.Name
        from kind in Latencies.Kinds
        select Row(pool, kind, pool.LatenciesOf(kind));

    private static string?[] Row(Pool pool, LatencyKind kind, LatencyFigures figures) =>
        [
            pool.Database.Name,
            pool.User.Name,
            kind.ToLabel(),
            Cell.Of(figures.Count),
            Microseconds(figures.Count == 0 ? 0 : figures.SumSeconds / figures.Count),
            Microseconds(figures.Quantile(0.5)),
            Microseconds(figures.Quantile(0.9)),
            Microseconds(figures.Quantile(0.99)),
            Microseconds(figures.Quantile(0.999)),
            Microseconds(figures.Quantile(1)),
        ];

    private static string Microseconds(double seconds) => Cell.Of((long)Math.Round(seconds * 1e6));
}
