using Dcp.Cli.Admin;

namespace Dcp.Cli.Top;

/// <summary>The cost of session state between two samples. Rows without a cost are left out.</summary>
/// <param name="before">Null if there is only one sample, so that no rate is known.</param>
/// <param name="elapsedSeconds">The time between the two samples.</param>
internal sealed class TopStateCosts(TopSample? before, TopSample now, double elapsedSeconds)
{
    private const int MaxCauses = 5;

    internal TopTable BuildPoolTable()
    {
        TopTable table = new(
            "SESSION STATE",
            ">STATE QUERIES/S",
            ">RESETS/S",
            new(">RESTORES/S", 1),
            new(">ANSWERED BY DCP/S", 2)
        );
        foreach (var (row, rate) in GetRowsWithRates("STATE_COSTS"))
        {
            if (rate("questions") + rate("cleanings") + rate("restores") + rate("own_answers") > 0)
                table.Add(
                    FormatPool(row),
                    TopNumbers.FormatCount(rate("questions")),
                    TopNumbers.FormatCount(rate("cleanings")),
                    TopNumbers.FormatCount(rate("restores")),
                    TopNumbers.FormatCount(rate("own_answers"))
                );
        }

        return table;
    }

    /// <summary>A reason has its own line, because it does not fit next to its statement.</summary>
    internal TopTable BuildCauseTable()
    {
        TopTable table = new("STATE CAUSES", new(">STATE QUERIES/S", 1), new(">RESETS/S", 2), "STATEMENT");
        foreach (
            var (row, rate) in GetRowsWithRates("STATE_CAUSES").Where(entry => GetCost(entry.Rate) > 0).Take(MaxCauses)
        )
        {
            table.Add(
                FormatPool(row),
                TopNumbers.FormatCount(rate("questions")),
                TopNumbers.FormatCount(rate("cleanings")),
                ResultFormatter.Sanitize(row.Text("statement"))
            );
            table.AddDetail(new TopCell($"  {ResultFormatter.Sanitize(row.Text("reason"))}", TopStyle.Faint));
        }

        return table;
    }

    /// <summary>The rows of a table with the rates of their columns, the most expensive first.</summary>
    private IEnumerable<(TopRow Row, Func<string, double> Rate)> GetRowsWithRates(string table)
    {
        if (before is null || elapsedSeconds <= 0)
            return [];
        var oldRows = before[table].ToLookup(GetKey);
        return now[table]
            .Select(row => (Row: row, Rate: CreateRateLookup(row, oldRows[GetKey(row)].FirstOrDefault())))
            .OrderByDescending(entry => GetCost(entry.Rate));
    }

    private Func<string, double> CreateRateLookup(TopRow row, TopRow? oldRow) =>
        column => Math.Max(0, row.Number(column) - (oldRow?.Number(column) ?? 0)) / elapsedSeconds;

    private static double GetCost(Func<string, double> rate) => rate("questions") + rate("cleanings");

    private static (string, string, string, string) GetKey(TopRow row) =>
        (row.Text("database"), row.Text("user"), row.Text("statement"), row.Text("reason"));

    private static string FormatPool(TopRow row) =>
        ResultFormatter.Sanitize($"{row.Text("database")}/{row.Text("user")}");
}
