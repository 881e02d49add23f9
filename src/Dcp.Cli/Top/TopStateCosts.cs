using Dcp.Cli.Admin;

namespace Dcp.Cli.Top;

/// <summary>The cost of session state between two readings. Rows without a cost are left out.</summary>
/// <param name="before">Null if there is only one reading, so that no rate is known.</param>
/// <param name="seconds">The time between the two.</param>
internal sealed class TopStateCosts(TopReading? before, TopReading now, double seconds)
{
    private const int MostCauses = 5;

    internal TopTable PoolTable()
    {
        TopTable table = new(
            "SESSION STATE",
            ">STATE QUERIES/S",
            ">RESETS/S",
            new(">RESTORES/S", 1),
            new(">ANSWERED BY DCP/S", 2)
        );
        foreach (var (row, rate) in Rates("STATE_COSTS"))
        {
            if (rate("questions") + rate("cleanings") + rate("restores") + rate("own_answers") > 0)
                table.Add(
                    PoolOf(row),
                    TopNumbers.Count(rate("questions")),
                    TopNumbers.Count(rate("cleanings")),
                    TopNumbers.Count(rate("restores")),
                    TopNumbers.Count(rate("own_answers"))
                );
        }

        return table;
    }

    /// <summary>A reason has its own line, because it does not fit next to its statement.</summary>
    internal TopTable CauseTable()
    {
        TopTable table = new("STATE CAUSES", new(">STATE QUERIES/S", 1), new(">RESETS/S", 2), "STATEMENT");
        foreach (var (row, rate) in Rates("STATE_CAUSES").Where(one => Cost(one.Rate) > 0).Take(MostCauses))
        {
            table.Add(
                PoolOf(row),
                TopNumbers.Count(rate("questions")),
                TopNumbers.Count(rate("cleanings")),
                AnswerText.Printable(row.Text("statement"))
            );
            table.AddDetail(new TopCell($"  {AnswerText.Printable(row.Text("reason"))}", TopShade.Faint));
        }

        return table;
    }

    /// <summary>The rows of a table with the rates of their columns, the most expensive first.</summary>
    private IEnumerable<(TopRow Row, Func<string, double> Rate)> Rates(string show)
    {
        if (before is null || seconds <= 0)
            return [];
        var old = before[show].ToLookup(KeyOf);
        return now[show]
            .Select(row => (Row: row, Rate: RateOf(row, old[KeyOf(row)].FirstOrDefault())))
            .OrderByDescending(one => Cost(one.Rate));
    }

    private Func<string, double> RateOf(TopRow row, TopRow? old) =>
        column => Math.Max(0, row.Number(column) - (old?.Number(column) ?? 0)) / seconds;

    private static double Cost(Func<string, double> rate) => rate("questions") + rate("cleanings");

    private static (string, string, string, string) KeyOf(TopRow row) =>
        (row.Text("database"), row.Text("user"), row.Text("statement"), row.Text("reason"));

    private static string PoolOf(TopRow row) => AnswerText.Printable($"{row.Text("database")}/{row.Text("user")}");
}
