using System.Globalization;
using Dcp.Server.Pools;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Admin.Shows;

/// <summary>
/// The counts behind SHOW LATENCIES: the number of values up to a bound, and above the previous one. Empty buckets are
/// left out. The counts begin at the start of dcp, so the difference of two results is the number of values between
/// them.
/// </summary>
internal sealed class HistogramsShow()
    : Show(
        "HISTOGRAMS",
        "database = database entry",
        "user = user that logs in to the database",
        "what = as in LATENCIES",
        "le_us:numeric = bucket's upper bound in microseconds; NULL for infinity",
        "count:int8 = samples in this bucket (not cumulative)"
    )
{
    private protected override IEnumerable<string?[]> GetRows(ConsoleContext context) =>
        from pool in context.Host.Pools.All
        orderby pool.Database.Name, pool.User.Name
        from kind in Latencies.Kinds
        let counts = pool.GetLatencies(kind).BucketCounts
        from bucket in Enumerable.Range(0, counts.Count)
        where counts[bucket] > 0
        select new[]
        {
            pool.Database.Name,
            pool.User.Name,
            kind.ToLabel(),
            FormatUpperBound(bucket),
            Cell.Format(counts[bucket]),
        };

    /// <summary>Null for values above all bounds.</summary>
    private static string? FormatUpperBound(int bucket) =>
        bucket >= LatencyBuckets.BoundCount
            ? null
            : (LatencyBuckets.BoundSeconds(bucket) * 1e6).ToString("0.###", CultureInfo.InvariantCulture);
}
