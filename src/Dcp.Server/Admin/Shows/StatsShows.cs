using Dcp.Server.Pools;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Admin.Shows;

/// <param name="IsPgBouncer">Use PgBouncer's definition of times.</param>
internal sealed record StatsRow(string Database, long[] Totals, long[] Averages, bool IsPgBouncer);

/// <summary>The totals of each database, its averages, or both.</summary>
/// <param name="alwaysAsPgBouncer">Use PgBouncer's definition of times, whichever columns the console has.</param>
internal sealed class StatsShow(string name, Table<StatsRow> table, bool alwaysAsPgBouncer = false)
    : Show<StatsRow>(name, [Text("database", s => s.Database), .. table])
{
    internal static Table<StatsRow> TotalsAndAverages => Both(StatsValues.Standard);

    internal static Table<StatsRow> Totals =>
        [.. StatsValues.Standard.Select(stat => Total(GetPartName(stat, isAverage: false), stat))];

    internal static Table<StatsRow> Averages =>
        [.. StatsValues.Standard.Select(stat => Average(GetPartName(stat, isAverage: true), stat))];

    /// <summary>
    /// PgBouncer's totals and averages, followed by dcp's own. PgBouncer's newest stat is listed among dcp's own, so
    /// that the column order stays stable.
    /// </summary>
    internal static Table<StatsRow> Extended => [.. Both(StatsValues.Standard.SkipLast(1)), .. Both(StatsValues.Extra)];

    private protected override IEnumerable<StatsRow> GetRows(ConsoleContext context) =>
        from database in context.Stats.ReadByDatabase()
        let averages = context.Stats.History.Average(database.Database, database.Stats)
        let isPgBouncer = alwaysAsPgBouncer || context.Control.UsesPgBouncerColumns
        select new StatsRow(database.Database, database.Stats, averages, isPgBouncer);

    private static Table<StatsRow> Both(IEnumerable<Stat> stats) =>
        [
            .. stats.Select(stat => Total($"total_{stat.Name}", stat)),
            .. stats.Select(stat => Average(stat.Name == "received" ? "avg_recv" : $"avg_{stat.Name}", stat)),
        ];

    private static Column<StatsRow> Total(string name, Stat stat) =>
        Numeric(name, s => Format(stat.Read(s.Totals, s.IsPgBouncer)));

    private static Column<StatsRow> Average(string name, Stat stat) =>
        Numeric(name, s => Format(stat.Read(s.Averages, s.IsPgBouncer)));

    /// <summary>As in PgBouncer, only the averages of parses, binds and logins have the prefix avg_.</summary>
    private static string GetPartName(Stat stat, bool isAverage) =>
        stat.Name switch
        {
            "received" or "sent" => $"bytes_{stat.Name}",
            "client_parse_count" or "server_parse_count" or "bind_count" or "client_login_count" when isAverage =>
                $"avg_{stat.Name}",
            _ => stat.Name,
        };
}

/// <summary>The totals and averages over all databases, including the console.</summary>
internal sealed class TotalsShow()
    : Show<(string Name, long Value)>("TOTALS", [Text("name", t => t.Name), Numeric("value", t => $"{t.Value}")])
{
    private protected override IEnumerable<(string Name, long Value)> GetRows(ConsoleContext context)
    {
        var databases = context.Stats.ReadByDatabase().ToDictionary();
        var total = StatsValues.Empty;
        foreach (var stats in databases.Values)
            StatsValues.Add(total, stats);
        var average = context.Stats.History.Average(databases);
        return [.. CreateRows("total", total), .. CreateRows("avg", average)];

        IEnumerable<(string, long)> CreateRows(string prefix, long[] stats) =>
            from stat in StatsValues.Standard
            select ($"{prefix}_{stat.NameInTotals}", stat.Read(stats, context.Control.UsesPgBouncerColumns));
    }
}

internal sealed record LatencyRow(Pool Pool, LatencyKind Kind, LatencyStats Stats)
{
    internal static IEnumerable<LatencyRow> ReadAll(IEnumerable<Pool> pools) =>
        from pool in Show.SortPools(pools)
        from kind in Latencies.Kinds
        select new LatencyRow(pool, kind, pool.GetLatencies(kind));
}

/// <summary>
/// The durations of logins, waits, queries and transactions in each pool since the start, in microseconds.
/// </summary>
internal sealed class LatenciesShow() : Show<LatencyRow>("LATENCIES", s_table)
{
    private static readonly Table<LatencyRow> s_table =
    [
        .. PoolName(l => l.Pool),
        Text(
            "what",
            "login, wait (in the queue), server (query), total (transaction including its wait) or server_login",
            l => l.Kind.ToLabel()
        ),
        Int8("count", "number of samples", l => l.Stats.Count),
        Int8("avg_us", "mean, in microseconds", l =>
            l.Stats.Count == 0 ? 0 : Microseconds(l.Stats.SumSeconds / l.Stats.Count)
        ),
        Int8("p50_us", "median", l => Microseconds(l.Stats.Quantile(0.5))),
        Int8("p90_us", "90th percentile", l => Microseconds(l.Stats.Quantile(0.9))),
        Int8("p99_us", "99th percentile", l => Microseconds(l.Stats.Quantile(0.99))),
        Int8("p999_us", "99.9th percentile", l => Microseconds(l.Stats.Quantile(0.999))),
        Int8("max_us", "maximum", l => Microseconds(l.Stats.Quantile(1))),
    ];

    private protected override IEnumerable<LatencyRow> GetRows(ConsoleContext context) =>
        LatencyRow.ReadAll(context.Host.Pools.All);

    private static long Microseconds(double seconds) => (long)Math.Round(seconds * 1e6);
}

/// <summary>
/// The counts behind SHOW LATENCIES: the number of values up to a bound, and above the previous one. Empty buckets are
/// left out. The counts begin at the start of dcp, so the difference of two results is the number of values between
/// them.
/// </summary>
internal sealed class HistogramsShow() : Show<(LatencyRow Latency, int Bucket)>("HISTOGRAMS", s_table)
{
    private static readonly string?[] s_bounds =
    [
        .. Enumerable.Range(0, LatencyBuckets.BoundCount).Select(i => $"{LatencyBuckets.BoundSeconds(i) * 1e6:0.###}"),
        null,
    ];

    private static readonly Table<(LatencyRow Latency, int Bucket)> s_table =
    [
        .. PoolName(h => h.Latency.Pool),
        Text("what", "as in LATENCIES", h => h.Latency.Kind.ToLabel()),
        Numeric("le_us", "bucket's upper bound in microseconds; NULL for infinity", h => s_bounds[h.Bucket]),
        Int8("count", "samples in this bucket (not cumulative)", h => h.Latency.Stats.BucketCounts[h.Bucket]),
    ];

    private protected override IEnumerable<(LatencyRow Latency, int Bucket)> GetRows(ConsoleContext context)
    {
        foreach (var latency in LatencyRow.ReadAll(context.Host.Pools.All))
        {
            for (var bucket = latency.Stats.FindBucket(0); bucket >= 0; bucket = latency.Stats.FindBucket(bucket + 1))
                yield return (latency, bucket);
        }
    }
}
