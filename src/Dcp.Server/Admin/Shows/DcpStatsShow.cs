using Dcp.Server.Telemetry;

namespace Dcp.Server.Admin.Shows;

/// <summary>
/// PgBouncer's totals and averages for each database, followed by dcp's own, even if the other SHOW commands use
/// PgBouncer's columns. PgBouncer's newest stat is listed among dcp's own, so that the column order stays stable.
/// </summary>
internal sealed class DcpStatsShow()
    : Show(
        "DCP_STATS",
        [
            .. StatsShow.ColumnNames(StatsValues.Names.SkipLast(1)),
            .. StatsValues.ExtraNames.Select(name => $"total_{name}:numeric"),
            .. StatsValues.ExtraNames.Select(name => $"avg_{name}:numeric"),
        ]
    )
{
    private protected override IEnumerable<string?[]> GetRows(ConsoleContext context) =>
        from database in context.Stats.GetStatsByDatabase()
        let total = database.Value
        let average = context.Stats.History.Average(database.Key, total)
        select (string?[])
            [
                database.Key,
                .. StatsValues
                    .SelectStandard(total, isPgBouncer: true)
                    .SkipLast(1)
                    .Concat(StatsValues.SelectStandard(average, isPgBouncer: true).SkipLast(1))
                    .Concat(StatsValues.SelectExtra(total))
                    .Concat(StatsValues.SelectExtra(average))
                    .Select(Cell.Format),
            ];
}
