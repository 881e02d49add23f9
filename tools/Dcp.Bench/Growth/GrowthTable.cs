using System.Globalization;
using Spectre.Console;

namespace Dcp.Bench.Growth;

/// <summary>Prints the results in at most 100 columns.</summary>
internal static class GrowthTable
{
    private const int Width = 100;

    public static void Write(IAnsiConsole console, GrowthReport report)
    {
        console.Profile.Width = Math.Min(Width, console.Profile.Width);
        console.WriteLine(report.Machine.ToString());
        var table = new Table().AddColumn("milliseconds");
        foreach (var heading in (string[])["1x is", "1x", "10x", "100x", "exponent"])
            table.AddColumn(new TableColumn(heading).RightAligned().NoWrap());
        foreach (var row in report.Rows)
        {
            var values = row.Milliseconds.Select(value =>
                value.ToString(value < 100 ? "0.0" : "N0", CultureInfo.InvariantCulture)
            );
            table.AddRow([
                Markup.Escape(row.What),
                row.Size.ToString("N0", CultureInfo.InvariantCulture),
                .. values,
                row.Exponent?.ToString("0.0", CultureInfo.InvariantCulture) ?? "-",
            ]);
        }

        console.Write(table);
        console.WriteLine("exponent: growth from 10x to 100x; 1 is linear, 2 is quadratic");
    }
}
