using System.Globalization;
using Spectre.Console;

namespace Dcp.Bench.Overload;

/// <summary>Prints the overloads as a table, each with a small chart of its useful answers.</summary>
internal static class OverloadTable
{
    private const string Bars = "▁▂▃▄▅▆▇█";

    /// <summary>Lateness of the jobs from which the machine, not the pooler, may have caused a result.</summary>
    private const double MostLateMs = 100;

    internal static void Write(IAnsiConsole console, OverloadReport report)
    {
        var options = report.Options;
        console.WriteLine(report.Machine.ToString());
        console.WriteLine(string.Join(", ", report.Results.Select(result => result.Version).Distinct()));
        console.WriteLine(
            $"Capacity {report.Capacity:0} a second. Half of it for {OverloadOptions.Before} s, the overload for "
                + $"{options.Seconds} s, half for {options.After} s. Attempts of a job: {options.Attempts}."
        );
        Table table = new() { Border = TableBorder.Simple };
        table.AddColumns(
            "case",
            "load",
            "pooler",
            "useful/s",
            "of capacity",
            "recovery",
            "opened",
            "at once",
            "each second"
        );
        foreach (var column in table.Columns.Take(3..^1))
            column.RightAligned();
        foreach (var result in report.Results)
            table.AddRow(
                result.Case,
                $"{result.Load}x",
                result.Target + (result.LatenessMs > MostLateMs ? " *" : ""),
                result.UsefulRate.ToString("0", CultureInfo.InvariantCulture),
                $"{result.UsefulRate * 100 / report.Capacity:0} %",
                result.Recovery is { } seconds ? $"{seconds:0.0} s" : "not yet",
                $"{result.Opened}",
                $"{result.Busiest}",
                string.Concat(
                    result.Useful.Select(count =>
                        Bars[(int)Math.Round(Math.Min(1, count / report.Capacity) * (Bars.Length - 1))]
                    )
                )
            );
        console.Write(table);
        console.WriteLine("recovery: from the end of the overload to the last failed attempt");
        console.WriteLine("opened: connections to the database. at once: most statements seen running");
        if (report.Results.Any(result => result.LatenessMs > MostLateMs))
            console.WriteLine(
                $"* The machine was too busy: more than 1 % of the jobs began over {MostLateMs:0} ms late."
            );
    }
}
