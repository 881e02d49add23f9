using Dcp.Server.Telemetry;

namespace Dcp.Server.Admin.Shows;

/// <summary>The totals and averages over all databases, including the console.</summary>
internal sealed class TotalsShow() : Show("TOTALS", "name", "value:numeric")
{
    private static readonly string[] s_names =
    [
        "server_assignment_count",
        "xact_count",
        "query_count",
        "client_bytes",
        "server_bytes",
        "xact_time",
        "query_time",
        "wait_time",
        "ps_client_parse_count",
        "ps_server_parse_count",
        "ps_bind_count",
        "client_login_count",
    ];

    private protected override IEnumerable<string?[]> GetRows(ConsoleContext context)
    {
        var databases = context.Stats.GetStatsByDatabase();
        var total = StatsValues.Empty;
        foreach (var stats in databases.Values)
            StatsValues.Add(total, stats);
        var average = context.Stats.History.Average(databases);
        return [.. CreateRows("total", total, context), .. CreateRows("avg", average, context)];
    }

    private static IEnumerable<string?[]> CreateRows(string prefix, long[] stats, ConsoleContext context) =>
        StatsValues
            .SelectStandard(stats, context.Control.UsesPgBouncerColumns)
            .Zip(s_names, (stat, name) => new[] { $"{prefix}_{name}", Cell.Format(stat) });
}
