using Dcp.Server.Pools;
using Dcp.Server.Telemetry;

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
        "count:int8 = number of samples",
        "avg_us:int8 = mean, in microseconds",
        "p50_us:int8 = median",
        "p90_us:int8 = 90th percentile",
        "p99_us:int8 = 99th percentile",
        "p999_us:int8 = 99.9th percentile",
        "max_us:int8 = maximum"
    )
{
    private protected override IEnumerable<string?[]> GetRows(ConsoleContext context) =>
        from pool in context.Host.Pools.All
        orderby pool.Database.Name, pool.User.Name
        from kind in Latencies.Kinds
        select Row(pool, kind, pool.GetLatencies(kind));

    private static string?[] Row(Pool pool, LatencyKind kind, LatencyStats stats) =>
        [
            pool.Database.Name,
            pool.User.Name,
            kind.ToLabel(),
            Cell.Format(stats.Count),
            FormatMicroseconds(stats.Count == 0 ? 0 : stats.SumSeconds / stats.Count),
            FormatMicroseconds(stats.Quantile(0.5)),
            FormatMicroseconds(stats.Quantile(0.9)),
            FormatMicroseconds(stats.Quantile(0.99)),
            FormatMicroseconds(stats.Quantile(0.999)),
            FormatMicroseconds(stats.Quantile(1)),
        ];

    private static string FormatMicroseconds(double seconds) => Cell.Format((long)Math.Round(seconds * 1e6));
}
