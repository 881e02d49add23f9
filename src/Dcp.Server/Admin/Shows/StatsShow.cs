using Dcp.Server.Telemetry;

namespace Dcp.Server.Admin.Shows;

/// <summary>The totals and averages of each database.</summary>
internal sealed class StatsShow() : Show("STATS", [.. ColumnNames(StatsValues.Names)])
{
    internal static IEnumerable<string> ColumnNames(IEnumerable<string> statNames) =>
        [
            "database",
            .. statNames.Select(name => $"total_{name}:numeric"),
            .. statNames.Select(name => name == "received" ? "avg_recv:numeric" : $"avg_{name}:numeric"),
        ];

    private protected override IEnumerable<string?[]> GetRows(ConsoleContext context) =>
        from database in context.Stats.GetStatsByDatabase()
        let average = context.Stats.History.Average(database.Key, database.Value)
        select (string?[])
            [
                database.Key,
                .. StatsValues.SelectStandard(database.Value, context.Control.UsesPgBouncerColumns).Select(Cell.Format),
                .. StatsValues.SelectStandard(average, context.Control.UsesPgBouncerColumns).Select(Cell.Format),
            ];
}
