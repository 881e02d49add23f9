using Dcp.Server.Telemetry;

namespace Dcp.Server.Admin.Shows;

/// <summary>The totals and averages over all databases, including the console.</summary>
internal sealed class TotalsShow() : Show("TOTALS", "name", "value:n")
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

    private protected override IEnumerable<string?[]> Rows(ConsoleContext call)
    {
        var databases = call.Stats.ByDatabase();
        var total = StatsValues.Empty;
        foreach (var stats in databases.Values)
            StatsValues.Add(total, stats);
        var average = call.Stats.History.Average(databases);
        return [.. CreateRows("total", total, call), .. CreateRows("avg", average, call)];
    }

    private static IEnumerable<string?[]> CreateRows(string kind, long[] stats, ConsoleContext call) =>
        StatsValues
            .SelectStandard(stats, call.Control.UsesPgBouncerColumns)
            .Zip(s_names, (stat, name) => new[] { $"{kind}_{name}", Cell.Format(stat) });
}
