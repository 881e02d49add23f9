using Dcp.Server.Telemetry;

namespace Dcp.Server.Admin.Shows;

/// <summary>The totals of each database, or the averages.</summary>
internal sealed class StatsPartShow(string name, bool isAverage) : Show(name, [.. ColumnNames(isAverage)])
{
    private protected override IEnumerable<string?[]> GetRows(ConsoleContext context) =>
        from database in context.Stats.GetStatsByDatabase()
        let stats = isAverage ? context.Stats.History.Average(database.Key, database.Value) : database.Value
        select (string?[])
            [
                database.Key,
                .. StatsValues.SelectStandard(stats, context.Control.UsesPgBouncerColumns).Select(Cell.Format),
            ];

    /// <summary>As in PgBouncer, only the averages of parses, binds and logins have the prefix avg_.</summary>
    private static IEnumerable<string> ColumnNames(bool isAverage) =>
        StatsValues
            .Names.Select(name =>
                name is "received" or "sent" ? $"bytes_{name}:numeric"
                : isAverage
                && name is "client_parse_count" or "server_parse_count" or "bind_count" or "client_login_count"
                    ? $"avg_{name}:numeric"
                : $"{name}:numeric"
            )
            .Prepend("database");
}
