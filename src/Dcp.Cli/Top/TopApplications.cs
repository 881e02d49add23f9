using Dcp.Cli.Admin;

namespace Dcp.Cli.Top;

/// <summary>Each application's share of its pool between two samples. Inactive applications are left out.</summary>
/// <param name="before">Null if there is only one sample, so that no rate is known.</param>
/// <param name="elapsedSeconds">The time between the two samples.</param>
internal sealed class TopApplications(TopSample? before, TopSample now, double elapsedSeconds)
{
    /// <summary>Hundreds of rows would push the other tables off the screen. The filter finds the others.</summary>
    private const int MaxRows = 10;

    private readonly ILookup<(string, string, string), TopRow> _oldRows = (before?["APPLICATIONS"] ?? []).ToLookup(
        GetKey
    );

    internal TopTable BuildTable()
    {
        TopTable table = new(
            "APPLICATION",
            "POOL",
            new("USER", 3),
            ">SHARE",
            ">CLIENTS",
            ">SERVERS",
            ">TX/S",
            new(">ERRORS/S", 2),
            new(">WAIT/TX", 1)
        )
        {
            MaxRows = MaxRows,
        };
        var rows = now["APPLICATIONS"].Where(row => row.Number("clients") + GetGrowth(row, "server_us") > 0).ToList();
        var poolTimes = rows.AggregateBy(FormatPool, 0.0, (sum, row) => sum + GetGrowth(row, "server_us"))
            .ToDictionary();
        foreach (var row in rows.OrderByDescending(row => GetGrowth(row, "server_us")))
        {
            var (poolTime, transactions) = (poolTimes[FormatPool(row)], GetGrowth(row, "transactions"));
            table.Add(
                ResultFormatter.Sanitize(row.Text("application") is { Length: > 0 } name ? name : "(no name)"),
                FormatPool(row),
                row.Text("user") == row.Text("pool_user") ? "" : ResultFormatter.Sanitize(row.Text("user")),
                poolTime > 0 ? $"{GetGrowth(row, "server_us") * 100 / poolTime:0}%" : "-",
                TopNumbers.FormatCount(row.Number("clients")),
                TopNumbers.FormatCount(row.Number("servers")),
                FormatRate(transactions),
                FormatRate(GetGrowth(row, "errors")),
                transactions > 0 ? TopNumbers.FormatTime(GetGrowth(row, "wait_us") / transactions) : "-"
            );
        }

        return table;
    }

    /// <summary>The counters of a new application began at 0.</summary>
    private double GetGrowth(TopRow row, string column) =>
        before is null
            ? 0
            : Math.Max(0, row.Number(column) - (_oldRows[GetKey(row)].FirstOrDefault()?.Number(column) ?? 0));

    private string FormatRate(double count) =>
        before is null || elapsedSeconds <= 0 ? "-" : TopNumbers.FormatCount(count / elapsedSeconds);

    private static (string, string, string) GetKey(TopRow row) =>
        (FormatPool(row), row.Text("user"), row.Text("application"));

    private static string FormatPool(TopRow row) =>
        ResultFormatter.Sanitize($"{row.Text("database")}/{row.Text("pool_user")}");
}
