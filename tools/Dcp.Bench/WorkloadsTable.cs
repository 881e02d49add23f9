using Spectre.Console;

namespace Dcp.Bench;

/// <summary>Prints a row for each workload, with the ratios of dcp to the other poolers.</summary>
internal static class WorkloadsTable
{
    private static readonly (string Heading, Func<BenchRatio, Spread?> Value)[] s_ratioColumns =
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
            .. series.Select(item => $"{item.Target}/s").Distinct(),
            .. peers.SelectMany(peer => s_ratioColumns.Select(column => $"dcp / {peer}\n{column.Heading}")),
        ];
        Table table = new() { Border = TableBorder.Simple };
        table.AddColumns([.. headings.Select(Markup.Escape)]);
        table.Columns[0].NoWrap = true;
        foreach (var row in series.GroupBy(item => (item.Work, item.Mode, item.Clients)))
        {
            string[] cells =
            [
                LeavesState(row.Key.Work) ? $"{row.Key.Work}*" : row.Key.Work,
                row.Key.Mode,
                $"{row.Key.Clients}",
                .. row.Select(FormatRate),
                .. from peer in peers
                let ratio = ratios.FirstOrDefault(item =>
                    item.Peer == peer && (item.Work, item.Mode, item.Clients) == row.Key
                )
                from column in s_ratioColumns
                select (ratio is null ? null : column.Value(ratio))?.Format("0.00") ?? "-",
            ];
            table.AddRow([.. cells.Select(Markup.Escape)]);
        }

        console.Write(table);
        if (series.Any(item => LeavesState(item.Work)))
            console.WriteLine("* depends on session state, which PgBouncer leaks to other clients");
        foreach (var worst in ratios.GroupBy(item => item.Peer, (_, all) => all.MinBy(item => item.Throughput.Median)!))
            console.WriteLine($"lowest throughput: {worst.Throughput.Median:0.00} of {worst.Peer}'s ({worst.Work})");
        foreach (var item in series.Where(item => item.Error is not null))
            console.WriteLine($"{item.Target}, {item.Work}, {item.Mode}, {item.Clients} clients: {item.Error}");
    }

    private static bool LeavesState(string workload) => Habit.Find(workload) is { LeavesState: true };

    private static string FormatRate(BenchSeries series) =>
        series.Error is null
            ? $"{Spread.From(series.Samples, sample => sample.TransactionsPerSecond).Median:N0}"
            : "ended";
}
