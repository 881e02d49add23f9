using Spectre.Console;

namespace Dcp.Bench;

/// <summary>Prints a row for each workload, with the ratios of dcp to the other poolers.</summary>
internal static class WorksTable
{
    private static readonly (string Heading, Func<BenchRatio, Spread?> Value)[] s_ratios =
    [
        ("throughput", ratio => ratio.Throughput),
        ("pooler's CPU", ratio => ratio.Cpu),
        ("with the database's", ratio => ratio.TotalCpu),
    ];

    internal static void Write(
        IAnsiConsole console,
        IReadOnlyList<BenchSeries> series,
        IReadOnlyList<BenchRatio> ratios
    )
    {
        string[] peers = [.. ratios.Select(ratio => ratio.Peer).Distinct()];
        string[] headings =
        [
            "work",
            "mode",
            "clients",
            .. series.Select(one => $"{one.Target}/s").Distinct(),
            .. peers.SelectMany(peer => s_ratios.Select(column => $"dcp / {peer}\n{column.Heading}")),
        ];
        Table table = new() { Border = TableBorder.Simple };
        table.AddColumns([.. headings.Select(Markup.Escape)]);
        table.Columns[0].NoWrap = true;
        foreach (var row in series.GroupBy(one => (one.Work, one.Mode, one.Clients)))
        {
            string[] cells =
            [
                LeavesState(row.Key.Work) ? $"{row.Key.Work}*" : row.Key.Work,
                row.Key.Mode,
                $"{row.Key.Clients}",
                .. row.Select(Rate),
                .. from peer in peers
                let ratio = ratios.FirstOrDefault(one =>
                    one.Peer == peer && (one.Work, one.Mode, one.Clients) == row.Key
                )
                from column in s_ratios
                select (ratio is null ? null : column.Value(ratio))?.Format("0.00") ?? "-",
            ];
            table.AddRow([.. cells.Select(Markup.Escape)]);
        }

        console.Write(table);
        if (series.Any(one => LeavesState(one.Work)))
            console.WriteLine("* depends on session state, which PgBouncer leaks to other clients");
        foreach (var worst in ratios.GroupBy(one => one.Peer, (_, all) => all.MinBy(one => one.Throughput.Median)!))
            console.WriteLine($"lowest throughput: {worst.Throughput.Median:0.00} of {worst.Peer}'s ({worst.Work})");
        foreach (var one in series.Where(one => one.Error is not null))
            console.WriteLine($"{one.Target}, {one.Work}, {one.Mode}, {one.Clients} clients: {one.Error}");
    }

    private static bool LeavesState(string work) => Habit.Find(work) is { LeavesState: true };

    private static string Rate(BenchSeries series) =>
        series.Error is null
            ? $"{Spread.Of(series.Samples, sample => sample.TransactionsPerSecond).Median:N0}"
            : "ended";
}
