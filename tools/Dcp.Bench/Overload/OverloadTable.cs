using System.Globalization;
using Spectre.Console;

namespace Dcp.Bench.Overload;

/// <summary>Prints the overload runs as a table, each with a sparkline of its goodput.</summary>
internal static class OverloadTable
{
    private const string Bars = "▁▂▃▄▅▆▇█";

    /// <summary>Schedule lag above which a result may reflect the machine rather than the pooler.</summary>
    private const double MaxLagMs = 100;

    internal static void Write(IAnsiConsole console, OverloadReport report)
    {
        var options = report.Options;
        console.WriteLine(report.Machine.ToString());
        console.WriteLine(string.Join(", ", report.Results.Select(result => result.Version).Distinct()));
        console.WriteLine(
            $"Capacity: {report.Capacity:0}/s. Half capacity for {OverloadOptions.LeadInSeconds} s, overload for "
                + $"{options.Seconds} s, half capacity for {options.After} s. Attempts per job: {options.Attempts}."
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
                result.Target + (result.LatenessMs > MaxLagMs ? " *" : ""),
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
        console.WriteLine("recovery: time from the end of the overload to the last failed attempt");
        console.WriteLine("opened: server connections opened. at once: peak concurrent statements");
        if (report.Results.Any(result => result.LatenessMs > MaxLagMs))
            console.WriteLine(
                $"* The machine was too busy: more than 1 % of the jobs started over {MaxLagMs:0} ms late."
            );
    }
}
